package commands

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"syscall"
)

// campaignBinary has the commands campaign and worker. Their NATS server and database drivers would nearly double the size of seedbed.
const campaignBinary = "seedbed-campaign"

// execCampaignBinary replaces this process with campaignBinary. Where the system cannot do that, it runs it as a child.
func execCampaignBinary([]string, io.Writer, io.Writer) (code int, err error) {
	file, err := findCampaignBinary()
	if err != nil {
		return 2, err
	}
	if err := syscall.Exec(file, os.Args, os.Environ()); !errors.Is(err, errors.ErrUnsupported) && !errors.Is(err, syscall.ENOSYS) {
		return 2, fmt.Errorf("%s: %w", file, err)
	}
	c := exec.Command(file, os.Args[1:]...)
	c.Stdin, c.Stdout, c.Stderr = os.Stdin, os.Stdout, os.Stderr
	err = c.Run()
	if exit := new(exec.ExitError); errors.As(err, &exit) {
		return exit.ExitCode(), nil
	}
	return 0, err
}

// findCampaignBinary looks beside this executable, and then in PATH.
func findCampaignBinary() (string, error) {
	if me, err := os.Executable(); err == nil {
		beside := filepath.Join(filepath.Dir(me), campaignBinary+filepath.Ext(me))
		if info, err := os.Stat(beside); err == nil && !info.IsDir() {
			return beside, nil
		}
	}
	if file, err := exec.LookPath(campaignBinary); err == nil {
		return file, nil
	}
	version := "latest"
	if info, ok := debug.ReadBuildInfo(); ok && strings.HasPrefix(info.Main.Version, "v") && !strings.Contains(info.Main.Version, "+dirty") {
		version = info.Main.Version
	}
	return "", fmt.Errorf("campaigns need %[1]s, which is not installed: go install github.com/seedbed-sim/seedbed/cmd/%[1]s@%s", campaignBinary, version)
}
