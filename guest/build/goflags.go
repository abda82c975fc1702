package build

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// goFlags is the user's GOFLAGS, from the environment or from the go command's own file.
type goFlags struct {
	passed  []string // to each go command
	mod     string   // the value of -mod; "" leaves the choice to the go command
	modfile string
	tags    string
	ldflags []string // values of -ldflags, of which the last that matches a package counts
}

func parseGoFlags(text string) (goFlags, error) {
	words, err := splitQuoted(text)
	if err != nil {
		return goFlags{}, fmt.Errorf("GOFLAGS: %w", err)
	}
	var f goFlags
	for _, word := range words {
		switch name, value, _ := strings.Cut(strings.TrimLeft(word, "-"), "="); name {
		case "mod":
			// -mod=mod would have the go command update the program's go.mod and go.sum. Like it, readonly ignores a vendor directory.
			if f.mod = value; value == "mod" {
				word = "-mod=readonly"
			}
		case "modfile":
			f.modfile = value
		case "tags":
			f.tags = value
		case "ldflags":
			f.ldflags = append(f.ldflags, value)
			continue
		}
		f.passed = append(f.passed, word)
	}
	return f, nil
}

// variable is GOFLAGS for the go command. It is never empty, since an empty variable does not override the go command's file.
func (f goFlags) variable() string {
	return "GOFLAGS=" + joinQuoted(append(slices.Clip(f.passed), "-buildvcs=false"))
}

// chooseTags returns the build tags. As for the go command, explicit ones replace those of GOFLAGS.
func (f goFlags) chooseTags(explicit string) string { return cmp.Or(explicit, f.tags) }

// effectiveManifest is the file that the go command reads in place of manifest. Paths in it are still relative to manifest's directory.
func (t *toolchain) effectiveManifest() string {
	file := t.goflags.modfile
	if file == "" {
		return t.manifest()
	}
	if dir, err := filepath.Abs(t.dir); err == nil && !filepath.IsAbs(file) {
		return filepath.Join(dir, file)
	}
	return file
}

// ownLinkerFlags are those of every program. Stacks need the names of functions, so only the tables for debuggers are left out.
var ownLinkerFlags = []string{"-w", "-checklinkname=0"}

// linkerFlags returns the -ldflags arguments of a build. As for the go command, explicit flags take precedence over GOFLAGS.
//
// Only -X is kept of the user's flags. The others concern native binaries, or strip the function names that stacks need.
func (f goFlags) linkerFlags(explicit string) ([]string, error) {
	values := f.ldflags
	if explicit != "" {
		values = append(slices.Clip(values), explicit)
	}
	args := []string{"-ldflags=" + joinQuoted(ownLinkerFlags)}
	for _, value := range values {
		pattern, flags := "", strings.TrimSpace(value)
		if flags != "" && flags[0] != '-' {
			before, after, found := strings.Cut(flags, "=")
			if !found || after != "" && !strings.HasPrefix(strings.TrimSpace(after), "-") {
				return nil, fmt.Errorf("ldflags: %q does not begin with a flag; for example: -X main.version=1.2", value)
			}
			pattern, flags = before+"=", after
		}
		definitions, err := findDefinitions(flags)
		if err != nil {
			return nil, fmt.Errorf("ldflags: %w", err)
		}
		args = append(args, "-ldflags="+pattern+joinQuoted(slices.Concat(ownLinkerFlags, definitions)))
	}
	return args, nil
}

// findDefinitions returns the -X flags among those for the linker.
func findDefinitions(flags string) (found []string, err error) {
	words, err := splitQuoted(flags)
	if err != nil {
		return nil, err
	}
	for i := 0; i < len(words); i++ {
		name, definition, attached := strings.Cut(words[i], "=")
		if name != "-X" && name != "--X" {
			continue
		}
		if !attached && i+1 < len(words) {
			i++
			definition = words[i]
		}
		if variable, _, ok := strings.Cut(definition, "="); !ok || !strings.Contains(variable, ".") {
			return nil, fmt.Errorf("-X needs importpath.name=value, not %q", definition)
		}
		found = append(found, "-X", definition)
	}
	return found, nil
}

const flagSeparators = " \t\r\n"

// splitQuoted splits a list of flags by the go command's rules: quotes count only around a whole word, and nothing is escaped.
func splitQuoted(text string) (words []string, err error) {
	for text = strings.TrimLeft(text, flagSeparators); text != ""; text = strings.TrimLeft(text, flagSeparators) {
		var word string
		if quote := text[:1]; quote == `"` || quote == "'" {
			var closed bool
			if word, text, closed = strings.Cut(text[1:], quote); !closed {
				return nil, fmt.Errorf("the quote %s is not closed", quote)
			}
		} else if end := strings.IndexAny(text, flagSeparators); end >= 0 {
			word, text = text[:end], text[end:]
		} else {
			word, text = text, ""
		}
		words = append(words, word)
	}
	return words, nil
}

// joinQuoted is the inverse of splitQuoted, which returns no word with a separator and both kinds of quotes.
func joinQuoted(words []string) string {
	quoted := slices.Clone(words)
	for i, word := range words {
		switch {
		case !strings.ContainsAny(word, flagSeparators):
		case strings.Contains(word, "'"):
			quoted[i] = `"` + word + `"`
		default:
			quoted[i] = "'" + word + "'"
		}
	}
	return strings.Join(quoted, " ")
}
