package campaign

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/base/seeds"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/frontend/results"
	"github.com/seedbed-sim/seedbed/trace"
)

const defaultName = "main"

// thisBuild is what all who work on a campaign have in common. A build that no commit describes is known by its file.
var thisBuild = sync.OnceValue(func() string {
	if revision := trace.ThisBuild().Revision; revision != "" && !strings.HasSuffix(revision, "+dirty") {
		return harness.ThisBuild()
	}
	h := sha256.New()
	if me, err := os.Executable(); err == nil {
		if file, err := os.Open(me); err == nil {
			_, _ = io.Copy(h, file)
			file.Close()
		}
	}
	return fmt.Sprintf("%s, file %x", harness.ThisBuild(), h.Sum(nil)[:6])
})

const campaignHelp = `Sweep seeds on this machine and any number of others, until all seeds are done, the time is up, or you interrupt it.
Progress is saved, so the same command resumes after a crash. At the end it prints the summary of one sweep over those seeds.

Without --nats it starts its own NATS server, on loopback unless you give --listen. Beyond loopback that server needs a
token in SEEDBED_TOKEN, and uses TLS with a certificate that workers verify by the token.`

// options are those of the command campaign.
type options struct {
	address
	name, dir, listen string
	seeds             string
	spent             time.Duration
	workers           int
	page              pageOptions
	certFile, keyFile string
	certificate       *tls.Certificate // of these files; nil without them
	ledger            string
	notify, template  string
}

// Run is the command campaign.
func Run(registry *harness.Registry, args []string, stdout, stderr io.Writer) (code int, err error) {
	var o options
	c := &cobra.Command{
		Use:  "campaign [SCENARIO…] [--seeds A-B,C | --for TIME] [--workers N] [--dir DIR] [--nats URL | --listen ADDRESS] [--name CAMPAIGN]",
		Long: campaignHelp, Args: cobra.ArbitraryArgs,
		Example: cmdline.Examples(
			"campaign", "all scenarios, until interrupted",
			"campaign raft --seeds 1-1000000", "a million seeds of each Raft scenario",
			"campaign --nats tls://10.0.0.7:4222", "on an existing server, where workers can join"),
	}
	o.defineFlags(c.PersistentFlags())
	o.addQueryCommands(c, stdout, stderr)
	c.RunE = func(_ *cobra.Command, names []string) (err error) {
		code, err = o.runCampaign(registry, names, stdout, stderr)
		return err
	}
	if err := cmdline.Execute(c, args, stdout, stderr); err != nil {
		return 2, err
	}
	return code, nil
}

func (o *options) defineFlags(f *pflag.FlagSet) {
	o.address.defineFlags(f)
	f.StringVar(&o.name, "name", defaultName, "the campaign's `NAME`, if several share a server")
	f.StringVar(&o.dir, "dir", "campaign", "the `DIRECTORY` for the campaign's state and results")
	f.StringVar(&o.dir, "out", "campaign", "the same as --dir `DIRECTORY`")
	f.StringVar(&o.listen, "listen", "", "have the server listen on this `ADDRESS`, such as 0.0.0.0:4222, so that workers can join")
	f.StringVar(&o.seeds, "seeds", "", "the seeds of each scenario, as `A-B,C`; unlimited by default")
	f.DurationVar(&o.spent, "for", 0, "run for this `TIME`, such as 8h")
	f.IntVar(&o.workers, "workers", runtime.GOMAXPROCS(0), "run `N` jobs at once on this machine; 0 leaves all to other machines")
	f.Bool("even", false, "no effect: all scenarios always get equal time")
	f.StringVar(&o.page.listen, "http", anyLoopbackPort, "serve a status page and Prometheus metrics at this `ADDRESS`")
	f.StringSliceVar(&o.page.hosts, "http-host", nil, "serve the page under this host `NAME` too; may be repeated")
	f.BoolVar(&o.page.insecure, "http-insecure", false, "serve the page without TLS, even beyond loopback")
	f.StringVar(&o.certFile, "tls-cert", "", "use the certificate in this PEM `FILE` for the server and for --http")
	f.StringVar(&o.keyFile, "tls-key", "", "the private key of --tls-cert, as a PEM `FILE`")
	f.StringVar(&o.ledger, "ledger", "", "the `URL` of the findings database, postgres://HOST/NAME or sqlite:FILE; by default the server stores them")
	f.StringVar(&o.notify, "notify", "", "send each new finding as JSON to the input of this `COMMAND`, or POST it to this URL")
	f.StringVar(&o.template, "template", "", "format findings with the template in this `FILE`; its first line is the title")
}

