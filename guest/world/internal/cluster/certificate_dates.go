package cluster

import (
	"strings"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/internal/base/calendar"
)

const certificateDateErrors = "certificates rejected for their dates"

func (c *Cluster) formatCertificateHint() string {
	return calendar.FormatCertificateHint(c.Machine.StartTime, "start_time")
}

// annotateCertificateDates adds the hint to the notes on failures. A client program's error is in the detail, without being printed.
func (c *Cluster) annotateCertificateDates(s *harness.Scenario) {
	earlier := s.Annotate
	s.Annotate = func(failed *harness.Result) string {
		note := earlier(failed)
		if failed.Contents.Get(certificateDateErrors) == 0 && !calendar.RejectsCertificateDate(failed.Detail) {
			return note
		}
		return strings.TrimSpace(c.formatCertificateHint() + "\n" + note)
	}
}

// remarkOnCertificateDates ignores errors in a minority of the seeds, which clock faults explain.
func (c *Cluster) remarkOnCertificateDates(t *harness.Tally) []harness.Remark {
	if t.Median(certificateDateErrors) == 0 {
		return nil
	}
	return []harness.Remark{{Summary: certificateDateErrors, Detail: c.formatCertificateHint()}}
}
