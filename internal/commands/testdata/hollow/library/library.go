// Package library has no tests, and an assertion that those of its importer need not satisfy.
package library

import "github.com/seedbed-sim/seedbed/assert"

func Call(retried bool) { assert.Sometimes(retried, "a call is retried", nil) }