func (o *options) runCampaign(registry *harness.Registry, names []string, stdout, stderr io.Writer) (code int, err error) {
	wanted, err := o.checkFlags()
	if err != nil {
		return 2, err
	}
	if err := o.checkListeners(); err != nil {
		return 2, err
	}
	list, err := registry.Match(names...)
	if err != nil {
		return 2, err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends the process
	c, err := o.coordinateCampaign(ctx, registry, list, wanted, stderr)
	if err != nil {
		return 2, err
	}
	if code, err = o.printSummary(c.collectResults(), stdout, stderr); code == 0 && err == nil && c.lostSeeds() {
		return 2, errors.New("some seeds have no verdict, because they crashed every worker that ran them")
	}
	return code, err
}

// checkFlags refuses flags that make no sense.
func (o *options) checkFlags() (wanted seeds.Ranges, err error) {
	if err := checkName(o.name); err != nil {
		return nil, err
	}
	switch {
	case o.seeds != "" && o.spent != 0:
		return nil, errors.New("--seeds and --for are mutually exclusive: limit either the seeds or the time")
	case o.url != "" && o.listen != "":
		return nil, errors.New("--nats and --listen are mutually exclusive: --listen applies only to the campaign's own server")
	case o.spent < 0:
		return nil, fmt.Errorf("--for: %v is negative; give a duration such as 8h", o.spent)
	case o.workers < 0:
		return nil, fmt.Errorf("--workers: must be at least 0, not %d", o.workers)
	case o.seeds == "":
		return seeds.Ranges{{First: 1, Last: 1 << 62}}, nil
	}
	if wanted, err = seeds.Parse(o.seeds); err != nil {
		return nil, fmt.Errorf("--seeds: %w", errors.Unwrap(err))
	}
	return wanted, nil
}

// checkListeners reads the certificate, and refuses a page that lacks one.
func (o *options) checkListeners() (err error) {
	if o.certificate, err = loadCertificate(o.certFile, o.keyFile); err != nil {
		return err
	}
	// The default page is for a browser on this machine, which would reject a certificate for the machine's public name.
	if o.page.listen != anyLoopbackPort && !o.page.insecure {
		o.page.certificate = o.certificate
	}
	return o.page.check()
}

// coordinateCampaign coordinates the campaign, with workers of this machine.
func (o *options) coordinateCampaign(
	ctx context.Context, registry *harness.Registry, list []*harness.Scenario, wanted seeds.Ranges, stderr io.Writer,
) (*coordinator, error) {
	if err := os.MkdirAll(o.dir, 0o777); err != nil {
		return nil, fmt.Errorf("--dir: %w", err)
	}
	q, leave, err := o.joinQueue(ctx, stderr)
	if err != nil {
		return nil, err
	}
	defer leave()
	c := &coordinator{queue: q, say: stderr, crew: map[string]*crewMember{}, began: time.Now()}
	c.goals = collect.Map(list, func(s *harness.Scenario) *goal { return newGoal(s, wanted) })
	if err := c.resumeCampaign(ctx); err != nil {
		return nil, err
	}
	l, err := openLedger(ctx, o.ledger, q.js)
	if err != nil {
		return nil, err
	}
	defer l.close()
	if c.cases, err = openCasebook(ctx, l, c.id, stderr); err != nil {
		return nil, err
	}
	c.cases.find = finderFor(registry, list)
	if o.notify != "" {
		n, err := newNotifier(l, o.notify, o.template)
		if err != nil {
			return nil, err
		}
		c.cases.tell = n.sendNotice
	}
	w := window{ledger: l}
	w.latest.Store(c.buildStatus())
	url, shut, err := w.servePage(o.page)
	if err != nil {
		return nil, err
	}
	defer shut()
	fmt.Fprintf(stderr, "status page: %s\nto add workers: seedbed worker --nats %s --name %s\n", url, &o.address, o.name)

	investigating, stopInvestigating := context.WithCancel(ctx)
	defer stopInvestigating()
	var investigator sync.WaitGroup
	drain := make(chan struct{})
	investigator.Go(func() { c.cases.investigateQueued(investigating, drain) })
	err = o.sweepSeeds(ctx, c, &w, stderr)
	close(drain)
	if err != nil {
		stopInvestigating()
	} else if o.spent > 0 {
		defer time.AfterFunc(investigationGrace, stopInvestigating).Stop()
	}
	investigator.Wait()
	c.publishStatus(context.WithoutCancel(ctx), c.buildStatus())
	return c, err
}

// investigationGrace is how long a campaign may exceed --for to make plans for its last findings. The next campaign
// makes those that are left.
const investigationGrace = time.Minute

// sweepSeeds runs seeds until all are done, the time is over, or ctx ends.
func (o *options) sweepSeeds(ctx context.Context, c *coordinator, w *window, stderr io.Writer) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if o.spent > 0 {
		timer := time.AfterFunc(o.spent-time.Since(c.began), cancel)
		defer timer.Stop()
	}
	var crew sync.WaitGroup
	var refused error
	if o.workers > 0 {
		crew.Go(func() {
			refused = keepWorkers(ctx, o.workers, &o.address, o.name, stderr)
			cancel()
		})
	}
	err := c.runUntilDone(ctx, w.latest.Store)
	cancel()
	crew.Wait()
	return cmp.Or(err, refused)
}

