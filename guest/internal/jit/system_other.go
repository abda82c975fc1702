//go:build !(linux && amd64)

package jit

import "errors"

func mapExecutable(int) ([]byte, error) { return nil, errors.New("it needs Linux on amd64") }
func mapData(int) ([]byte, error)       { return nil, errors.ErrUnsupported }
func unmap([]byte)                      {}
func enter(*state)                      {}
func findRoutines(*state)               {}

// ChooseGuardSize returns 0: without the JIT, every access is checked.
func ChooseGuardSize(int) int { return 0 }
