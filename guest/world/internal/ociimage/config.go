package ociimage

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// Config says how to run an image.
type Config struct {
	Entrypoint, Cmd []string
	Env             map[string]string
	User            string // empty means root
	Workdir         string // absolute
	StopSignal      int
}

func parseConfigFile(content []byte) (*v1.ConfigFile, error) {
	file, err := decodeDocument[v1.ConfigFile]("configuration", content)
	if err != nil {
		return nil, err
	}
	if !isSupported(file.Platform()) {
		return nil, refusePlatforms(file.Platform().String())
	}
	return &file, nil
}

func readConfig(name string) (Config, error) {
	content, err := os.ReadFile(name)
	if err != nil {
		return Config{}, err
	}
	file, err := parseConfigFile(content)
	if err != nil {
		return Config{}, err
	}
	c := file.Config
	config := Config{Entrypoint: c.Entrypoint, Cmd: c.Cmd, Env: map[string]string{}, User: c.User, Workdir: path.Join("/", c.WorkingDir)}
	if slices.Equal(c.Entrypoint, []string{""}) { // Docker's way to clear an inherited one
		config.Entrypoint = nil
	}
	for _, variable := range c.Env {
		if name, value, isSet := strings.Cut(variable, "="); isSet {
			config.Env[name] = value
		}
	}
	config.StopSignal, err = parseSignal(cmp.Or(c.StopSignal, "SIGTERM"))
	return config, err
}

// signalNames are Linux's, from signal 1.
var signalNames = strings.Fields("HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT " +
	"CHLD CONT STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS")

// The real-time signals, as glibc and Docker number them.
const minRealTimeSignal, maxSignal = 34, 64

// parseSignal takes SIGINT, INT, 2 or SIGRTMIN+3.
func parseSignal(text string) (int, error) {
	name := strings.TrimPrefix(strings.ToUpper(text), "SIG")
	if i := slices.Index(signalNames, name); i >= 0 {
		return i + 1, nil
	}
	base := 0
	if rest, found := strings.CutPrefix(name, "RTMIN"); found {
		base, name = minRealTimeSignal, rest
	} else if rest, found := strings.CutPrefix(name, "RTMAX"); found {
		base, name = maxSignal, rest
	}
	offset, err := strconv.Atoi(cmp.Or(name, "0"))
	if err != nil || base+offset < 1 || base+offset > maxSignal {
		return 0, fmt.Errorf("its stop signal %q is unknown; build it with one such as SIGINT", text)
	}
	return base + offset, nil
}
