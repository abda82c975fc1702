package report_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/scenarios"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

// browser is started by the first test that needs it, and shared by all; each has a tab of its own.
var browser struct {
	sync.Once
	ctx  context.Context
	stop func()
	err  error
}

func TestMain(m *testing.M) {
	code := m.Run()
	if browser.stop != nil {
		browser.stop()
	}
	os.Exit(code)
}

func startBrowser() (context.Context, func(), error) {
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome", "chrome"} {
		path, err := exec.LookPath(name)
		if err != nil {
			continue
		}
		options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path),
			// One process draws all tabs: each new one takes longer to start than many a test.
			chromedp.Flag("renderer-process-limit", "1"), chromedp.Flag("disable-site-isolation-trials", true),
			// Frames come as soon as they are asked for: tests await hundreds.
			chromedp.Flag("disable-frame-rate-limit", true), chromedp.Flag("disable-gpu-vsync", true))
		if os.Geteuid() == 0 { // whom the sandbox refuses
			options = append(options, chromedp.NoSandbox)
		}
		all, stopAll := chromedp.NewExecAllocator(context.Background(), options...)
		ctx, stop := chromedp.NewContext(all)
		return ctx, func() { stop(); stopAll() }, chromedp.Do(ctx, chromedp.Navigate("about:blank"))
	}
	return nil, nil, exec.ErrNotFound
}

// tab is a page in the browser.
type tab struct {
	testing.TB
	ctx context.Context

	mu       sync.Mutex
	troubles []string // what the console shows, and dialogs
}

// newTab needs a browser. Where there is none the test is skipped, unless CI=true or SEEDBED_BROWSER=must.
func newTab(t testing.TB, scheme string) *tab {
	browser.Do(func() { browser.ctx, browser.stop, browser.err = startBrowser() })
	if browser.err != nil {
		if os.Getenv("CI") == "true" || os.Getenv("SEEDBED_BROWSER") == "must" {
			t.Fatalf("no browser: %v", browser.err)
		}
		t.Skipf("SKIPPED: this needs chromium, and there is none: %v", browser.err)
	}
	ctx, cancel := chromedp.NewContext(browser.ctx)
	t.Cleanup(cancel)
	p := &tab{TB: t, ctx: ctx}
	p.do(chromedp.Navigate("about:blank")) // which starts the tab, so that the timeout does not end the browser
	ctx, end := context.WithTimeout(ctx, 2*time.Minute)
	t.Cleanup(end)
	p.ctx = ctx
	require.NoError(t, chromedp.Listen(ctx, func(e any) {
		switch e := e.(type) {
		case *runtime.EventConsoleAPICalled:
			p.trouble("console %s %s", e.Type, asJSON(e.Args))
		case *runtime.EventExceptionThrown:
			p.trouble("exception %s", asJSON(e.ExceptionDetails))
		case *log.EventEntryAdded:
			if !strings.Contains(e.Entry.Text, "getImageData") { // which is what these tests do
				p.trouble("log %s", asJSON(e.Entry))
			}
		case *page.EventJavascriptDialogOpening:
			p.trouble("dialog %s", e.Message)
		}
	}))
	call(p, log.Enable, cdp.Empty{})
	call(p, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: 1280, Height: 1100, DeviceScaleFactor: 1})
	call(p, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}})
	t.Cleanup(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		for _, s := range p.troubles {
			t.Error(s)
		}
	})
	return p
}

func asJSON(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

func (p *tab) trouble(format string, args ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.troubles = append(p.troubles, fmt.Sprintf(format, args...))
}

func (p *tab) do(steps ...chromedp.Action[chromedp.Void]) {
	p.Helper()
	require.NoError(p, chromedp.Do(p.ctx, steps...))
}

func call[P, R any](p *tab, c cdp.Command[P, R], params P) {
	p.Helper()
	_, err := chromedp.Call(p.ctx, c, params)
	require.NoError(p, err)
}

// eval is the value of an expression, which may be a promise.
func eval[T any](p *tab, js string) T {
	p.Helper()
	v, err := chromedp.Run(p.ctx, chromedp.Evaluate[T](js, chromedp.EvalAwaitPromise, chromedp.EvalAsValue))
	require.NoError(p, err, js)
	return v
}

// evalLarge is eval for values of many parts, which come much faster as a text.
func evalLarge[T any](p *tab, js string) (v T) {
	p.Helper()
	text := eval[string](p, "(async () => JSON.stringify(await ("+js+")))()")
	require.NoError(p, json.Unmarshal([]byte(text), &v))
	return v
}

// text is what an element says.
func (p *tab) text(selector string) string {
	p.Helper()
	return eval[string](p, fmt.Sprintf("document.querySelector(%q).textContent", selector))
}

// until waits for an expression to be true.
func (p *tab) until(js string) {
	p.Helper()
	for end := time.Now().Add(30 * time.Second); ; time.Sleep(20 * time.Millisecond) {
		if eval[bool](p, "!!("+js+")") {
			return
		}
		if time.Now().After(end) {
			p.Fatalf("it does not come to %s; the page says %s, and of the search %s for %s", js, p.text("#live"), p.text("#finder output"), eval[string](p, "document.getElementById('search').value"))
		}
	}
}

// navigate loads a new document. chromedp.Navigate alone returns too early if the old page updates its URL fragment
// meanwhile, which it does on a timer.
func (p *tab) navigate(url string) {
	p.Helper()
	eval[bool](p, "window.isOldDocument = true")
	p.do(chromedp.Navigate(url))
	isLoaded := chromedp.Evaluate[bool](`!window.isOldDocument && document.readyState === "complete"`)
	for ; p.ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		if loaded, err := chromedp.Run(p.ctx, isLoaded); err == nil && loaded { // it fails between two documents
			return
		}
	}
	p.Fatalf("%s did not load", url)
}

