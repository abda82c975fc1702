// Package cmdline holds what all commands share: the layout of help, the wording of flag errors, and tables. Flags are
// parsed by cobra; the commands themselves are elsewhere.
package cmdline

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
)

// Program returns the name that this program was started under.
func Program() string { return strings.TrimSuffix(filepath.Base(os.Args[0]), ".exe") }

// Execute runs c as a subcommand of this program, with the arguments that follow its name. It prints help if that is
// requested, and leaves errors to the caller to print.
func Execute(c *cobra.Command, args []string, stdout, stderr io.Writer) error {
	root := &cobra.Command{Use: Program(), CompletionOptions: cobra.CompletionOptions{DisableDefaultCmd: true}}
	root.AddCommand(c)
	return ExecuteRoot(root, append([]string{c.Name()}, args...), stdout, stderr)
}

// ExecuteRoot is Execute for a whole program, whose arguments begin with the name of a subcommand.
func ExecuteRoot(root *cobra.Command, args []string, stdout, stderr io.Writer) error {
	root.SilenceErrors, root.SilenceUsage = true, true
	root.SetUsageTemplate(usage)
	root.SetFlagErrorFunc(describeFlagError)
	root.SetArgs(append([]string{}, args...)) // given nil, cobra would read os.Args
	root.SetOut(stdout)
	root.SetErr(stderr)
	return root.Execute()
}

// usage is the part of a help text that follows the description. A command's Use lists its flags, so cobra must not add
// "[flags]". If a command has groups, each of its subcommands belongs to one.
const usage = `Usage:
  {{if .HasParent}}{{.Parent.CommandPath}} {{end}}{{.Use}}
{{- if .HasExample}}

Examples:
{{.Example}}
{{- end}}
{{- range $group := .Groups}}

{{.Title}}:
{{- range $.Commands}}{{if and .IsAvailableCommand (eq .GroupID $group.ID)}}
  {{rpad .Name 10}} {{.Short}}{{end}}{{end}}
{{- else}}{{if .HasAvailableSubCommands}}

Commands:
{{- range .Commands}}{{if .IsAvailableCommand}}
  {{rpad .Name 10}} {{.Short}}{{end}}{{end}}
{{- end}}{{end}}

Flags:
{{.LocalFlags.FlagUsages | trimTrailingWhitespaces}}
`

// Examples formats the Example of a command. The arguments are pairs: a command line without the program's name, and its
// description, which may be empty.
func Examples(pairs ...string) string {
	var t Table
	for i := 0; i < len(pairs); i += 2 {
		t.Add("  "+Program()+" "+pairs[i], pairs[i+1])
	}
	return strings.TrimSuffix(t.String(), "\n")
}

// FlagError is an error from a flag's Set method that names the flag and says what would be right. It is reported as it
// is, without pflag's prefix or a pointer to the help.
type FlagError struct{ Err error }

func (e *FlagError) Error() string { return e.Err.Error() }
func (e *FlagError) Unwrap() error { return e.Err }

func describeFlagError(c *cobra.Command, err error) error {
	if complete := new(FlagError); errors.As(err, &complete) {
		return complete
	}
	return fmt.Errorf("%w; see %s --help", err, c.CommandPath())
}
