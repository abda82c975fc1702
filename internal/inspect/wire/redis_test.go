package wire

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRedisCommandsHaveTransactionsAndKeysButNoPasswords(t *testing.T) {
	var session redisSession
	for _, c := range [][2]string{
		{"hello 3 auth app secret", "0 false [] HELLO 3"},
		{"auth secret", "0 false [] AUTH"},
		{"watch a", "1 false [] WATCH a"},
		{"get a", "1 false [a] GET a"},
		{"multi", "1 false [] MULTI"},
		{"set a \x1b[2J", `1 false [a] SET a \x1b[2J`},
		{"exec", "1 true [] EXEC"},
		{"evalsha 0123456789abcdef 2 a b 7", "0 true [a b] EVALSHA 01234567… 2 a b 7"},
		{"eval x 9", "0 true [] EVAL x 9"},
		{"xread count 1 streams s 0", "0 false [s] XREAD count 1 streams s 0"},
		{"multi", "2 false [] MULTI"},
	} {
		call := session.describeCommand(strings.Fields(c[0]))
		assert.Equal(t, c[1], fmt.Sprintf("%d %t %v %s", call.Transaction, call.Commits, call.Objects, call.Text))
	}
}
