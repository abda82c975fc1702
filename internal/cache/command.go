package cache

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"
)

// Summary describes the command cache in one line.
const Summary = "Show where compiled programs are cached and how much space they take, or remove them."

const help = Summary + `

The cache is safe to delete and to share between processes. Damaged files are rebuilt. Above its size limit, the least
recently used entries are evicted.

Usage:
  seedbed cache [dir | clean] [--json]

Examples:
  seedbed cache         the directory, its size and its limit
  seedbed cache dir     only the directory, for scripts
  seedbed cache clean   remove everything that no running process uses

Environment:
  SEEDBED_CACHE        the directory; by default seedbed in the user's cache directory
  SEEDBED_CACHE_SIZE   the limit, such as 500MB or 8GiB; by default 4GiB

Flags:
`

// report is what the command prints, as JSON or as a table.
type report struct {
	Dir              string `json:"dir"`
	Bytes            int64  `json:"bytes"`
	LimitBytes       int64  `json:"limit_bytes"`
	Programs         int    `json:"programs"`
	ProgramBytes     int64  `json:"program_bytes"`
	MachineCodeBytes int64  `json:"machine_code_bytes"`
	RemovedBytes     int64  `json:"removed_bytes"`
}

// Run is the command cache.
func Run(args []string, stdout, _ io.Writer) (code int, err error) {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.Usage = func() {}
	wantsHelp := flags.BoolP("help", "h", false, "this text")
	asJSON := flags.Bool("json", false, "print JSON: one object")
	if err := flags.Parse(args); err != nil {
		return 2, fmt.Errorf("%w; see seedbed cache --help", err)
	}
	if *wantsHelp {
		fmt.Fprint(stdout, help, flags.FlagUsages())
		return 0, nil
	}
	c, err := Default()
	if err != nil {
		return 2, err
	}
	var removed, entries []usage
	write := report.writeTable
	switch action := strings.Join(flags.Args(), " "); action {
	case "":
		entries, err = c.list()
	case "dir":
		entries, err = c.list()
		write = report.writeDir
	case "clean":
		removed, entries, err = c.clean()
		write = report.writeRemoved
	default:
		err = fmt.Errorf("unknown argument %q: write cache, cache dir or cache clean", action)
	}
	if *asJSON {
		write = report.writeJSON
	}
	if err == nil {
		err = write(c.summarize(entries, removed), stdout)
	}
	if err != nil {
		return 2, err
	}
	return 0, nil
}

func (c Cache) summarize(entries, removed []usage) report {
	r := report{Dir: c.Dir, Bytes: totalBytes(entries), LimitBytes: c.LimitBytes, RemovedBytes: totalBytes(removed)}
	for _, e := range entries {
		switch e.area {
		case Programs:
			r.Programs++
			r.ProgramBytes += e.bytes
		case MachineCode:
			r.MachineCodeBytes += e.bytes
		}
	}
	return r
}

func (r report) writeJSON(w io.Writer) error { return json.NewEncoder(w).Encode(r) }

func (r report) writeDir(w io.Writer) error {
	_, err := fmt.Fprintln(w, r.Dir)
	return err
}

func (r report) writeTable(w io.Writer) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "directory\t%s\n", r.Dir)
	fmt.Fprintf(t, "size\t%s, limit %s\n", formatSize(r.Bytes), formatSize(r.LimitBytes))
	fmt.Fprintf(t, "programs\t%d, %s\n", r.Programs, formatSize(r.ProgramBytes))
	fmt.Fprintf(t, "machine code\t%s\n", formatSize(r.MachineCodeBytes))
	return t.Flush()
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
