//go:build !(darwin || dragonfly || freebsd || linux || netbsd || openbsd)

package cache

import (
	"errors"
	"os"
)

func lockShared(*os.File) error       { return errors.ErrUnsupported }
func lockExclusive(*os.File) error    { return errors.ErrUnsupported }
func tryLockExclusive(*os.File) error { return errors.ErrUnsupported }
