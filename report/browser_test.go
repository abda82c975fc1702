package report_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/sim"
	"github.com/seedbed-sim/seedbed/trace"
)

func TestFailureInBrowser(t *testing.T) {
	testtier.Long(t)
	p := newTab(t, "light")
	data := failing(t)
	r := opened(t, data)
	h, steps := r.Header(), all(t, r)
	causal, err := r.Causal()
	require.NoError(t, err)
	story, err := report.Story(r)
	require.NoError(t, err)
	p.open(data, report.About{
		Title:    "a failure",
		Commands: []report.Command{{For: "repeat", Line: "seedbed run raft/kv --seed " + fmt.Sprint(h.Seed)}},
		Story:    story,
	})

	t.Run("the diagram begins with what proves it", func(t *testing.T) {
		near := slices.IndexFunc(story, func(s report.Sentence) bool { return s.Step != 0 && s.Step+400 >= h.Step })
		require.True(t, p.sees(story[near].Step) && p.sees(h.Step))
		require.Less(t, p.number("items"), 500.0)
	})
	t.Run("verdict", func(t *testing.T) {
		require.Contains(t, p.text("#verdict"), h.Property)
		require.Contains(t, p.text("#pane0"), h.Property)
		require.Contains(t, p.text("#pane0 .detail"), strings.SplitN(h.Detail, "\n", 2)[0])
		require.Contains(t, p.text("#pane0 code"), "--seed")
		p.click("#pane0 .commands button")
		p.until(`document.querySelector("#pane0 .commands [role=status]").textContent === "copied"`)
	})
	t.Run("the plan's faults lead to their bands", func(t *testing.T) {
		var plan nemesis.Plan
		require.NoError(t, json.Unmarshal(h.Plan, &plan))
		require.Equal(t, len(plan.Faults), eval[int](p, "document.querySelectorAll('#pane0 .faults li').length"))
		p.tab("Faults")
		require.Equal(t, "1", eval[string](p, "document.querySelector('.row.fault:not([hidden]) .at').textContent"), "the number that diff takes")
		p.tab("Verdict")
		p.click("#pane0 .faults li:nth-child(2) button")
		require.Equal(t, 1, eval[int](p, "seedbed.view.fault"))
		require.Less(t, p.number("from"), float64(plan.Faults[1].At))
		require.Greater(t, p.number("to"), float64(plan.Faults[1].At))
		p.key("0")
	})
	t.Run("violation is chosen first", func(t *testing.T) {
		require.Equal(t, h.Step, p.selected())
		p.until(fmt.Sprintf("document.querySelector('#live').textContent.startsWith('Step %d ')", h.Step))
		require.Contains(t, p.text("#live"), "The violation was detected here.")
		require.Contains(t, p.text("#step .text"), steps[h.Step-1].Text)
	})
	t.Run("what fades can be read", func(t *testing.T) {
		type text struct {
			Alpha  float64
			Colour string
		}
		said := eval[[]text](p, `(() => {
			const {c} = seedbed.diagram, said = [];
			c.fillText = function (...all) { said.push({Alpha: this.globalAlpha, Colour: this.fillStyle}); CanvasRenderingContext2D.prototype.fillText.apply(this, all); };
			seedbed.diagram.draw();
			delete c.fillText;
			return said;
		})()`)
		require.Greater(t, len(said), 20)
		paper := parseColour(t, eval[string](p, `getComputedStyle(document.documentElement).getPropertyValue("--paper").trim()`))
		for _, s := range said {
			require.Equal(t, 1.0, s.Alpha)
			require.True(t, s.Colour == "#ffffff" || contrast(parseColour(t, s.Colour), paper) >= 4.5, s.Colour)
		}
	})
	t.Run("drawn", func(t *testing.T) {
		require.Equal(t, "arrows", eval[string](p, "document.getElementById('diagram').dataset.mode"))
		require.Greater(t, p.number("flights"), 10.0)
		p.key("s")
		for _, colour := range []string{"blue", "green", "vermillion", "accent"} { // messages, facts, the violation, what is chosen
			require.Greater(t, p.pixels("#diagram", colour), 20, colour)
		}
		p.key("0")
		require.Greater(t, p.pixels("#overview", "vermillion"), 20)
		require.Contains(t, eval[string](p, "document.getElementById('diagram').getAttribute('aria-label')"), "Space-time diagram")
	})
	t.Run("arrows begin where messages leave", func(t *testing.T) {
		late := steps[slices.IndexFunc(steps, func(s trace.Step) bool {
			return s.Kind == sim.KindDeliver && s.Cause > 0 && s.Sent > steps[s.Cause-1].At
		})]
		sync := steps[late.N-1-uint64(slices.IndexFunc(reversed(steps[:late.N]), func(s trace.Step) bool { return s.Node == late.Peer && s.Kind != sim.KindDrop && s.At <= late.Sent }))]
		from := func() float64 {
			p.choose(late.N)
			p.key("s")
			return eval[float64](p, fmt.Sprintf("seedbed.diagram.flights.find(f => f.i === %d - seedbed.run.first).x1", late.N))
		}
		x := from()
		require.InDelta(t, eval[float64](p, fmt.Sprintf("seedbed.diagram.xOf(%d)", late.Sent)), x, 0.01)
		require.Contains(t, p.text("#step dl"), "in flight")
		p.key("a") // by steps, it is a step of the sender that left with it
		x = from()
		require.InDelta(t, eval[float64](p, fmt.Sprintf("seedbed.diagram.x(%d - seedbed.run.first)", sync.N)), x, 0.01)
		p.key("a")
		p.choose(h.Step)
		p.key("0")
	})
	t.Run("zoom and pan", func(t *testing.T) {
		whole := p.number("items")
		require.Equal(t, float64(len(steps)), whole)
		wheel := func(deltaY float64) {
			call(p, input.DispatchMouseEvent, input.DispatchMouseEventParams{Type: input.DispatchMouseEventTypeMouseWheel, X: 700, Y: 300, DeltaX: 1e-9, DeltaY: deltaY})
			p.drawn()
		}
		wheel(-600)
		zoomed := p.number("items")
		require.Less(t, zoomed, whole)
		p.key("-")
		require.Greater(t, p.number("items"), zoomed)
		p.click(`#toolbar [aria-label^="whole run"], #toolbar [title^="the whole run"]`)
		require.Equal(t, whole, p.number("items"))
		for p.number("items") > 30 {
			p.key("+")
		}
		require.Greater(t, p.number("items"), 0.0)
		p.until("Number(document.getElementById('diagram').dataset.labels) > 0") // texts beside the marks

		from := p.number("from")
		p.do(chromedp.KeyEvent(kb.ArrowLeft))
		p.drawn()
		left := p.number("from")
		require.Less(t, left, from)
		p.do(chromedp.DragAndDropXY(700, 300, 600, 300))
		p.drawn()
		require.Greater(t, p.number("from"), left)

		p.key("a") // by steps
		require.Equal(t, "steps", eval[string](p, "seedbed.view.axis"))
		p.key("0")
		require.Equal(t, whole, p.number("items"))
		p.key("a")
		p.key("0")
	})
	t.Run("what is chosen is shown with what led to it", func(t *testing.T) {
		p.key("0")
		from, to := p.number("from"), p.number("to")
		p.key("v") // it is in sight already
		require.Equal(t, []float64{from, to}, []float64{p.number("from"), p.number("to")})
		p.key("s")
		at := float64(steps[h.Step-1].At)
		share := (at - p.number("from")) / (p.number("to") - p.number("from"))
		require.Equal(t, uint64(len(steps)), h.Step, "nothing comes after")
		require.Greater(t, share, 0.6)
		require.Less(t, share, 0.9, "there is room for what it says")
		first := steps[slices.IndexFunc(steps, func(s trace.Step) bool { return s.Node == 1 && s.Kind == sim.KindFact && s.N > 200 })]
		p.choose(first.N)
		p.key("s")
		p.until("Number(document.getElementById('diagram').dataset.labels) > 0")
		require.Less(t, eval[float64](p, "seedbed.diagram.lane"), 60.0)
		require.Positive(t, eval[int](p, "seedbed.diagram.taken.filter(t => t.y < seedbed.diagram.top + seedbed.diagram.lane / 2).length"), "the first lane has texts")
		require.Zero(t, eval[int](p, "seedbed.diagram.taken.filter(t => t.y - 0.45 * seedbed.diagram.p.size < seedbed.diagram.track + 12 * seedbed.diagram.p.size / 16).length"), "no text is cut")
		p.choose(h.Step)
		p.key("0")
	})
	t.Run("a click chooses", func(t *testing.T) {
		p.key("0")
		type spot struct {
			X, Y float64
			N    uint64
		}
		// A mark that stands alone.
		s := eval[spot](p, `(() => {
			const {spots} = seedbed.diagram, {run} = seedbed, box = document.getElementById("diagram").getBoundingClientRect();
			for (let k = 0; k < spots.n; k++) {
				let alone = spots.y[k] > seedbed.diagram.top;
				for (let j = 0; j < spots.n; j++) if (j !== k && Math.hypot(spots.x[j] - spots.x[k], spots.y[j] - spots.y[k]) < 5) alone = false;
				if (alone) return {X: box.left + spots.x[k], Y: box.top + spots.y[k], N: spots.i[k] + run.first};
			}
		})()`)
		call(p, input.DispatchMouseEvent, input.DispatchMouseEventParams{Type: input.DispatchMouseEventTypeMouseMoved, X: s.X, Y: s.Y})
		p.do(chromedp.MouseClickXY(s.X, s.Y))
		p.drawn()
		require.Equal(t, s.N, p.selected())
		p.until("!document.querySelector('.tip').hidden")
		p.key("v")
		require.Equal(t, h.Step, p.selected())
	})
	t.Run("steps", func(t *testing.T) {
		p.key(",")
		require.Equal(t, h.Step-1, p.selected())
		p.key(".")
		require.Equal(t, h.Step, p.selected())
		last := slices.IndexFunc(steps, func(s trace.Step) bool { return s.N == h.Step })
		node := steps[last].Node
		for last--; steps[last].Node != node; last-- {
		}
		p.key("<")
		require.Equal(t, steps[last].N, p.selected())
		p.key(">")
		require.Equal(t, h.Step, p.selected())
		p.key("c")
		require.Equal(t, steps[h.Step-1].Cause, p.selected())
		p.key("e")
		require.Equal(t, steps[h.Step-1].Cause, steps[p.selected()-1].Cause)
		p.key("v")
	})
	t.Run("causal past", func(t *testing.T) {
		pasts := evalLarge[[][]uint64](p, `(({run, view}) => Array.from({length: Math.ceil(run.length / 7)}, (_, k) => [...new view.cone.constructor(run, 7 * k).list()].map(i => i + run.first)))(seedbed)`)
		for k, past := range pasts {
			n := uint64(7*k + 1)
			require.Equal(t, append([]uint64{}, slices.Sorted(causal.Past(n))...), past, "step %d", n)
		}
		p.choose(h.Step)
		past := slices.Collect(causal.Past(h.Step))
		p.tab("Causal past")
		require.Equal(t, fmt.Sprint(len(past)), eval[string](p, "document.querySelector('.pane:not([hidden]) [role=option]').getAttribute('aria-setsize')"))
		last := past[len(past)-1]
		p.until(fmt.Sprintf("document.querySelector('.pane:not([hidden]) [role=option] .what').textContent.includes(%q)", steps[last-1].Text))
		eval[bool](p, "document.querySelector('.pane:not([hidden]) [role=option]').click() || true")
		require.Equal(t, last, p.selected())

		// What is not in the past fades.
		p.key("v")
		p.key("0")
		p.key("s")
		faded := p.pixels("#diagram", "blue")
		p.key("f")
		require.Greater(t, p.pixels("#diagram", "blue"), faded)
		p.key("f")
		require.Equal(t, faded, p.pixels("#diagram", "blue"))
	})
	t.Run("state", func(t *testing.T) {
		p.tab("State")
		for _, n := range []uint64{h.Step, h.Step / 2} {
			p.choose(n)
			p.until(fmt.Sprintf("document.querySelector('.states').dataset.step === '%d'", n))
			state := map[string]string{} // the plain fields of the servers, by name and path
			for _, s := range steps[:n] {
				for _, c := range s.Changes {
					if strings.HasPrefix(h.Name(s.Node), "n") && !strings.ContainsAny(c.Path+c.New, ".[{") {
						state[h.Name(s.Node)+" "+c.Path] = c.New
					}
				}
			}
			require.Greater(t, len(state), 5)
			shown := eval[map[string]string](p, `Object.fromEntries([...document.querySelectorAll(".states > details")].flatMap(d => {
				d.open = true; // which fills it, if it was not
				d.dispatchEvent(new Event("toggle"));
				return [...d.querySelectorAll("tr")].map(r => [d.querySelector("summary b").textContent + " " + r.cells[0].textContent, r.cells[1].querySelector(".now").textContent]);
			}))`)
			for path, value := range state {
				if value != "" {
					require.Equal(t, value, shown[path], "%s after step %d", path, n)
				}
			}
		}
		changing := slices.IndexFunc(steps[10:], func(s trace.Step) bool { return len(s.Changes) > 0 }) + 10
		p.choose(steps[changing].N)
		p.until(fmt.Sprintf("document.querySelector('.states').dataset.step === '%d'", steps[changing].N))
		require.Equal(t, "news", eval[string](p, "document.querySelector('.states tr').className"), "what has changed comes first")
	})
	t.Run("search", func(t *testing.T) {
		p.key("/")
		p.until("document.activeElement.id === 'search'")
		eval[bool](p, "(document.getElementById('search').value = '', true)") // a person's key would not have got there
		p.do(chromedp.SendKeys(chromedp.CSS("#search"), "becameleader"))
		var hits []uint64
		for _, s := range steps {
			if strings.Contains(s.Text, "BecameLeader") {
				hits = append(hits, s.N)
			}
		}
		require.NotEmpty(t, hits)
		p.choose(1)
		p.do(chromedp.SendKeys(chromedp.CSS("#search"), kb.Enter))
		p.until(fmt.Sprintf("document.querySelector('#finder output').textContent === '1 of %d'", len(hits)))
		require.Equal(t, hits[0], p.selected())
		p.click(`#finder [aria-label="previous hit"]`)
		require.Equal(t, hits[len(hits)-1], p.selected())
		eval[bool](p, "(document.getElementById('search').value = '', true)")
		p.until(fmt.Sprintf("document.querySelector('.listed [role=option]').getAttribute('aria-setsize') === '%d'", len(hits)))
		p.until(`document.querySelector(".listed mark").textContent === "BecameLeader"`)
		p.do(chromedp.SendKeys(chromedp.CSS("#search"), "#3"+kb.Enter))
		p.until("seedbed.view.selected + seedbed.run.first === 3")
		p.do(chromedp.SendKeys(chromedp.CSS("#search"), kb.Escape))
		p.until("document.activeElement.id === 'diagram'")
	})
	t.Run("facts are listed by what they state", func(t *testing.T) {
		stated := map[string]int{}
		for _, s := range steps {
			if s.Kind == sim.KindFact {
				name, _, _ := strings.Cut(s.Text, "{")
				stated[name]++
			}
		}
		p.tab("Steps")
		require.Equal(t, stated, eval[map[string]int](p, `Object.fromEntries([...document.querySelectorAll(".kinds .part")].map(b => [b.firstChild.textContent, Number(b.lastChild.textContent.replace(/\D/g, ""))]))`))
		p.click(".kinds .part")
		name := p.text(".kinds .part .kind")
		require.Equal(t, fmt.Sprint(stated[name]), eval[string](p, "document.querySelector('.listed [role=option]').getAttribute('aria-setsize')"))
		p.until(fmt.Sprintf(`[...document.querySelectorAll(".listed [role=option]:not([hidden]) .what")].every(e => e.textContent.startsWith(%q))`, name))
		p.click(".kinds .part")
	})
	t.Run("where a value comes from", func(t *testing.T) {
		put := steps[slices.IndexFunc(steps, func(s trace.Step) bool {
			return s.Kind == sim.KindInvoke && strings.Contains(s.Text, "put(")
		})]
		value := regexp.MustCompile(`"(v\d+)`).FindStringSubmatch(put.Text)[1]
		counts := map[sim.Kind]int{}
		for _, s := range steps {
			if matches(`\b`+value+`\b`, s.Text) {
				counts[s.Kind]++
			}
		}
		p.choose(put.N)
		p.until(fmt.Sprintf(`document.querySelector('#step .text [data-value="%s"]')`, value))
		p.click(fmt.Sprintf(`#step .text [data-value="%s"]`, value))
		p.until(`document.querySelector(".origin").textContent.includes("carried it")`)
		told := p.text(".origin")
		require.Contains(t, told, fmt.Sprintf("%s comes from %s, %s invoke %s.", value, h.Name(put.Node), put.At, put.Text))
		require.Regexp(t, fmt.Sprintf(`\b%d messages? carried it`, counts[sim.KindDeliver]+counts[sim.KindDrop]), told)
		require.Regexp(t, fmt.Sprintf(`in .*\b%d requests?\b`, counts[sim.KindInvoke]), told)
		p.key("/")
		p.do(chromedp.SendKeys(chromedp.CSS("#search"), kb.Escape))
		p.until("seedbed.view.query.text === ''")
	})
	t.Run("faults", func(t *testing.T) {
		p.tab("Faults")
		before := p.pixels("#diagram", "accent")
		eval[bool](p, "document.querySelector('.pane:not([hidden]) [role=option]').click() || true")
		p.drawn()
		require.Zero(t, eval[int](p, "seedbed.view.fault"))
		require.NotEqual(t, before, p.pixels("#diagram", "accent"))
	})
	t.Run("story", func(t *testing.T) {
		p.tab("Verdict")
		require.Equal(t, len(story), eval[int](p, "document.querySelectorAll('.story li').length"))
		end := story[len(story)-1]
		require.Contains(t, p.text(".story li:last-child"), end.Text)
		p.click(".story button")
		require.Equal(t, story[slices.IndexFunc(story, func(s report.Sentence) bool { return s.Step != 0 })].Step, p.selected())
	})
	t.Run("list of steps", func(t *testing.T) {
		p.tab("Steps")
		p.choose(1)
		eval[bool](p, "document.querySelector('.pane:not([hidden]) .list').focus() || true")
		p.do(chromedp.KeyEvent(kb.ArrowDown))
		require.Equal(t, uint64(2), p.selected())
		require.Equal(t, "true", eval[string](p, "document.querySelector('.pane:not([hidden]) [role=option][aria-posinset=\"2\"]').getAttribute('aria-selected')"))
		require.Less(t, eval[int](p, "document.querySelectorAll('.pane:not([hidden]) [role=option]').length"), 60, "only what is in sight is in the document")
	})
	t.Run("the address leads to what is looked at", func(t *testing.T) {
		p.choose(5)
		p.until("location.hash.includes('step=5&tab=Steps')")
		p.tab("State")
		p.until("location.hash.includes('tab=State')")
		eval[bool](p, "seedbed.view.filter('fact Committed', 2) || true")
		p.choose(7)
		p.until("location.hash.includes('step=7&tab=State&kind=fact+Committed&node=2')")
		there := eval[string](p, "location.href")
		eval[bool](p, "history.back() || true")
		p.until("seedbed.view.selected + seedbed.run.first === 5 && seedbed.view.kind === ''")
		require.Equal(t, "State", p.text("#tabs [aria-selected=true]"))
		eval[bool](p, "history.back() || true")
		p.until("document.querySelector('#tabs [aria-selected=true]').textContent === 'Steps'")

		look := []float64{p.number("from"), p.number("to")}
		p.navigate("about:blank")
		p.navigate(there)
		p.until(`document.documentElement.dataset.state === "ready"`)
		p.drawn()
		require.Equal(t, uint64(7), p.selected())
		require.Equal(t, "State", p.text("#tabs [aria-selected=true]"))
		require.Equal(t, "fact Committed 2", eval[string](p, "seedbed.view.kind + ' ' + seedbed.view.node"))
		require.InDelta(t, look[0], p.number("from"), 0.01*(look[1]-look[0]))
		require.InDelta(t, look[1], p.number("to"), 0.01*(look[1]-look[0]))
		for wrong, told := range map[string]string{
			"step=0": "#step=0 is out of range: this page has steps 1 to ", "step=x": "#step=x is out of range: ", "tab=<b>": "#tab=<b> is not a tab.", "kind=nap": "#kind=nap is not a kind of step.",
			"node=99": "#node=99 is not a node number.", "view=9s..1s": "#view=9s..1s is not a valid range: ",
		} {
			eval[bool](p, fmt.Sprintf("(location.hash = %q, true)", wrong))
			p.until(fmt.Sprintf("document.getElementById('note').textContent.startsWith(%q)", told))
		}
	})
	t.Run("dark", func(t *testing.T) {
		eval[bool](p, "document.activeElement.blur() || true")
		background := "getComputedStyle(document.body).backgroundColor"
		light := eval[string](p, background)
		paper := p.pixels("#diagram", "paper")
		p.key("t")
		require.Equal(t, "dark", eval[string](p, "document.documentElement.dataset.theme"))
		require.NotEqual(t, light, eval[string](p, background))
		require.InDelta(t, paper, p.pixels("#diagram", "paper"), 0.1*float64(paper), "the canvas is as dark as the page")
		p.key("t")
		require.Equal(t, light, eval[string](p, background))
		eval[bool](p, "(localStorage.clear(), true)") // where the choice is kept, for other tests, too
	})
	t.Run("help", func(t *testing.T) {
		p.key("?")
		require.True(t, eval[bool](p, "document.getElementById('help').open"))
		p.do(chromedp.KeyEvent(kb.Escape))
		p.until("!document.getElementById('help').open")
	})
}

