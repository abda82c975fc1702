package logline

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRunnerCommandsAreEscaped(t *testing.T) {
	for text, want := range map[string]string{
		"::error::a\n::add-mask::b":        "\\::error::a\n\\::add-mask::b",
		"panic: a\n\t::warning file=x::b":  "panic: a\n\t\\::warning file=x::b",
		"a\r\u00a0::stop-commands::b":      "a\r\u00a0\\::stop-commands::b",
		"::1 dials ::2\nstd::error::Error": "::1 dials ::2\nstd::error::Error",
	} {
		assert.Equal(t, want, EscapeCommands(text))
		assert.Equal(t, want, EscapeCommands(want))
	}
}
