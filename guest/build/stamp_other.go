//go:build !unix

package build

import "errors"

// readStamp always fails here, so the go command decides whether a program is up to date.
func readStamp(string) (stamp, error) { return stamp{}, errors.ErrUnsupported }
