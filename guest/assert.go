package guest

// AssertFile is where a program says what must hold, if its node has Options.Assert. It is no file of the disk, so no fault affects it.
// Package assert writes there, and so does the Antithesis SDK where ANTITHESIS_SDK_LOCAL_OUTPUT is its name.
const AssertFile = "/dev/seedbed"

func (g *process) reportAssertOpens() {
	if times := g.kernel.CountWorkingDevices(); times > g.assertOpens && g.options.AssertOpened != nil {
		g.assertOpens = times
		g.options.AssertOpened(g.program, times)
	}
}
