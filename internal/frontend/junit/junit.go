// Package junit writes test results as JUnit XML, the format that CI systems display.
package junit

import (
	"encoding/xml"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/seedbed-sim/seedbed/trace"
)

// Suite is a group of test cases, such as a package or a scenario family.
type Suite struct {
	Name  string `xml:"name,attr"`
	Cases []Case `xml:"testcase"`
}

// Case is one test. It passed unless it has failures or errors, or was skipped.
type Case struct {
	Name      string    `xml:"name,attr"`
	ClassName string    `xml:"classname,attr"` // many viewers group by this and ignore the suite
	Time      Duration  `xml:"time,attr"`
	Skipped   *Problem  `xml:"skipped"`
	Failures  []Problem `xml:"failure"`
	Errors    []Problem `xml:"error"` // the test could not run
	Output    string    `xml:"system-out,omitempty"`
}

// Problem describes a failure, an error or the reason for a skip.
type Problem struct {
	Message string `xml:"message,attr"` // one line
	Type    string `xml:"type,attr,omitempty"`
	Text    string `xml:",chardata"`
}

// Duration is a time.Duration that is written in seconds.
type Duration time.Duration

// MarshalText implements encoding.TextMarshaler.
func (d Duration) MarshalText() ([]byte, error) {
	return strconv.AppendFloat(nil, time.Duration(d).Seconds(), 'f', 3, 64), nil
}

// totals count test cases, so a case with several failures counts once.
type totals struct {
	Tests    int      `xml:"tests,attr"`
	Failures int      `xml:"failures,attr"`
	Errors   int      `xml:"errors,attr"`
	Time     Duration `xml:"time,attr"`
}

func (t *totals) addCase(c Case) {
	t.Tests++
	t.Time += c.Time
	if len(c.Errors) > 0 {
		t.Errors++
	} else if len(c.Failures) > 0 {
		t.Failures++
	}
}

type countedSuite struct {
	Suite
	totals
	Skipped int `xml:"skipped,attr"`
}

type report struct {
	XMLName xml.Name `xml:"testsuites"`
	totals
	Suites []countedSuite `xml:"testsuite"`
}

// WriteFile replaces the file at path atomically with a report of the suites and their totals. Strings may hold any
// bytes: invalid UTF-8 and the control characters that XML forbids become U+FFFD.
func WriteFile(path string, suites []Suite) error {
	var r report
	for _, s := range suites {
		counted := countedSuite{Suite: s}
		for _, c := range s.Cases {
			r.addCase(c)
			counted.addCase(c)
			if c.Skipped != nil {
				counted.Skipped++
			}
		}
		r.Suites = append(r.Suites, counted)
	}
	return trace.WriteFile(path, func(w io.Writer) error {
		body, err := xml.MarshalIndent(r, "", "  ")
		if err == nil {
			_, err = fmt.Fprintf(w, "%s%s\n", xml.Header, body)
		}
		return err
	})
}
