package app

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/internal/inspect/replay"
	"github.com/seedbed-sim/seedbed/internal/inspect/story"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/trace"
)

// OutRoute makes --out stand for another flag if its file has an extension.
type OutRoute struct {
	Extension string
	Flag      *flags.Option[string]
}

// WithOut adds --out to a command that prints its result, and whose RunE is set. Unless a route applies, the file receives the
// standard output, whole or not at all.
func (a *App) WithOut(c *cobra.Command, routes ...OutRoute) *cobra.Command {
	if c.Flags().Lookup("out") != nil { // a study defines its own flags
		return c
	}
	usage := "write the output to this file"
	for _, route := range routes {
		usage += fmt.Sprintf("; *%s means --%s", route.Extension, route.Flag.Name)
	}
	out := flags.New(c, "out", "FILE", usage, flags.Path)
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if !out.Given {
			return run(c, args)
		}
		if err := checkOut(c, args, out.Value); err != nil {
			return err
		}
		for _, route := range routes {
			if strings.EqualFold(filepath.Ext(out.Value), route.Extension) {
				conflict := flags.Exclude(c, out.Name, route.Flag.Name, "both name the "+route.Extension+" file")
				if err := cmp.Or(conflict, c.Flags().Set(route.Flag.Name, out.Value)); err != nil {
					return err
				}
				return run(c, args)
			}
		}
		var runErr error // kept apart, or an unreadable input would be reported as a failed write
		writeErr := WriteFile(out.Name, out.Value, func(w io.Writer) error {
			a.Stdout = w
			runErr = run(c, args)
			return runErr
		})
		return cmp.Or(runErr, writeErr)
	}
	return c
}

// checkOut rejects a file for --out that an argument or another flag names too.
func checkOut(c *cobra.Command, args []string, file string) error {
	err := CheckWritable("out", file, "", "")
	for _, arg := range args {
		err = cmp.Or(err, CheckWritable("out", file, "input", arg))
	}
	c.Flags().Visit(func(f *pflag.Flag) {
		if f.Name == "out" || f.Value.Type() != "FILE" {
			return
		}
		err = cmp.Or(err, CheckWritable("out", file, f.Name, f.Value.String()))
		if err == nil && filepath.Clean(f.Value.String()) == filepath.Clean(file) { // which need not exist yet
			err = fmt.Errorf("--out and --%s both name %s; use two files", f.Name, file)
		}
	})
	return err
}

// CheckWritable refuses to replace what no earlier run has left, or the file that a command reads: its plan, its trace.
func CheckWritable(flag, file, source, path string) error {
	info, err := os.Stat(file)
	if err != nil {
		return nil // not there; if it cannot be made, making it tells why
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("--%s: %s is not a regular file; choose another path", flag, file)
	}
	if read, err := os.Stat(path); err == nil && os.SameFile(read, info) {
		return fmt.Errorf("--%s: %s would overwrite the %s; choose another path", flag, file, source)
	}
	return nil
}

// WriteFile writes a file that a flag asks for.
func WriteFile(flag, file string, write func(w io.Writer) error) error {
	return DescribeWriteError(flag, file, trace.WriteFile(file, write))
}

// WriteBytes is WriteFile for data in memory.
func WriteBytes(flag, file string, data []byte) error {
	return WriteFile(flag, file, func(w io.Writer) error { _, err := w.Write(data); return err })
}

// DescribeWriteError names the flag and its file in an error of the file system.
func DescribeWriteError(flag, file string, err error) error {
	if cause := new(fs.PathError); errors.As(err, &cause) {
		err = fmt.Errorf("--%s: cannot write %s: %w", flag, file, cause.Err) // the error is about a temporary file
	}
	return err
}

// WritePage writes the HTML report of a trace; see story.Page.
func WritePage(flag, file string, t *replay.Trace, programs *story.Story, about report.About) error {
	encoded, err := t.Bytes()
	if err != nil {
		return err
	}
	page, err := story.Page(encoded, programs, about)
	if err != nil {
		return err
	}
	return WriteBytes(flag, file, page)
}
