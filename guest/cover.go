package guest

import "github.com/seedbed-sim/seedbed/internal/host/codecover"

// Cover has each process of a program that was built with these counters record its coverage when it ends, for whatever reason.
//
// Deprecated: For seedbed's own use. Measure coverage with "seedbed sweep --coverprofile".
func (p *Program) Cover(counters *codecover.Counters) {
	p.recordCoverage = counters.Locate(p.image.data)
}
