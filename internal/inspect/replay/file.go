package replay

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/nemesis"
	"github.com/seedbed-sim/seedbed/trace"
)

const expectedForms = "a plan, a finding or a trace"

// readFile opens the file only once, since it may be a pipe.
func (r *Run) readFile() (err error) {
	if r.file, err = os.Open(r.File); err != nil {
		return err
	}
	info, err := r.file.Stat()
	if err != nil {
		return err
	}
	if info.IsDir() {
		return fmt.Errorf("%s is a directory; name %s in it", r.File, expectedForms)
	}
	if info.Mode().IsRegular() && info.Size() > 0 { // a trace may be far larger than the limit for plans
		if err := r.readTrace(r.file, info.Size()); !errors.Is(err, trace.ErrNotTrace) {
			return err
		}
	}
	data, err := nemesis.ReadAll(r.File, r.file) // decodes UTF-16, and drops a byte order mark
	if err != nil {
		return err
	}
	if len(bytes.TrimSpace(data)) == 0 {
		return fmt.Errorf("%s is empty; name %s", r.File, expectedForms)
	}
	if err := r.readTrace(bytes.NewReader(data), int64(len(data))); !errors.Is(err, trace.ErrNotTrace) {
		return err
	}
	return r.readJSON(data)
}

func (r *Run) readTrace(data io.ReaderAt, size int64) (err error) {
	if r.Recorded, err = openTrace(data, size); err != nil {
		return r.locateError(err)
	}
	header := r.Recorded.Header()
	if err := json.Unmarshal(header.Plan, &r.Plan); err != nil {
		r.planErr = fmt.Errorf("%s: cannot read the plan in the trace: %w", r.File, err)
	}
	r.Plan.Scenario = cmp.Or(header.Scenario, r.Plan.Scenario)
	return nil
}

// readJSON reads a plan or a finding. A malformed object goes to the plan's parser, which reports the line.
func (r *Run) readJSON(data []byte) (err error) {
	var fields struct{ Finding, Plan, Scenario, Format, Nodes json.RawMessage }
	wellFormed := json.Unmarshal(data, &fields) == nil
	resemblesPlan := bytes.TrimSpace(data)[0] == '{' || bytes.Contains(data, []byte(`"faults":`)) // as below a comment
	switch {
	case fields.Finding != nil:
		err = r.readFinding(data, fields.Plan)
	case !resemblesPlan, wellFormed && fields.Format == nil && fields.Nodes == nil:
		return fmt.Errorf(`%s is not %s; "plan --out", "sweep" and "run --trace" write those`, r.File, expectedForms)
	default:
		r.Plan, err = nemesis.ReadPlan(r.File, data)
	}
	// Some kinds of faults are known only where real programs can run. If they cannot, that is the error to report.
	var scenario string
	if err != nil && r.registry != nil && json.Unmarshal(fields.Scenario, &scenario) == nil && harness.IsFile(scenario) {
		_, specErr := r.registry.Find(scenario)
		return cmp.Or(specErr, err)
	}
	return err
}
