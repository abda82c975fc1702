package histories

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReasonOmitsThePositionAndTheSample(t *testing.T) {
	model, err := FindModel("counter")
	require.NoError(t, err)
	_, _, err = Check(strings.NewReader(`{"type": "invoke", "process": 0, "f": "add", "value": "x"}`), model, Options{Format: JSON})
	require.Error(t, err)
	require.Equal(t, `line 1: in the field "value": `+Reason(err)+"; an entry for this model looks like "+model.sample.formatAs(JSON), err.Error())
	require.Equal(t, io.EOF.Error(), Reason(io.EOF))
}
