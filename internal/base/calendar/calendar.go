// Package calendar has the date that the clocks of programs and services show when a run starts. It never reads the host's clock.
package calendar

import (
	"fmt"
	"strings"
	"time"
)

// Clocks count nanoseconds since 1970 in 63 bits. These bounds leave room for clock faults and long runs.
const (
	firstYear = 1971
	lastYear  = 2200
)

// OrDefault returns a start time in UTC, and in whole seconds as services assume. The zero time stands for the default.
func OrDefault(start time.Time) time.Time {
	if start.IsZero() {
		return time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)
	}
	return start.UTC().Truncate(time.Second)
}

// Parse reads a start time: a date with an optional time of day, in UTC unless it has an offset.
func Parse(text string) (time.Time, error) {
	for _, layout := range []string{time.DateOnly, time.RFC3339, time.DateTime, "2006-01-02T15:04:05"} {
		if start, err := time.Parse(layout, text); err == nil {
			return start.UTC(), Check(start)
		}
	}
	return time.Time{}, fmt.Errorf("%q is neither a date (YYYY-MM-DD) nor an RFC 3339 time", text)
}

// Check refuses a start time that clocks cannot represent.
func Check(start time.Time) error {
	if year := start.Year(); year < firstYear || year > lastYear {
		return fmt.Errorf("the year %d is not from %d to %d", year, firstYear, lastYear)
	}
	return nil
}

// RejectsCertificateDate reports whether a program's output has the error of Go, OpenSSL or rustls for a certificate from the future.
// Go uses the same words for an expired one, which has the same remedy.
func RejectsCertificateDate(output string) bool {
	return strings.Contains(output, "not yet valid") && strings.Contains(output, "ertificate") ||
		strings.Contains(output, "NotValidYet") || strings.Contains(output, "certificate not valid yet")
}

// FormatCertificateHint explains such an error. setting is the name of the field or flag that changes the start time.
func FormatCertificateHint(start time.Time, setting string) string {
	return fmt.Sprintf("a certificate was rejected for its dates: simulated clocks start on %s; set %s to a date on which it is valid",
		OrDefault(start).Format(time.DateOnly), setting)
}
