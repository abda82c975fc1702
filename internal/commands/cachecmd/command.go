// Package cachecmd is the command cache.
package cachecmd

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/host/cache"
)

// Summary describes the command cache in one line.
const Summary = "Show where compiled programs are cached and how much space they take, or remove them."

const help = Summary + `

The cache is safe to delete and to share between processes. Damaged files are rebuilt. Above its size limit, the least
recently used entries are evicted.

Environment:
  SEEDBED_CACHE        the directory; by default seedbed in the user's cache directory
  SEEDBED_CACHE_SIZE   the limit, such as 500MB or 8GiB; by default 4GiB`

// report prints itself as JSON or as a table.
type report cache.Report

// Run is the command cache.
func Run(args []string, stdout, stderr io.Writer) (code int, err error) {
	c := &cobra.Command{
		Use: "cache [dir | clean] [--json]", Long: help,
		Example: cmdline.Examples(
			"cache", "the directory, its size and its limit",
			"cache dir", "only the directory, for scripts",
			"cache clean", "remove everything that no running process uses"),
	}
	asJSON := c.Flags().Bool("json", false, "print JSON: one object")
	c.RunE = func(_ *cobra.Command, args []string) error {
		return runAction(strings.Join(args, " "), *asJSON, stdout)
	}
	if err := cmdline.Execute(c, args, stdout, stderr); err != nil {
		return 2, err
	}
	return 0, nil
}

func runAction(action string, asJSON bool, stdout io.Writer) error {
	c, err := cache.Default()
	if err != nil {
		return err
	}
	perform := c.Measure
	write := report.writeTable
	switch action {
	case "":
	case "dir":
		write = report.writeDir
	case "clean":
		perform = c.Clean
		write = report.writeRemoved
	default:
		return fmt.Errorf("unknown argument %q: write cache, cache dir or cache clean", action)
	}
	result, err := perform()
	if err != nil {
		return err
	}
	if asJSON {
		write = report.writeJSON
	}
	return write(report(result), stdout)
}

func (r report) writeJSON(w io.Writer) error { return json.NewEncoder(w).Encode(r) }

func (r report) writeDir(w io.Writer) error {
	_, err := fmt.Fprintln(w, r.Dir)
	return err
}

func (r report) writeTable(w io.Writer) error {
	var t cmdline.Table
	t.Add("directory", r.Dir)
	t.Add("size", formatSize(r.Bytes)+", limit "+formatSize(r.LimitBytes))
	t.Add("programs", fmt.Sprintf("%d, %s", r.Programs, formatSize(r.ProgramBytes)))
	t.Add("machine code", formatSize(r.MachineCodeBytes))
	if r.Images > 0 {
		t.Add("images", fmt.Sprintf("%d, %s", r.Images, formatSize(r.ImageBytes)))
	}
	return t.Write(w)
}

func (r report) writeRemoved(w io.Writer) error {
	line := fmt.Sprintf("removed %s from %s", formatSize(r.RemovedBytes), r.Dir)
	if r.Bytes > 0 {
		line += fmt.Sprintf("; kept %s that running processes use", formatSize(r.Bytes))
	}
	_, err := fmt.Fprintln(w, line)
	return err
}

func formatSize(bytes int64) string {
	size, unit := float64(bytes), ""
	for _, larger := range []string{"KiB", "MiB", "GiB", "TiB"} {
		if size >= 1024 {
			size, unit = size/1024, larger
		}
	}
	if unit == "" {
		return fmt.Sprintf("%d B", bytes)
	}
	return fmt.Sprintf("%.1f %s", size, unit)
}