// joinQueue connects to the server, which it starts if there is none. leave undoes that.
func (o *options) joinQueue(ctx context.Context, stderr io.Writer) (q *queue, leave func(), err error) {
	var own *ownServer
	if o.url == "" {
		if own, err = startServer(o.dir, o.listen, o.certificate, &o.address, stderr); err != nil {
			return nil, nil, err
		}
		stderr = io.Discard // it says itself what is wrong with it
	}
	conn, leave, err := o.connectTo(own, stderr)
	if err != nil {
		return nil, nil, err
	}
	if q, err = openQueue(ctx, conn, o.name, stderr); err != nil {
		leave()
	}
	return q, leave, err
}

// connectTo connects to the server. own is nil unless this process runs it; leave, or an error, then stops it.
func (o *options) connectTo(own *ownServer, stderr io.Writer) (conn *nats.Conn, leave func(), err error) {
	conn, err = o.connect("seedbed campaign", stderr)
	leave = func() {
		conn.Close() // which takes nil
		if own != nil {
			own.stop()
		}
	}
	if err != nil {
		leave()
		return nil, nil, err
	}
	fmt.Fprint(stderr, o.plaintextWarning(conn))
	return conn, leave, nil
}

func (c *coordinator) lostSeeds() bool {
	return slices.ContainsFunc(c.goals, func(g *goal) bool { return len(g.lost) > 0 })
}

// collectResults are those of all scenarios of which seeds were run.
func (c *coordinator) collectResults() *results.Results {
	r := &results.Results{Build: harness.ThisBuild()}
	for _, g := range c.goals {
		if g.done.Tally.Seeds > 0 {
			r.Parts = append(r.Parts, g.done)
		}
		if len(g.lost) > 0 {
			fmt.Fprintf(c.say, "seeds %s of %s are missing from the results: they crashed every worker that ran them\n", g.lost, g.scenario.Name)
		}
	}
	return r
}

// printSummary has the command merge print the sum, and judge it.
func (o *options) printSummary(r *results.Results, stdout, stderr io.Writer) (code int, err error) {
	data, err := r.JSON()
	if err != nil {
		return 2, err
	}
	file := filepath.Join(o.dir, "results.json")
	if err := os.WriteFile(file, append(data, '\n'), 0o666); err != nil {
		return 2, err
	}
	me, err := os.Executable()
	if err != nil {
		return 2, err
	}
	c := exec.Command(me, "merge", file, "--findings", filepath.Join(o.dir, "findings"))
	c.Stdout, c.Stderr = stdout, stderr
	err = c.Run()
	if exit := new(exec.ExitError); errors.As(err, &exit) {
		return exit.ExitCode(), nil
	}
	return 0, err
}

var names = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)

func checkName(name string) error {
	if !names.MatchString(name) {
		return fmt.Errorf("--name: %q is not a valid campaign name; use letters, digits, - and _", name)
	}
	return nil
}
