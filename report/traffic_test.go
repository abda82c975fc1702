package report_test

import (
	"bytes"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/inspect/wire"
	"github.com/seedbed-sim/seedbed/internal/inspect/wire/wiretest"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/trace"
)

const markupPath = "/<img/src=x/onerror=alert(1)></script>"

// stalled is a run in which a large request is answered, and a second one is lost in a partition after keep-alive probes.
func stalled(t *testing.T) []byte {
	const size = 40_000
	put := fmt.Sprintf("PUT %s HTTP/1.1\r\nContent-Length: %d\r\n\r\n%s", markupPath, size, strings.Repeat("v", size))
	c := wiretest.Script(80, put, "HTTP/1.1 204 No Content\r\n\r\n", "GET /keys/a HTTP/1.1\r\n\r\n", "never sent")
	c.Turns[2].After = 20 * time.Second
	return wiretest.Run{
		Conversations: []wiretest.Conversation{c}, Prepare: wiretest.CutAt(18 * time.Second),
		Outcome: trace.Outcome{Property: "eventually all are served", Detail: "n1 serves nobody", Verdict: "violated"},
	}.Record(t)
}

func TestStorySpeaksOfRequests(t *testing.T) {
	story, err := report.Story(opened(t, stalled(t)))
	require.NoError(t, err)
	require.Contains(t, fmt.Sprint(story), "its last message received, at 0.030s: PUT "+markupPath+" from c1")
	require.NotContains(t, fmt.Sprint(story), "tcp 80")
}

// labels returns the texts that the diagram draws.
func (p *tab) labels() string {
	p.Helper()
	return eval[string](p, `(() => {
		const {c} = seedbed.diagram, texts = [];
		c.fillText = text => texts.push(text);
		seedbed.diagram.draw();
		delete c.fillText;
		return texts.join("\n");
	})()`)
}

func TestDiagramShowsMessages(t *testing.T) {
	testtier.Long(t)
	data := stalled(t)
	traffic, err := wire.Read(opened(t, data))
	require.NoError(t, err)
	put, response, lost := traffic.Messages[1], traffic.Messages[2], traffic.Messages[3]
	for _, width := range []int64{390, 1400} {
		p := newTab(t, "light")
		call(p, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: width, Height: 900, DeviceScaleFactor: 1})
		p.open(data, report.About{})
		p.choose(1)
		p.key("0")
		require.Equal(t, float64(len(traffic.Messages)), p.number("flights"))
		p.until(`!seedbed.diagram.lacks`)
		require.Contains(t, p.labels(), "GET /keys/a (never arrived)")
		require.NotContains(t, p.labels(), "tcp 80")
		arrow := fmt.Sprintf("seedbed.diagram.flights.find(f => f.i === %d - seedbed.run.first)", lost.Step)
		require.InDelta(t, eval[float64](p, fmt.Sprintf("seedbed.diagram.xOf(%d)", lost.SentAt)), eval[float64](p, arrow+".x1"), 0.01)

		p.click("button.segments")
		require.Equal(t, float64(len(traffic.Packets)), p.number("flights"))
		require.Contains(t, p.labels(), "tcp 80")
		p.key("p")

		p.choose(put.Step)
		require.Equal(t, float64(len(traffic.Messages)+len(put.Packets)), p.number("flights"), "the selected message shows its packets")
		require.Equal(t, "PUT "+markupPath, p.text("#step .message h3"))
		require.Zero(t, eval[int](p, `document.querySelectorAll("img").length`))
		require.Equal(t, 1+len(put.Packets), eval[int](p, `document.querySelectorAll("#step .message .link").length`))
		require.True(t, eval[bool](p, "document.documentElement.scrollWidth <= innerWidth"))
		p.click("#step .message .link")
		require.Equal(t, response.Step, p.selected())

		eval[bool](p, `seedbed.search.look("No Content") || true`)
		p.until(fmt.Sprintf("seedbed.view.hits.join() === String(%d - seedbed.run.first)", response.Step))
	}
}

func TestServedPageShowsMessages(t *testing.T) {
	testtier.Long(t)
	p, data := newTab(t, "dark"), stalled(t)
	server := httptest.NewUnstartedServer(nil)
	handler, err := report.Handler(bytes.NewReader(data), int64(len(data)), report.About{}, server.Listener.Addr().String())
	require.NoError(t, err)
	server.Config.Handler = handler
	server.Start()
	defer server.Close()
	p.navigate(server.URL)
	p.until(`document.documentElement.dataset.state === "ready"`)
	require.Equal(t, "204 No Content", eval[string](p, "seedbed.run.traffic.messages[2].text"))
}