// million is a recorded run of a million steps.
var million = sync.OnceValue(func() (data []byte) {
	var b bytes.Buffer
	s, p, o := millionSteps()
	if _, err := s.Record(p, o, &b); err != nil {
		panic(err)
	}
	return b.Bytes()
})

// legend has a picture of all that the diagram draws, in its colours.
func (p *tab) legend() {
	p.Helper()
	p.click(".legends summary")
	colours := map[string]string{
		"message": "blue", "lost": "vermillion", "again": "purple", "fact": "green", "fault": "orange", "crash": "vermillion", "down": "quiet", "paused": "orange",
		"planned fault, and its nodes": "orange", "violation and its witnesses": "vermillion", "edge of the selected step's causal past": "accent",
	}
	for name, colour := range colours {
		eval[bool](p, fmt.Sprintf(`document.querySelectorAll("#inquired").forEach(e => e.removeAttribute("id")) ||
			([...document.querySelectorAll(".legend span")].find(e => e.textContent === %q).querySelector("canvas").id = "inquired", true)`, name))
		require.Positive(p, p.near("#inquired", colour), name)
	}
	p.click(".legends summary")
}

// near counts the pixels of a canvas whose colour, whatever its alpha is, is about one of the style sheet.
func (p *tab) near(canvas, colour string) int {
	p.Helper()
	return eval[int](p, fmt.Sprintf(`(() => {
		const c = document.querySelector(%q), d = c.getContext("2d").getImageData(0, 0, c.width, c.height).data;
		const v = parseInt(getComputedStyle(document.documentElement).getPropertyValue("--" + %q).trim().slice(1), 16);
		let n = 0;
		for (let i = 0; i < d.length; i += 4) if (d[i+3] > 30 && Math.abs(d[i] - (v >> 16)) + Math.abs(d[i+1] - (v >> 8 & 255)) + Math.abs(d[i+2] - (v & 255)) < 24) n++;
		return n;
	})()`, canvas, colour))
}

