package wording

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyOneIsSingular(t *testing.T) {
	assert.Equal(t, "0 faults", Plural(0, "fault"))
	assert.Equal(t, "1 fault", Plural(1, "fault"))
	assert.Equal(t, "2 entries", Count(2, "entry", "entries"))
}

func TestTruncateKeepsWholeCharacters(t *testing.T) {
	assert.Equal(t, "añ", Truncate("añ", 3))
	assert.Equal(t, "a…", Truncate("añ", 2))
}
