// Package assert tells a simulated world what must hold in a program that runs there. Anywhere else its functions do nothing, so they can
// stay in what is released.
//
//	assert.Always(balance >= 0, "nobody owes anything", map[string]any{"account": name, "balance": balance})
//	assert.Sometimes(retries > 0, "a payment is tried again", nil)
//
// The message is a property's name, so make it a constant: then a world knows of it before it is reached. Functions and their
// parameters are those of the Antithesis SDK for Go. Programs that have that already need nothing from here.
package assert

// Always says that condition holds whenever the program comes here, and that it comes here in some run. A run in which it does not hold has
// failed, and ends. Under seedbed test, the test that comes here fails.
func Always(condition bool, message string, details map[string]any) {
	tell("always", "Always", condition, message, details)
}

// AlwaysOrUnreachable is Always for what no run may come to.
func AlwaysOrUnreachable(condition bool, message string, details map[string]any) {
	tell("always", "AlwaysOrUnreachable", condition, message, details)
}

// Sometimes says that condition holds here at least once in many runs.
func Sometimes(condition bool, message string, details map[string]any) {
	tell("sometimes", "Sometimes", condition, message, details)
}

// Reachable says that some run comes here.
func Reachable(message string, details map[string]any) {
	tell("reachability", "Reachable", true, message, details)
}

// Unreachable says that no run comes here.
func Unreachable(message string, details map[string]any) {
	tell("reachability", "Unreachable", false, message, details)
}
