package histories

import (
	"bytes"
	"math"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/clock"
)

// moment is when an entry was made: in nanoseconds, or in whatever a file counts in, as long as it is the same in all of it.
type moment struct {
	whole int64
	part  int64 // of what is between two whole ones, in billionths
}

func (m moment) before(n moment) bool {
	return m.whole < n.whole || m.whole == n.whole && m.part < n.part
}

// clockTime is a moment as operations have it: a fraction means that a file counts in seconds.
func (m moment) clockTime() clock.Time {
	if m.part != 0 && m.whole < math.MaxInt64/int64(time.Second) {
		return clock.Time(m.whole*int64(time.Second) + m.part)
	}
	return clock.Time(m.whole)
}

// parseMoment reads a number, or a date with a time of day.
func parseMoment(v value) (moment, bool) {
	switch v.kind() {
	case integer:
		return moment{whole: v.node().num}, true
	case other: // 12.5
		whole, part, _ := bytes.Cut(v.node().text, []byte{'.'})
		n, ok := parseInt(whole)
		billionths, err := strconv.ParseInt((string(part) + "000000000")[:9], 10, 64)
		return moment{n, billionths}, ok && err == nil && n >= 0
	case text:
		s := string(v.node().text)
		if n, ok := parseInt(v.node().text); ok {
			return moment{whole: n}, true
		}
		for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", time.DateTime} {
			if t, err := time.Parse(layout, s); err == nil {
				return moment{whole: t.UnixNano()}, true
			}
		}
	}
	return moment{}, false
}
