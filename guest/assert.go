package guest

import "github.com/seedbed-sim/seedbed/guest/wasi"

// AssertFile is where a program says what must hold, if its node has Options.Assert. It is no file of the disk: no fault strikes it, and
// writing to it takes no time. Package assert does so, and the Antithesis SDK where ANTITHESIS_SDK_LOCAL_OUTPUT is its name.
const AssertFile = "/dev/seedbed"

// asserting is AssertFile, opened.
type asserting struct {
	always
	process *process
	line    *[]byte // that is not finished
}

func newAsserting(g *process) asserting { return asserting{process: g, line: new([]byte)} }

func (a asserting) write(b []byte) (int, error) {
	a.process.splitLines(a.line, b, func(line string) { a.process.options.Assert(a.process.Env, line) })
	return len(b), nil
}

// openAsserting opens AssertFile. Programs do so before main, which is no reason to go without a snapshot.
func (c call) openAsserting() error {
	if c.options.Assert == nil {
		return wasi.ENOENT
	}
	looked := c.looked
	c.put32(8, c.addDescriptor(newAsserting(c.process)))
	c.looked = looked
	return nil
}
