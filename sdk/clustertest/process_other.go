//go:build !unix

package clustertest

import "os/exec"

// runProcessGroup has no process groups here: the deadline kills only the command itself.
func runProcessGroup(cmd *exec.Cmd) error { return cmd.Run() }
