package assertions

import (
	"bytes"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/harness"
)

// CountSDKs returns the number of assertion packages that a program links. Each opens guest.AssertFile once, as it is initialized.
// A build of the Antithesis SDK whose assertions are compiled out does not count.
func CountSDKs(p *guest.Program) int { return countMentionedSDKs(p.Mentions) }

// CountExecutableSDKs is CountSDKs for the content of a native executable.
func CountExecutableSDKs(content []byte) int {
	return countMentionedSDKs(func(text string) bool { return bytes.Contains(content, []byte(text)) })
}

func countMentionedSDKs(mentions func(text string) bool) (count int) {
	for _, sdk := range []struct{ initializer, destination string }{
		{"github.com/antithesishq/antithesis-sdk-go/internal.init", localOutput},
		{"github.com/seedbed-sim/seedbed/assert.init", guest.AssertFile},
		{"github.com/seedbed-sim/seedbed/sdk.init", guest.AssertFile},
	} {
		// Names in the table of functions are separated by NULs, unlike string constants.
		if mentions("\x00"+sdk.initializer) && mentions(sdk.destination) {
			count++
		}
	}
	return count
}

// StateEvidence returns the evidence that a program's SDKs were heard: guest.Options.AssertOpened reaches CountSDKs. It demands no
// record, since a correct program whose assertions are all Unreachable writes none.
func StateEvidence(program string, expect harness.Frequency) harness.Evidence {
	return harness.Evidence{
		Point: NamePoint(program), Expect: expect, Summary: "assertions of " + program + " were not heard",
		Detail: "an assertion SDK in " + program + " never opened " + guest.AssertFile + " without an error, so its assertions were " +
			"not checked; do not set " + localOutput + ", and look for the SDK's errors in the program's output",
	}
}

// NamePoint returns the coverage point of StateEvidence.
func NamePoint(program string) string { return "assertions of " + program + " are heard" }
