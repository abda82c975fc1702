package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// version is one of the library, as the Go module proxy has it.
type version struct {
	Module, Version string
	pkg             string // the import path of package raft
	file            string // in the folder older, which fits it; empty for the newest, which needs none
}

func (v version) String() string { return v.Module + "@" + v.short() }

// short is the version without what Go adds to it.
func (v version) short() string { return strings.TrimSuffix(v.Version, "+incompatible") }

// program is the path of one that runs the scenarios on some version.
type program string

// build builds the module's program with this version in place of the newest. It changes nothing in the module: the go command gets other
// files for some of its own.
func (v version) build(ctx context.Context, dir string) (program, error) {
	root, err := os.Getwd()
	if err != nil {
		return "", err
	}
	out := filepath.Join(dir, "etcdraft-"+v.Version)
	if _, err := os.Stat(out); err == nil {
		return program(out), nil
	}
	args := []string{"build", "-buildvcs=false", "-o", out}
	if v.file != "" {
		flags, err := v.replace(ctx, root, dir)
		if err != nil {
			return "", err
		}
		args = append(args, flags...)
	}
	return program(out), command(ctx, root, append(args, ".")...)
}

// replace returns flags that have older files and an older module in place of the newest ones.
func (v version) replace(ctx context.Context, root, dir string) (flags []string, err error) {
	older := filepath.Join(root, "older")
	module := filepath.Join(dir, v.Version+".mod")
	common := filepath.Join(dir, v.Version+".go")
	for from, to := range map[string]string{"go.mod": module, "go.sum": filepath.Join(dir, v.Version+".sum"), "common.go": common} {
		data, err := os.ReadFile(filepath.Join(older, from))
		if err != nil {
			return nil, err
		}
		if to == common {
			data = bytes.ReplaceAll(data, []byte(v360.pkg), []byte(v.pkg))
		}
		if err := os.WriteFile(to, data, 0o666); err != nil {
			return nil, err
		}
	}
	if err := command(ctx, root, "mod", "edit", "-require="+v.Module+"@"+v.Version, module); err != nil {
		return nil, err
	}
	overlay, err := json.Marshal(map[string]map[string]string{"Replace": {
		filepath.Join(root, "v37.go"):           "",
		filepath.Join(root, "older_common.go"):  common,
		filepath.Join(root, "older_library.go"): filepath.Join(older, "library.go"),
		filepath.Join(root, "older_version.go"): filepath.Join(older, v.file),
	}})
	if err != nil {
		return nil, err
	}
	file := filepath.Join(dir, v.Version+".json")
	// The old releases do not say what they need, so the go command may add to the file.
	return []string{"-mod=mod", "-modfile=" + module, "-overlay=" + file}, os.WriteFile(file, overlay, 0o666)
}

func command(ctx context.Context, dir string, args ...string) error {
	c := exec.CommandContext(ctx, "go", args...)
	c.Dir = dir
	c.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("go %s: %w\n%s", args[0], err, out)
	}
	return nil
}
