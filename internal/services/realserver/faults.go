package realserver

import (
	"fmt"
	"time"

	"github.com/seedbed-sim/seedbed/guest/service"
	"github.com/seedbed-sim/seedbed/nemesis"
)

// Window bounds how long a drawn fault lasts. The zero value is for faults without a duration.
type Window = nemesis.Range[time.Duration]

// RegisterFault registers a kind of fault that the service's Inject carries out.
func RegisterFault[F nemesis.Fault](name string, window Window, fields func(*F, *nemesis.Codec), draw func(*nemesis.Drawing) F) {
	nemesis.Register(nemesis.Kind[F]{
		Name: name, Fields: fields, Strike: service.Strike[F], Late: true, Usual: nemesis.FaultKind{Window: window},
		Draw: func(f *F, d *nemesis.Drawing, _ nemesis.FaultKind) { *f = draw(d) },
	})
}

// DescribeCount names the requests that a fault strikes, as in "the next 2 commits". A count of 0 means all.
func DescribeCount(count int, noun string) string {
	switch count {
	case 0:
		return "each " + noun
	case 1:
		return "the next " + noun
	}
	return fmt.Sprintf("the next %d %ss", count, noun)
}
