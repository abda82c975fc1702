package codecover

import (
	"fmt"
	"go/build"
	"path/filepath"
	"regexp"
	"strings"
)

// Patterns select packages, as the go command's -coverpkg does. Without any, models and programs each have a default.
type Patterns []*pattern

type pattern struct {
	text        string
	isDirectory bool
	expression  *regexp.Regexp
	matched     bool
}

// ParsePatterns reads import paths and directories, separated by commas. In both, "..." matches any string.
func ParsePatterns(list string) (patterns Patterns, err error) {
	for text := range strings.SplitSeq(list, ",") {
		if text = strings.TrimSpace(text); text == "" {
			return nil, fmt.Errorf("%q has an empty pattern; name packages, such as ./...,github.com/hashicorp/raft", list)
		}
		p := &pattern{text: text, isDirectory: build.IsLocalImport(text) || filepath.IsAbs(text)}
		if p.isDirectory {
			if text, err = filepath.Abs(text); err != nil {
				return nil, err
			}
		}
		source := regexp.QuoteMeta(filepath.ToSlash(text))
		if parent, ok := strings.CutSuffix(source, `/\.\.\.`); ok {
			source = parent + "(/.*)?"
		}
		if p.expression, err = regexp.Compile("^" + strings.ReplaceAll(source, `\.\.\.`, ".*") + "$"); err != nil {
			return nil, err
		}
		patterns = append(patterns, p)
	}
	return patterns, nil
}

// Select reports whether a package is measured.
func (ps Patterns) Select(importPath, dir string, byDefault bool) bool {
	selected := len(ps) == 0 && byDefault
	for _, p := range ps {
		name := importPath
		if p.isDirectory {
			name = filepath.ToSlash(dir)
		}
		if p.expression.MatchString(name) {
			p.matched, selected = true, true
		}
	}
	return selected
}

// CheckMatched returns an error for the first pattern that has selected no package.
func (ps Patterns) CheckMatched() error {
	for _, p := range ps {
		if !p.matched {
			return fmt.Errorf("%s matches none of the linked packages outside the standard library; go list -deps shows them", p.text)
		}
	}
	return nil
}
