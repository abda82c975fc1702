package tcp

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/seedbed-sim/seedbed/internal/testkit/rapidseed"
)

// Whatever parts of a stream arrive, and in whatever order, what is read is the stream, and no more is kept than the window holds.
func TestPartsOfAStreamAreJoined(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		stream := rapid.SliceOfN(rapid.Byte(), 0, 60).Draw(t, "stream")
		var in incoming
		has := make([]bool, len(stream)+1) // which positions have arrived
		missing := func() int {
			for i, there := range has {
				if !there {
					return i
				}
			}
			return len(has)
		}
		var got []byte
		for range rapid.IntRange(0, 60).Draw(t, "packets") {
			from := rapid.IntRange(0, len(stream)).Draw(t, "from")
			to := rapid.IntRange(from, len(stream)).Draw(t, "to")
			last := to == len(stream) && rapid.Bool().Draw(t, "last")
			if from == to && !last {
				continue
			}
			before := missing()
			for i := from; i < to; i++ {
				has[i] = true
			}
			has[len(stream)] = has[len(stream)] || last
			require.Equal(t, missing() > before, in.acceptData(piece{uint64(from), stream[from:to]}, last))
			require.Equal(t, uint64(missing()), in.next)
			require.Equal(t, missing() == len(has), in.ended)
			kept := uint64(0)
			for i, e := range in.early {
				kept += uint64(len(e.data))
				require.True(t, e.at > in.next && (i == 0 || in.early[i-1].end() <= e.at), "%v", in.early)
			}
			require.LessOrEqual(t, kept, uint64(len(stream)))
			b := make([]byte, rapid.IntRange(0, 20).Draw(t, "reads"))
			n, _ := in.unread.Read(b)
			got = append(got, b[:n]...)
		}
		got = append(got, in.unread.Bytes()...)
		require.Equal(t, string(stream[:min(missing(), len(stream))]), string(got))
	})
}
