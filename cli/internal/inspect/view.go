package inspect

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/seedbed-sim/seedbed/cli/internal/app"
	"github.com/seedbed-sim/seedbed/cli/internal/flags"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/story"
	"github.com/seedbed-sim/seedbed/report"
)

func viewCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "view RUN [--from-step K] [--step K] [--out FILE]",
		Short: "Browse a run in a web browser.",
		Long: `Serve an interactive view of a run on a free local port until Ctrl-C. Other machines and other web pages cannot access
it. The browser loads the trace in pieces, so long traces work too. Above 20 million steps it shows one range at a time,
starting with the range that ends at the violation, or at the end of the run.`,
		Example: a.Examples(
			"run {scenario} --seed 7 --trace 7.trace", "record a trace",
			"view 7.trace", "browse it",
			"view 7.trace --from-step 1800", "start at step 1800"),
	}
	openWindow := newWindow(a, c, "show")
	out := flags.New(c, "out", "FILE", "write the whole run to this HTML file, and serve nothing", flags.Path)
	c.RunE = func(c *cobra.Command, args []string) error {
		for _, flag := range []string{"from-step", "to-step", "step"} {
			if err := flags.Exclude(c, out.Name, flag, "the file holds the whole run"); err != nil {
				return err
			}
		}
		w, err := openWindow(args)
		if err != nil {
			return err
		}
		if out.Given {
			if err := w.CheckOutput(out.Name, out.Value); err != nil {
				return err
			}
			return app.WritePage(out.Name, out.Value, w.trace, nil, report.About{Commands: w.commands()})
		}
		ctx, stop := app.InterruptContext()
		defer stop()
		return w.serve(ctx)
	}
	return c
}

// commands are those on the page of a run. They name a trace by its seed if that still generates its plan, since a seed is
// easier to share.
func (w stepWindow) commands() []report.Command {
	h := w.trace.Header()
	source := w.Arguments()
	if w.Recorded != nil && w.Resolve() == nil {
		if plan, err := json.Marshal(w.Scenario.Plan(h.Seed)); err == nil && bytes.Equal(plan, h.Plan) {
			source = fmt.Sprintf("%s --seed %d", cmdline.Quote(h.Scenario), h.Seed)
		}
	}
	list := []report.Command{{For: "reproduce", Line: fmt.Sprintf("%s run %s", w.Again, source)}}
	if h.Violated() {
		list = append(list, app.ExplainCommands(w.Again, source, w.Plan)...)
	}
	return append(list, report.Command{For: "print the trace", Line: fmt.Sprintf("%s trace %s", w.Again, w.Arguments())})
}

// serve serves the page of a run until ctx is done.
func (w stepWindow) serve(ctx context.Context) error {
	t := w.trace
	header := t.Header()
	query := ""
	if w.first > 1 || w.last < header.Steps {
		query = fmt.Sprintf("?from=%d&to=%d", w.first, min(w.last, header.Steps))
	}
	about := report.About{Title: report.Title(t.Reader), Commands: w.commands()}
	if story.Applies(t.Reader) { // the handler would tell it as it does a model's
		s, err := story.Tell(story.Input{Trace: t.Reader})
		if err != nil {
			return err
		}
		about.Story = s.Sentences()
	}
	listener, err := report.Listen()
	if err != nil {
		return err
	}
	host := listener.Addr().String()
	handler, err := report.Handler(t.Encoded, t.Encoded.Size(), about, host)
	if err != nil {
		return err
	}
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second}
	done := context.AfterFunc(ctx, func() { server.Close() })
	defer done()
	fmt.Fprintf(w.Stdout, "http://%s/%s shows %s, until Ctrl-C\n", host, query, w.Run)
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
