package redis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// trackPipeline sends all commands first, and then the replies byte by byte. In those, a space ends a line.
func trackPipeline(t *testing.T, commands, replies string) (facts []string) {
	t.Helper()
	tr := tracker{writeCommands: map[string]bool{"SET": true, "BLPOP": true, "XGROUP|CREATE": true}}
	var d decoder
	for command := range strings.SplitSeq(commands, ";") {
		words, _, err := d.decodeCommand([]byte(command + lineEnd))
		require.NoError(t, err)
		require.NotNil(t, tr.trackCommand(words))
	}
	var input []byte
	for _, b := range []byte(strings.ReplaceAll(replies+" ", " ", lineEnd)) {
		input = append(input, b)
		v, raw, err := d.decodeValue(input)
		if err != nil {
			require.ErrorIs(t, err, errIncomplete)
			continue
		}
		input = input[len(raw):]
		if r := tr.trackReply(v); r != nil {
			facts = append(facts, fmt.Sprintf("%d %s %s %t", r.Transaction, r.Name, r.Reply+r.Error, r.Wrote))
		}
	}
	assert.Empty(t, input)
	return facts
}

func TestOnlyASuccessfulExecWrites(t *testing.T) {
	assert.Equal(t, []string{
		"1 WATCH OK false", "1 MULTI OK false", "1 SET QUEUED false", "1 EXEC (nil) false",
		"2 MULTI OK false", "2 SET QUEUED false", "2 EXEC [OK] true", "0 BLPOP (nil) false", "0 XGROUP OK true", "0 EVALSHA NOSCRIPT false",
	}, trackPipeline(t, "watch a;multi;set a 1;exec;multi;set a 1;exec;blpop q 1;xgroup create s g 0;evalsha f 0",
		"+OK +OK +QUEUED *-1 +OK +QUEUED *1 +OK _ +OK -NOSCRIPT"))
}

func TestMessagesAreNoReplies(t *testing.T) {
	const commands = "subscribe a b;ping;unsubscribe;lrange l 0 2"
	const replies = "@3 +subscribe +a :1 @3 +subscribe +b :2 @3 +message +a +x *2 +pong $0  @3 +unsubscribe +b :1 @3 +unsubscribe +a :0 *3 +message +a +x"
	for _, kind := range []string{"*", ">"} {
		assert.Equal(t, []string{
			"0 SUBSCRIBE [subscribe b 2] false", `0 PING [pong ""] false`, "0 UNSUBSCRIBE [unsubscribe a 0] false", "0 LRANGE [message a x] false",
		}, trackPipeline(t, commands, strings.ReplaceAll(replies, "@", kind)), kind)
	}
}

func TestAllTypesOfRESP3AreDecoded(t *testing.T) {
	assert.Equal(t, []string{`0 HGETALL ["a\r\nb" [1.5 t 9 []] "txt:x" (nil)] false`},
		trackPipeline(t, "hgetall h", ">2 +invalidate *1 +h |1 +ttl :3 %2 $4 a b ~4 ,1.5 #t (9 *0 =5 txt:x $-1"))
}

func TestMalformedValuesAreRecognized(t *testing.T) {
	for _, input := range []string{"\r\n", "?1\r\n", "*x\r\n", "$-2\r\n", "%99999999999\r\n", strings.Repeat("*1\r\n", 2*maxDepth)} {
		_, _, err := new(decoder).decodeValue([]byte(input))
		assert.ErrorIs(t, err, errMalformed, input)
	}
}
