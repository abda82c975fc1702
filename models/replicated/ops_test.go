package replicated

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/seedbed-sim/seedbed/internal/testkit/rapidseed"
	"github.com/seedbed-sim/seedbed/sim"
)

func TestOpsSurviveTheLog(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.String()
		kv := KVOp{Kind: KVKind(rapid.IntRange(0, 4).Draw(t, "kind")), Key: text.Draw(t, "key"), Value: text.Draw(t, "value"), Old: text.Draw(t, "old")}
		log := LogOp{
			Kind: LogKind(rapid.IntRange(0, 1).Draw(t, "kind")), Offset: rapid.Uint64().Draw(t, "offset"), Count: rapid.Uint64().Draw(t, "count"),
			Record: strings.ReplaceAll(text.Draw(t, "record"), "\n", ""),
		}
		require.Equal(t, kv, decodeKVOp(string(kv.Encode(nil))))
		require.Equal(t, log, decodeLogOp(string(log.Encode(nil))))

		whole := string(kv.Encode(nil))
		require.Panics(t, func() { decodeKVOp(whole[:rapid.IntRange(0, len(whole)-1).Draw(t, "cut")]) })
		require.Panics(t, func() { decodeKVOp(whole + "!") })
	})
}

func TestDigestTellsCommandsApart(t *testing.T) {
	seen := make(map[uint64]string)
	for _, s := range []string{"", "\x00", "\x00\x00", "a", "b", "ab", "ba", "12345678", "123456789", "12345678\x00", "87654321"} {
		d := digest(s)
		require.Empty(t, seen[d])
		seen[d] = s + "!"
	}
	require.Equal(t, uint64(0x7ab40e09), digest("")>>32, "stable over builds: it is in recorded runs")
}

// Recorded runs know these types as those of models/raft, where they were at first.
func TestHashesKeepTheNames(t *testing.T) {
	const first = "github.com/seedbed-sim/seedbed/models/raft."
	require.Equal(t, first+"KVOp", sim.TypeName(KVOp{}))
	require.Equal(t, "*"+first+"Request", sim.TypeName(new(Request)))
	require.Equal(t, uint64(0x90f3c68b097be59c), sim.DeepHash(&Request{Client: 1, Seq: 2, Op: KVOp{Key: "k"}}), "also in interfaces")
}
