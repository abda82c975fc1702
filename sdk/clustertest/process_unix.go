//go:build unix

package clustertest

import (
	"os/exec"
	"syscall"
)

// runProcessGroup runs cmd so that neither it nor the compilers that it starts outlive this call or the test process.
//
// A test process that panics, times out or is killed runs no cleanup. So cmd joins a new process group, whose leader kills the
// group when a pipe from this process closes.
func runProcessGroup(cmd *exec.Cmd) error {
	leader := exec.Command("/bin/sh", "-c", "read line; kill -s KILL 0")
	leader.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	pipe, err := leader.StdinPipe()
	if err != nil {
		return err
	}
	if err := leader.Start(); err != nil {
		return err
	}
	defer func() {
		pipe.Close()
		_ = leader.Wait() // it always dies of its own signal
	}()
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: leader.Process.Pid}
	cmd.Cancel = pipe.Close
	return cmd.Run()
}
