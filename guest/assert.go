package guest

// AssertFile is where a program says what must hold, if its node has Options.Assert. It is no file of the disk, so no fault affects it.
// Package assert writes there, and so does the Antithesis SDK where ANTITHESIS_SDK_LOCAL_OUTPUT is its name.
const AssertFile = "/dev/seedbed"

func (e *execution) reportAssertOpens() {
	if times := e.kernel.CountWorkingDevices(); times > e.assertOpens && e.options.AssertOpened != nil {
		e.assertOpens = times
		e.options.AssertOpened(e.program, times)
	}
}
