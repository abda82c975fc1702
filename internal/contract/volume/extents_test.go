package volume_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/seedbed-sim/seedbed/internal/contract/volume"
	_ "github.com/seedbed-sim/seedbed/internal/testkit/rapidseed"
)

func TestExtentsAgreeWithABitmap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var (
			set  volume.Extents
			bits [64]bool
		)
		draw := func() volume.Extent {
			off := rapid.Int64Range(0, 20).Draw(t, "off")
			return volume.Extent{Off: off, End: off + rapid.Int64Range(0, 8).Draw(t, "length")}
		}
		for range 20 {
			e, adds := draw(), rapid.Bool().Draw(t, "adds")
			if adds {
				set = set.Add(e)
			} else {
				set = set.Remove(e)
			}
			for i := e.Off; i < e.End; i++ {
				bits[i] = adds
			}
			for i, x := range set {
				require.True(t, x.Off < x.End && (i == 0 || set[i-1].End < x.Off), set)
			}
			query, count := draw(), int64(0)
			for i := query.Off; i < query.End; i++ {
				if bits[i] {
					count++
				}
			}
			require.Equal(t, count, set.Count(query))
			reach := query.Off
			for room := query.End - query.Off; bits[reach] || room > 0; reach++ {
				if !bits[reach] {
					room--
				}
			}
			require.Equal(t, reach, set.Reach(query.Off, query.End-query.Off))
		}
	})
}
