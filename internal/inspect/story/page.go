package story

import (
	"bytes"

	"github.com/seedbed-sim/seedbed/report"
	"github.com/seedbed-sim/seedbed/trace"
)

// Page returns the HTML report of a trace file, with the commands, links and chance of extra. It opens with s. If s is nil, it opens
// with what the trace alone tells, of real programs or of models.
func Page(file []byte, s *Story, extra report.About) ([]byte, error) {
	t, err := trace.Open(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return nil, err
	}
	about, err := report.Describe(t)
	if err != nil {
		return nil, err
	}
	if s == nil && Applies(t) {
		if s, err = Tell(Input{Trace: t}); err != nil {
			return nil, err
		}
	}
	if s != nil {
		about.Story = s.Sentences()
	}
	about.Commands, about.Links, about.Chance = extra.Commands, extra.Links, extra.Chance
	var page bytes.Buffer
	err = report.Write(&page, file, about)
	return page.Bytes(), err
}
