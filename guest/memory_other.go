//go:build !unix

package guest

import (
	"errors"
	"os"
)

// reserve leaves it to Go to take only what is touched.
func reserve(size int) ([]byte, error) { return make([]byte, size), nil }

func reserveGuarded(size, _ int) ([]byte, error) { return reserve(size) }

func release([]byte) {}

func discardPages([]byte) {}

// store always fails here: each process has a copy of its own.
func store([]byte) (*os.File, error) { return nil, errors.ErrUnsupported }

func show([]byte, *os.File) error { return errors.ErrUnsupported }
