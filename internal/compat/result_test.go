package compat

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// result is the outcome of a command line.
type result struct {
	line           string
	words          []string // without variables
	stdout, stderr string
	code           int
}

func (r result) exit() string { return fmt.Sprintf("exit code %d: %s\n", r.code, r.line) }

// anAttribute is what testing.T.Attr prints.
var anAttribute = regexp.MustCompile(`(?m)^=== ATTR .*\n`)

func (r result) attributes() string {
	return strings.Join(anAttribute.FindAllString(r.stdout, -1), "") + r.exit()
}

// aFlag finds flags in a help text of a command, or of a test, with the kind of value that they have.
var aFlag = regexp.MustCompile(`(?m)^ +(?:(-\w), )?(--?[\w.-]+)( \S+?\[=|  |$| \S+)`)

// flags has a line for each flag: with =VALUE if it needs one, [=VALUE] if it may have one.
func (r result) flags() string {
	command := strings.Join(r.words[:max(1, len(r.words)-1)], " ")
	var b strings.Builder
	for _, found := range aFlag.FindAllStringSubmatch(r.stdout+r.stderr, -1) {
		if strings.HasPrefix(found[2], "-test.") {
			continue // Go's own
		}
		value := "=VALUE"
		switch kind := strings.TrimSpace(found[3]); {
		case kind == "":
			value = ""
		case strings.HasSuffix(kind, "[="):
			value = "[=VALUE]"
		}
		fmt.Fprintf(&b, "%s %s%s\n", command, found[2], value)
		if short := found[1]; short != "" {
			fmt.Fprintf(&b, "%s %s%s\n", command, short, value)
		}
	}
	return b.String()
}

// fields has a line for each path in the JSON that was printed, with its type.
func (r result) fields(t *testing.T, paths selection) string {
	lines := make(map[string]bool)
	r.walkJSON(t, paths, func(path string, v any) {
		lines[fmt.Sprintf("%s%s %T\n", strings.Join(r.words[:2], " "), path, v)] = true
	})
	return strings.Join(slices.Sorted(maps.Keys(lines)), "")
}

// values has a line for each path in the JSON that the commands printed, with all values at that path in order. A digest
// stands for a long list, which pins whole traces in a few lines.
func values(t *testing.T, results []result, paths selection) string {
	var b strings.Builder
	found := make(map[string][]any)
	for _, r := range results {
		b.WriteString(r.exit())
		if !slices.Contains(r.words, "--trace") { // which only writes a file for the next command
			r.walkJSON(t, paths, func(path string, v any) { found[path] = append(found[path], v) })
		}
	}
	for _, path := range slices.Sorted(maps.Keys(found)) {
		list, err := json.Marshal(found[path])
		require.NoError(t, err)
		if len(list) > 100 {
			digest := sha256.Sum256(list)
			list = fmt.Appendf(nil, "%d, digest %x", len(found[path]), digest[:6])
		}
		fmt.Fprintf(&b, "%s = %s\n", strings.TrimSpace(path), list)
	}
	return b.String()
}

// walkJSON visits the selected scalars of all JSON values that were printed. There must be some.
func (r result) walkJSON(t *testing.T, paths selection, visit func(path string, v any)) {
	visited := false
	for d := json.NewDecoder(strings.NewReader(r.stdout)); d.More(); {
		var v any
		require.NoError(t, d.Decode(&v), "%s", r.line)
		walk("", v, func(path string, v any) {
			if paths.contains(path) {
				visit(path, v)
				visited = true
			}
		})
	}
	require.True(t, visited, "%s printed none of the promised JSON:\n%s%s", r.line, r.stdout, r.stderr)
}

func walk(path string, v any, visit func(path string, v any)) {
	switch v := v.(type) {
	case map[string]any:
		for name, field := range v {
			walk(path+" ."+name, field, visit)
		}
	case []any:
		for _, element := range v {
			walk(path+"[]", element, visit)
		}
	default:
		visit(path, v)
	}
}

// selection names parts of JSON by their paths, such as .scenarios[].seeds. Without only, all parts are selected.
type selection struct{ only, except []string }

func (s selection) contains(path string) bool {
	path = strings.ReplaceAll(path, " .", ".") + "."
	within := func(part string) bool { return strings.HasPrefix(path, part+".") || strings.HasPrefix(path, part+"[") }
	return (len(s.only) == 0 || slices.ContainsFunc(s.only, within)) && !slices.ContainsFunc(s.except, within)
}
