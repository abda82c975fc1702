package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func loadFromRoot(t *testing.T) []bug {
	t.Chdir("../..")
	bugs, err := loadBugs()
	require.NoError(t, err)
	return bugs
}

func readFile(t *testing.T, name string) string {
	data, err := os.ReadFile(name)
	require.NoError(t, err)
	return string(data)
}

func listFiles(t *testing.T, pattern string) []string {
	files, err := filepath.Glob(pattern)
	require.NoError(t, err)
	return files
}

func TestPagesAreUpToDate(t *testing.T) {
	pages, err := renderPages(loadFromRoot(t))
	require.NoError(t, err)
	for file, want := range pages {
		assert.Equal(t, want, readFile(t, file), "%s is stale: go run ./tools/bugs table", file)
	}
}

func TestEveryPlanIsReplayed(t *testing.T) {
	var plans []string
	for _, b := range loadFromRoot(t) {
		plans = append(plans, b.listPlans()...)
	}
	assert.ElementsMatch(t, plans, listFiles(t, plansDirectory+"*"))
}

func TestEveryOpenBugHasAReport(t *testing.T) {
	var reports []string
	for _, b := range loadFromRoot(t) {
		if b.FixedIn != "" {
			continue
		}
		file := "docs/bugs/open/" + b.Name + ".md"
		reports = append(reports, file)
		report := readFile(t, file)
		assert.Equal(t, b.isHardening(), strings.Contains(report, "README.md#hardening"), "whether %s says that it is hardening", file)
		for _, part := range append(strings.Fields(b.Native.Test),
			b.Version, b.Known, b.Related, b.Name+".json", ".go:",
			"## Consequence", "## Cause", "## Reproduction", "## Suggested fix",
			"**Contract:**", "**Linux:**", "**Native:**", "**Tracker:**",
		) {
			assert.True(t, strings.Contains(report, part), "%s lacks %q", file, part)
		}
	}
	assert.ElementsMatch(t, reports, listFiles(t, "docs/bugs/open/*"))
}

const (
	unclassifiedEntry = "- name: a\n  project: p\n  title: t\n  version: v1\n  spec: s\n  failure: f\n"
	minimalEntry      = unclassifiedEntry + "  hardening: by design\n"
	breaksField       = "  breaks: {guarantee: g, source: 'https://example.com', trigger: a kill}\n"
)

func TestNewFindingsMustBeClassified(t *testing.T) {
	for entry, want := range map[string]string{
		unclassifiedEntry:           "needs either breaks",
		minimalEntry + breaksField:  "needs either breaks",
		minimalEntry + "  known: k": "omit them for a known bug",
		unclassifiedEntry + "  breaks: {guarantee: g, trigger: t}": "URL of its source",
	} {
		_, err := parseBugs([]byte(entry))
		assert.ErrorContains(t, err, want)
	}
}

func TestHeadlineCountsOnlyBrokenGuarantees(t *testing.T) {
	for entry, want := range map[string]string{
		unclassifiedEntry + breaksField:  `(?s)\[1 new.* 0 findings.* 0 known`,
		minimalEntry:                     `(?s)\[0 new.* 1 findings.* 0 known`,
		unclassifiedEntry + "  known: k": `(?s)\[0 new.* 0 findings.* 1 known`,
	} {
		bugs, err := parseBugs([]byte(entry))
		require.NoError(t, err)
		assert.Regexp(t, want, formatHeadline(bugs, ""))
	}
}

func TestInvalidEntriesAreRejected(t *testing.T) {
	for addition, want := range map[string]string{
		"  fixed: v2":                 "line 8: field fixed not found",
		"  fixed_in: v2":              "both fixed_in and page",
		"  spec_first: maybe":         "must be yes or no",
		"  spec_first: yes":           "requires evidence",
		"  first_find: {sweep: fast}": "first_find.sweep must be",
		"- name: b":                   "entry 2 (b): project",
		minimalEntry:                  "listed twice",
	} {
		_, err := parseBugs([]byte(minimalEntry + addition))
		assert.ErrorContains(t, err, want)
	}
}

func TestMissingFiguresAreShownAsUnknown(t *testing.T) {
	bugs, err := parseBugs([]byte(minimalEntry))
	require.NoError(t, err)
	assert.Contains(t, formatTable(bugs), "| ? | ? | ? | open |")
}

func TestReplayDemandsTheExpectedFailure(t *testing.T) {
	t.Chdir("../..")
	r := runner{seedbed: filepath.Join(t.TempDir(), "seedbed")}
	require.NoError(t, os.WriteFile(r.seedbed, []byte("#!/bin/sh\neval \"$SCRIPT\"\n"), 0o755))
	for script, accepted := range map[string]bool{
		"echo '--- FAIL: segment is sealed'; exit 1":               true,
		"echo '--- FAIL: segment is sealed'; exit 3":               false,
		"echo '--- FAIL: other'; echo 'segment is sealed'; exit 1": false,
		"echo valid": false,
	} {
		t.Setenv("SCRIPT", script)
		assert.Equal(t, accepted, r.runCommand("replay", "raft-wal-sealed", io.Discard) == nil, script)
	}
	assert.ErrorContains(t, r.runCommand("replay", "misspelled", io.Discard), "matches no bug")
}
