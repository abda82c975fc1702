package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

const (
	dataFile        = "docs/bugs/bugs.yaml"
	plansDirectory  = "docs/plans/found/"
	etcdRaftResults = "realworld/etcdraft/found/results.json"
)

// A bug is an entry of the data file, whose header documents the fields.
type bug struct {
	Name, Project, Title, Version string
	Known, Related                string
	FixedIn                       string `yaml:"fixed_in"`
	FixedSpec                     string `yaml:"fixed_spec"`
	Clean, Page                   string
	Spec, With                    string
	SpecFirst                     string `yaml:"spec_first"`
	Evidence                      string
	Failure, Signature, Cause     string
	FirstFind                     firstFind `yaml:"first_find"`
	Native                        nativeTest
	Breaks                        breach
	Hardening                     string
}

// A breach is the reason why a new bug counts.
type breach struct{ Guarantee, Source, Trigger string }

// Exactly one of these holds for a valid entry.
func (b bug) isCounted() bool   { return b.Breaks != breach{} }
func (b bug) isHardening() bool { return b.Hardening != "" }
func (b bug) isKnown() bool     { return b.Known != "" }

type firstFind struct {
	Seed       int
	CPUSeconds float64 `yaml:"cpu_s"`
	Estimated  bool
	Exceeded   bool   // the default sweep needs more than CPUSeconds
	Sweep      string // a key of sweepMarks
}

type nativeTest struct{ Dir, Test string }

// sweepMarks are the table's footnotes for seeds that a default sweep does not reproduce.
var sweepMarks = map[string]string{"": "", "plain": "‡", "9fc9850": "†"}

// isEtcdRaft reports whether the bug's scenario is compiled into realworld/etcdraft, and so is not a cluster spec.
func (b bug) isEtcdRaft() bool { return strings.HasPrefix(b.Spec, "etcdraft/") }

func (b bug) specFile() string { return "realworld/" + b.Spec + ".yaml" }

// scenario is the spec, built with the affected release.
func (b bug) scenario() string {
	if b.With == "" {
		return b.specFile()
	}
	return b.specFile() + "@with=" + b.With
}

// fixedScenario is a spec that is built with the fix. The bug must have one.
func (b bug) fixedScenario() string {
	if b.FixedSpec != "" {
		return "realworld/" + b.FixedSpec
	}
	module, _, _ := strings.Cut(b.With, ":")
	return b.specFile() + "@with=" + module + ":" + b.FixedIn
}

func (b bug) matchesFailure(property, detail string) bool {
	line, _, _ := strings.Cut(property+": "+detail, "\n")
	return regexp.MustCompile(b.Failure).MatchString(line)
}

// listPlans returns the bug's plan, followed by its variants.
func (b bug) listPlans() []string {
	variants, _ := filepath.Glob(plansDirectory + b.Name + ".*.json") // validate admits no metacharacters
	return append([]string{plansDirectory + b.Name + ".json"}, variants...)
}

func loadBugs() ([]bug, error) {
	data, err := os.ReadFile(dataFile)
	if err != nil {
		return nil, fmt.Errorf("%w; run this command in the repository's root", err)
	}
	bugs, err := parseBugs(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dataFile, err)
	}
	return bugs, addEtcdRaftResults(bugs)
}

func parseBugs(data []byte) (bugs []bug, err error) {
	decoder := yaml.NewDecoder(bytes.NewReader(data))
	decoder.KnownFields(true)
	if err := decoder.Decode(&bugs); err != nil {
		return nil, err
	}
	for i, b := range bugs {
		if slices.ContainsFunc(bugs[:i], func(other bug) bool { return other.Name == b.Name }) {
			return nil, fmt.Errorf("%s is listed twice", b.Name)
		}
		if err := b.validate(); err != nil {
			return nil, fmt.Errorf("entry %d (%s): %w", i+1, b.Name, err)
		}
	}
	return bugs, nil
}

var validName = regexp.MustCompile(`^[a-z0-9-]+$`)

func (b bug) validate() error {
	_, isKnownSweep := sweepMarks[b.FirstFind.Sweep]
	switch {
	case !validName.MatchString(b.Name):
		return errors.New("name must consist of lower-case letters, digits and hyphens")
	case slices.Contains([]string{b.Project, b.Title, b.Version, b.Spec}, ""):
		return errors.New("project, title, version and spec are required")
	case b.Failure == "" && !b.isEtcdRaft():
		return errors.New("failure is required")
	case (b.FixedIn == "") != (b.Page == ""):
		return errors.New("a fixed bug has both fixed_in and page, and an open one has neither")
	case b.FixedIn != "" && !b.isEtcdRaft() && b.FixedSpec == "" && strings.Count(b.With, ":") != 1:
		return errors.New("a fixed bug needs fixed_spec, unless with names exactly the module that was fixed")
	case !slices.Contains([]string{"", "yes", "no"}, b.SpecFirst):
		return errors.New("spec_first must be yes or no; omit it if unknown")
	case b.SpecFirst != "" && b.Evidence == "":
		return errors.New("spec_first requires evidence")
	case !isKnownSweep:
		return errors.New("first_find.sweep must be plain or 9fc9850; omit it for a default sweep")
	case b.isKnown() && (b.isCounted() || b.isHardening()):
		return errors.New("breaks and hardening classify new findings; omit them for a known bug")
	case !b.isKnown() && b.isCounted() == b.isHardening():
		return errors.New("a new finding needs either breaks, with a documented guarantee, or hardening, with a reason")
	case b.isCounted() && (b.Breaks.Guarantee == "" || b.Breaks.Trigger == "" || !strings.HasPrefix(b.Breaks.Source, "https://")):
		return errors.New("breaks needs the guarantee, the https URL of its source, and the trigger on default Linux")
	case b.Native.Dir != "" && b.Native.Test == "":
		return errors.New("native needs the name of a test")
	}
	_, failureErr := regexp.Compile(b.Failure)
	_, causeErr := regexp.Compile(b.Cause)
	return errors.Join(failureErr, causeErr)
}

// addEtcdRaftResults fills in the figures that "make realworld" measures.
func addEtcdRaftResults(bugs []bug) error {
	data, err := os.ReadFile(etcdRaftResults)
	if err != nil {
		return err
	}
	var results map[string]struct {
		Seed, Clean int
		CPUSeconds  float64 `json:"cpu_s"`
	}
	if err := json.Unmarshal(data, &results); err != nil {
		return fmt.Errorf("%s: %w", etcdRaftResults, err)
	}
	for i, b := range bugs {
		if r, ok := results[b.Name]; ok {
			bugs[i].FirstFind = firstFind{Seed: r.Seed, CPUSeconds: r.CPUSeconds}
			if r.Clean > 0 {
				bugs[i].Clean = strconv.Itoa(r.Clean)
			}
		}
	}
	return nil
}
