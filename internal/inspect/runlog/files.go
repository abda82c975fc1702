package runlog

import (
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/contract/fileop"
)

// FileHistory returns the entries about a path of one node, or about all that is below it, with the node's crashes. A file that was
// renamed to the path is followed back to its creation. The result is empty if no operation concerns the path.
func FileHistory(log []Entry, node, path string) []Entry {
	path = strings.Trim(path, "/")
	var history []Entry
	var earlier []string // names of files that are later renamed to the path
	concerns := func(name string) bool {
		within := func(top string) bool { return name != "" && (top == "" || strings.HasPrefix(name+"/", top+"/")) }
		return within(path) || slices.ContainsFunc(earlier, within)
	}
	found := false
	for _, e := range slices.Backward(log) {
		switch f := e.File; {
		case e.Node != node:
		case e.Kind == Crash, f != nil && f.Op == "", f != nil && f.Op == fileop.Sync && (f.Path == "" || isParent(f.Path, path)):
			history = append(history, e)
		case f != nil && (concerns(f.Path) || concerns(f.To)):
			history, found = append(history, e), true
			name := strings.TrimSuffix(f.Path, "/")
			if done := f.Err == "" && !f.Lost; done && f.Op == fileop.Rename && !concerns(f.Path) {
				earlier = append(earlier, name)
			} else if done && f.Op == fileop.Create {
				earlier = slices.DeleteFunc(earlier, func(other string) bool { return other == name })
			}
		}
	}
	if !found {
		return nil
	}
	slices.Reverse(history)
	return history
}

// isParent reports whether a directory, with its trailing slash, directly holds a path. Its sync makes the name durable.
func isParent(directory, path string) bool {
	return strings.TrimPrefix(directory, "/") == path[:strings.LastIndexByte(path, '/')+1]
}
