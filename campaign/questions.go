package campaign

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/spf13/cobra"
)

// addQueryCommands adds the subcommands that inspect a campaign instead of running it.
func (o *options) addQueryCommands(parent *cobra.Command, stdout, stderr io.Writer) {
	add := func(use, short string, flags []string, run func(ctx context.Context, args []string) error) {
		c := &cobra.Command{Use: use, Short: short, RunE: func(_ *cobra.Command, args []string) error {
			if _, err := o.checkFlags(); err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
			defer cancel()
			return run(ctx, args)
		}}
		// A subcommand accepts all flags of the campaign. Its help lists only these copies, which set the same variables.
		for _, name := range append(flags, "dir", "nats", "creds", "ca") {
			c.Flags().AddFlag(new(*parent.PersistentFlags().Lookup(name)))
		}
		parent.AddCommand(c)
	}
	add("status [--dir DIR | --nats URL]", "Show the campaign's progress.", []string{"name"},
		func(ctx context.Context, _ []string) error { return o.printStatus(ctx, stdout, stderr) })
	add("findings [--ledger URL]", "List the findings of this and earlier campaigns.", []string{"ledger"},
		func(ctx context.Context, _ []string) error {
			return o.readLedger(ctx, stderr, func(_ ledger, list []*Entry) error {
				if len(list) == 0 {
					fmt.Fprintln(stdout, "no findings yet")
				}
				return writeEntries(stdout, list)
			})
		})
	add("issue ID [--ledger URL]", "Print a finding as the text of a bug report.", []string{"ledger", "template"},
		func(ctx context.Context, args []string) error {
			if len(args) != 1 {
				return errors.New("issue takes the ID of one finding; campaign findings lists them")
			}
			return o.readLedger(ctx, stderr, func(l ledger, list []*Entry) error { return o.printIssue(ctx, l, list, args[0], stdout) })
		})
}

func (o *options) printStatus(ctx context.Context, stdout, stderr io.Writer) error {
	conn, leave, err := o.connectOrReopen(stderr)
	if err != nil {
		return err
	}
	defer leave()
	q, err := openQueue(ctx, conn, o.name, stderr)
	if err != nil {
		return err
	}
	s, err := q.readStatus(ctx)
	if err != nil {
		return err
	}
	return s.writeTables(stdout)
}

func (o *options) printIssue(ctx context.Context, l ledger, list []*Entry, id string, stdout io.Writer) error {
	i := slices.IndexFunc(list, func(e *Entry) bool { return e.ID == id })
	if i < 0 {
		i = slices.IndexFunc(list, func(e *Entry) bool { return slices.Contains(e.Aliases, id) })
	}
	if i < 0 {
		return fmt.Errorf("there is no finding %q; campaign findings lists them", id)
	}
	n, err := newNotifier(l, "", o.template)
	if err != nil {
		return err
	}
	notice, err := n.buildNotice(ctx, list[i])
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(stdout, "%s\n\n%s", notice.Title, notice.Text)
	return err
}

// readLedger passes the ledger and its entries to use. A database needs neither a server nor a directory.
func (o *options) readLedger(ctx context.Context, stderr io.Writer, use func(l ledger, list []*Entry) error) (err error) {
	var l ledger
	if o.ledger != "" {
		l, err = readSQL(ctx, o.ledger)
	} else {
		conn, leave, failed := o.connectOrReopen(stderr)
		if failed != nil {
			return failed
		}
		defer leave()
		var js jetstream.JetStream
		if js, err = jetstream.New(conn); err == nil {
			l, err = openLedger(ctx, "", js)
		}
	}
	if err != nil {
		return err
	}
	defer l.close()
	list, err := l.entries(ctx)
	if err != nil {
		return err
	}
	if len(list) == 0 && o.ledger == "" {
		fmt.Fprintln(stderr, "this is the server's ledger; if the campaign was given --ledger, give it here too")
	}
	return use(l, list)
}

// connectOrReopen connects to the campaign's server. If the campaign of the directory has ended, it starts one on what is left.
func (o *options) connectOrReopen(stderr io.Writer) (conn *nats.Conn, leave func(), err error) {
	if o.url != "" {
		return o.connectTo(nil, stderr)
	}
	last := lastAddress(o.dir)
	if last == "" {
		return nil, nil, fmt.Errorf("no campaign has run in %s; name its directory with --dir, or its server with --nats; "+
			"findings and issue also take a database, with --ledger", o.dir)
	}
	if running := findOwnServer(last, o.token); running != nil {
		o.address = *running
		return o.connectTo(nil, stderr)
	}
	own, err := reopenServer(o.dir, &o.address, stderr)
	if err != nil {
		return nil, nil, err
	}
	return o.connectTo(own, io.Discard)
}
