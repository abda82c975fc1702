//go:build wasip1

package os

import "unsafe"

// An assertion fails the test whose goroutine made it, also among parallel tests. Goroutines inherit their profiler labels, so
// each test gets an empty set of labels of its own, and the address of that set identifies the test.

//go:linkname setLabels runtime/pprof.runtime_setProfLabel
func setLabels(labels unsafe.Pointer)

//go:linkname getLabels runtime/pprof.runtime_getProfLabel
func getLabels() unsafe.Pointer

type testLabels struct {
	empty   [8]unsafe.Pointer // larger than any release's set
	name    string
	earlier *testLabels
}

// latestTest heads a list of all tests. Unlike a map it needs no lock, which would change the order of goroutines.
var latestTest *testLabels

// SeedbedEnterTest marks the calling goroutine, and all that it starts, as a test's.
func SeedbedEnterTest(name string) {
	t := &testLabels{name: name}
	t.earlier, latestTest = latestTest, t
	setLabels(unsafe.Pointer(t))
}

// currentTest is "" for a goroutine of no test, or with labels of its own.
func currentTest() string {
	for t, labels := latestTest, getLabels(); t != nil; t = t.earlier {
		if unsafe.Pointer(t) == labels {
			return t.name
		}
	}
	return ""
}

// Write puts the test's name before an assertion.
//
//seedbed:instead os/file.go
func (f *File) Write(b []byte) (n int, err error) {
	if f == nil || f.file == nil || f.name != "/dev/seedbed" {
		return f.stockWrite(b)
	}
	if _, err := f.stockWrite(append([]byte(currentTest()+"\x16"), b...)); err != nil {
		return 0, err
	}
	return len(b), nil
}
