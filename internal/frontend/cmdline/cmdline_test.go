package cmdline

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func greetCommand() *cobra.Command {
	c := &cobra.Command{Use: "greet NAME [--twice]", Short: "Greet somebody.", Example: Examples("greet Ada", "once", "greet Ada --twice", "")}
	c.Flags().Bool("twice", false, "repeat the greeting")
	c.Flags().Func("language", "greet in this `LANGUAGE`", func(string) error { return &FlagError{errors.New("--language: use en")} })
	c.RunE = func(c *cobra.Command, args []string) error {
		c.Print("hello ", args)
		return nil
	}
	return c
}

func TestExecute(t *testing.T) {
	var stdout, stderr strings.Builder
	require.NoError(t, Execute(greetCommand(), []string{"help", "--twice", "--", "-x"}, &stdout, &stderr))
	assert.Equal(t, "hello [help -x]", stdout.String())

	require.EqualError(t, Execute(greetCommand(), []string{"--thrice"}, io.Discard, &stderr), "unknown flag: --thrice; see cmdline.test greet --help")
	require.EqualError(t, Execute(greetCommand(), []string{"--language", "la"}, io.Discard, &stderr), "--language: use en")
	assert.Empty(t, stderr.String())
}

func TestHelp(t *testing.T) {
	var stdout strings.Builder
	require.NoError(t, Execute(greetCommand(), []string{"--help"}, &stdout, io.Discard))
	assert.Equal(t, `Greet somebody.

Usage:
  cmdline.test greet NAME [--twice]

Examples:
  cmdline.test greet Ada          once
  cmdline.test greet Ada --twice

Flags:
  -h, --help                help for greet
      --language LANGUAGE   greet in this LANGUAGE
      --twice               repeat the greeting
`, stdout.String())
}

func TestTable(t *testing.T) {
	table := Table{Right: 1}
	table.Add("name", "runs", "result")
	table.Add("n1→n2", "7", "ok")
	table.Add("all")
	assert.Equal(t, "name   runs  result\nn1→n2     7  ok\nall\n", table.String())
}
