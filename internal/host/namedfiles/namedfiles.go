// Package namedfiles finds the files of the host that a native command names. A node sees no others of the user's own.
package namedfiles

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// Find returns the files in hostDirectory that a command line names, by the paths that they need on a node whose working directory is
// workdir. Those are paths that begin with ./ or ../, also inside a word, and the first operand if it is a file, as in "python3 server.py".
func Find(args []string, hostDirectory, workdir string) map[string]string {
	mounts := map[string]string{}
	mount := func(name string, mayBeDirectory bool) {
		hostPath := filepath.Join(hostDirectory, name)
		info, err := os.Stat(hostPath)
		isAncestor := strings.Trim(path.Clean(name), "./") == ""
		if err == nil && !path.IsAbs(name) && !isAncestor && (info.Mode().IsRegular() || info.IsDir() && mayBeDirectory) {
			mounts[path.Join("/", workdir, name)] = hostPath
		}
	}
	if strings.Contains(args[0], "/") {
		mount(args[0], false)
	}
	if i := slices.IndexFunc(args[1:], func(word string) bool { return !strings.HasPrefix(word, "-") }); i >= 0 {
		mount(args[1+i], false)
	}
	isSeparator := func(c rune) bool { return strings.ContainsRune(" \t\n=:,;&|<>()'\"*", c) }
	for _, word := range args {
		for _, name := range append(strings.FieldsFunc(word, isSeparator), word) {
			if strings.HasPrefix(name, "./") || strings.HasPrefix(name, "../") {
				mount(name, true)
			}
		}
	}
	return mounts
}