// drawn waits until all that was asked for is drawn.
func (p *tab) drawn() {
	p.Helper()
	eval[bool](p, "new Promise(done => requestAnimationFrame(() => requestAnimationFrame(() => done(true))))")
}

func (p *tab) key(keys string) {
	p.Helper()
	p.do(chromedp.KeyEvent(keys))
	p.drawn()
}

func (p *tab) click(selector string) {
	p.Helper()
	p.do(chromedp.Click(chromedp.CSS(selector)))
	p.drawn()
}

// tab shows one of the page's tabs.
func (p *tab) tab(name string) {
	p.Helper()
	eval[bool](p, fmt.Sprintf("[...document.querySelectorAll('#tabs button')].find(b => b.textContent === %q).click() || true", name))
	p.drawn()
}

// number is one of the numbers that the diagram tells of itself.
func (p *tab) number(name string) float64 {
	p.Helper()
	return eval[float64](p, fmt.Sprintf("Number(document.getElementById('diagram').dataset.%s)", name))
}

func (p *tab) selected() uint64 {
	p.Helper()
	return eval[uint64](p, "seedbed.view.selected + seedbed.run.first")
}

func (p *tab) choose(n uint64) {
	p.Helper()
	eval[bool](p, fmt.Sprintf("seedbed.view.select(%d - seedbed.run.first) || true", n))
	p.drawn()
}

// pixels counts those of a canvas that are of a colour of the style sheet, or near it.
func (p *tab) pixels(canvas, colour string) int {
	p.Helper()
	return eval[int](p, fmt.Sprintf(`(() => {
		const c = document.querySelector(%q), d = c.getContext("2d").getImageData(0, 0, c.width, c.height).data;
		const v = parseInt(getComputedStyle(document.documentElement).getPropertyValue("--" + %q).trim().slice(1), 16);
		let n = 0;
		for (let i = 0; i < d.length; i += 4) if (Math.abs(d[i] - (v >> 16)) + Math.abs(d[i+1] - (v >> 8 & 255)) + Math.abs(d[i+2] - (v & 255)) < 24) n++;
		return n;
	})()`, canvas, colour))
}

// open writes a page and opens it as a file.
func (p *tab) open(data []byte, about report.About) {
	p.Helper()
	file := filepath.Join(p.TempDir(), "run.html")
	require.NoError(p, trace.WriteFile(file, func(w io.Writer) error { return report.Write(w, data, about) }))
	p.navigate("file://" + file)
	p.until(`document.documentElement.dataset.state === "ready"`)
	p.drawn()
}

func opened(t testing.TB, data []byte) *trace.Reader {
	r, err := trace.Open(bytes.NewReader(data), int64(len(data)))
	require.NoError(t, err)
	return r
}

func scenario(t testing.TB, name string) *harness.Scenario {
	s, err := scenarios.Catalogue().Find(name)
	require.NoError(t, err)
	return s
}

func record(t testing.TB, s *harness.Scenario, p nemesis.Plan, o harness.Options) []byte {
	var b bytes.Buffer
	_, err := s.Record(p, o, &b)
	require.NoError(t, err)
	return b.Bytes()
}

// failing is a run of a key-value store on Raft, which must not have a third leader, and has.
func failing(t testing.TB) []byte {
	return once("failing", func() []byte { return failingAt(t, 3, 1) })
}

// failingLate fails in the second frame of its trace.
func failingLate(t testing.TB) []byte {
	return once("failing late", func() []byte { return failingAt(t, 6, 9000) })
}

var traces = map[string][]byte{} // by name: tests run one after the other

// once records a run for all tests that look at it.
func once(name string, record func() []byte) []byte {
	if traces[name] == nil {
		traces[name] = record()
	}
	return traces[name]
}

// failingAt is a run whose leader of that number is one too many, and comes not before a step.
func failingAt(t testing.TB, most int, least uint64) []byte {
	s := *scenario(t, "raft/kv")
	build := s.Build
	s.Build = func(r *harness.Run) {
		build(r)
		few, leaders := r.Checks.Always(fmt.Sprintf("there are fewer than %d leaders", most)), 0
		r.World.Watch(func(step *sim.Step) {
			if f, ok := step.Payload.(replicated.BecameLeader); ok {
				leaders++
				few.Check(leaders < most, func() string {
					return fmt.Sprintf("%s leads in term %d, and %d have before", r.Name(step.Node), f.Term, most-1)
				})
			}
		})
	}
	for seed := uint64(1); seed <= 300; seed++ {
		data := record(t, &s, s.Plan(seed), harness.Options{})
		r := opened(t, data)
		if h := r.Header(); h.Step < least || h.Property == "" {
			continue
		}
		for step, err := range r.Window(r.Header().Step, r.Header().Step) {
			require.NoError(t, err)
			if step.Kind == sim.KindFact { // and no fault that was waiting for it
				return data
			}
		}
	}
	t.Fatal("no seed has so many leaders so late")
	return nil
}

func all(t testing.TB, r *trace.Reader) (list []trace.Step) {
	for s, err := range r.All() {
		require.NoError(t, err)
		list = append(list, s)
	}
	return list
}

func reversed(steps []trace.Step) []trace.Step {
	steps = slices.Clone(steps)
	slices.Reverse(steps)
	return steps
}