// The page is as dark as the system. On paper there are the diagram as it stands, in light colours, and all of the verdict and
// the story, whichever tab shows.
func TestDarkAndPrint(t *testing.T) {
	testtier.Long(t)
	p := newTab(t, "dark")
	data := failing(t)
	h := opened(t, data).Header()
	about, err := report.Describe(opened(t, data))
	require.NoError(t, err)
	long := "seedbed run " + strings.Repeat("x", 400)
	about.Commands = []report.Command{{For: "repeat", Line: long}}
	p.open(data, about)
	require.Equal(t, "dark", eval[string](p, "document.documentElement.dataset.theme"))
	p.legend()
	p.tab("Steps")
	eval[bool](p, "seedbed.view.around(seedbed.view.selected) || true")
	p.drawn()
	from, to := p.number("from"), p.number("to")
	require.Greater(t, p.pixels("#diagram", "paper"), 100_000, "dark")

	call(p, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: 700, Height: 1000, DeviceScaleFactor: 1})
	p.drawn()
	eval[bool](p, "dispatchEvent(new Event('beforeprint'))")
	require.Greater(t, p.pixels("#diagram", "paper"), 100_000, "light, at once")
	call(p, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Media: "print"})
	p.drawn()
	require.Equal(t, "light", eval[string](p, "document.documentElement.dataset.theme"))
	require.Equal(t, []float64{from, to}, []float64{p.number("from"), p.number("to")})
	seen := eval[string](p, "document.body.innerText")
	for _, text := range []string{h.Scenario, h.Property, long, "The plan's"} {
		require.Contains(t, seen, text)
	}
	for _, s := range about.Story {
		require.Contains(t, seen, s.Text)
	}
	require.Equal(t, []string{}, eval[[]string](p, `[...document.querySelectorAll("body *")].filter(e => e.checkVisibility() && !e.closest(".hidden"))
		.filter(e => e.getBoundingClientRect().right > innerWidth || getComputedStyle(e).overflow !== "visible" && (e.scrollHeight > e.clientHeight + 1 || e.scrollWidth > e.clientWidth + 1))
		.map(e => e.tagName + " " + e.id + " " + e.className)`), "what is cut off")
	require.Equal(t, 0, eval[int](p, "[...document.querySelectorAll('.toolbar, .finder, .step, .list, #splitter, .commands button')].filter(e => e.checkVisibility()).length"), "what is of no use on paper")

	eval[bool](p, "dispatchEvent(new Event('afterprint'))")
	call(p, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: "dark"}}})
	require.Equal(t, "dark", eval[string](p, "document.documentElement.dataset.theme"))
}
