package dynamo

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/seedbed-sim/seedbed/clock"
	_ "github.com/seedbed-sim/seedbed/internal/testkit/rapidseed"
)

// Two clients write in turn, and each has read all but the other's last write.
func TestOneVectorForAllMakesSiblingsForEver(t *testing.T) {
	count := func(v Versions) int {
		o, _ := v.write(Object{}, 1, 0, nil, "")
		mine, theirs := o.Context, o.Context
		for range 10 {
			o, _ = v.write(o, 1, 0, mine, "a")
			mine = o.Context
			o, _ = v.write(o, 1, 0, theirs, "b")
			theirs = o.Context
		}
		return len(o.Versions)
	}
	require.Equal(t, 2, count(Dotted), "the last of each")
	require.Equal(t, 20, count(Vectors))
}

func TestTheLastWriterIsTheOneWithTheLatestClock(t *testing.T) {
	o, _ := LastWriter.write(Object{}, 1, 5, nil, "late")
	o, dot := LastWriter.write(o, 2, 4, o.Context, "lost")
	require.Equal(t, clock.Component{Process: 2, Count: 4}, dot)
	require.Equal(t, "late", o.Versions[0].Text)
	o, _ = LastWriter.write(o, 3, 5, nil, "")
	require.True(t, IsDeleted(o), "of one time, the greater name")
}

func TestMergesHaveOneResult(t *testing.T) {
	for _, v := range []Versions{Dotted, LastWriter} {
		t.Run(v.String(), func(t *testing.T) {
			rapid.Check(t, func(t *rapid.T) {
				var copies [3]Object
				one := rapid.IntRange(0, 2)
				for now := range rapid.IntRange(0, 20).Draw(t, "steps") {
					at, from := one.Draw(t, "at"), one.Draw(t, "from")
					if at != from {
						copies[at] = v.merge(copies[at], copies[from])
						continue
					}
					var seen clock.Vector
					if rapid.Bool().Draw(t, "reads") {
						seen = copies[one.Draw(t, "read")].Context
					}
					copies[at], _ = v.write(copies[at], int32(at+1), clock.Time(now+1), seen, string(rune('a'+now)))
				}
				a, b, c := copies[0], copies[1], copies[2]
				require.True(t, same(v.merge(a, b), v.merge(b, a)))
				require.True(t, same(v.merge(v.merge(a, b), b), v.merge(a, b)))
				require.True(t, same(v.merge(v.merge(a, b), c), v.merge(a, v.merge(b, c))))
			})
		})
	}
}
