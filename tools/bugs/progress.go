package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Each unfinished renewal has a directory with these files.
const (
	renewalsDirectory = "artefacts/renew"
	progressFile      = "progress.json"
	candidateFile     = "candidate.json"
)

// progress is the state from which an interrupted renewal resumes.
type progress struct {
	// Inputs is a hash of seedbed, the old plan and the bug's entry. A search with other inputs starts again.
	Inputs string

	Batches             int    // of nearby schedules
	Seeds               uint64 // the last that was swept
	NearbyCPU, SweepCPU time.Duration
	Rejected            int

	IsSweeping   bool // the latest batch was one of seeds
	HasCandidate bool // that batch has written candidateFile, which is yet to be examined
}

func (n *renewal) workFile(name string) string {
	return filepath.Join(renewalsDirectory, strings.TrimSuffix(filepath.Base(n.file), ".json"), name)
}

func (n *renewal) loadProgress() error {
	hash := sha256.New()
	fmt.Fprintln(hash, n.bug)
	for _, file := range []string{n.seedbed, n.file} {
		data, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		hash.Write(data)
	}
	inputs := fmt.Sprintf("%x", hash.Sum(nil))
	if err := readJSON(n.workFile(progressFile), &n.progress); err == nil && n.progress.Inputs == inputs {
		n.logf("resuming after %d batches of nearby schedules and %d seeds", n.progress.Batches, n.progress.Seeds)
		return nil
	}
	n.progress = progress{Inputs: inputs}
	if err := os.RemoveAll(n.workFile("")); err != nil {
		return err
	}
	return os.MkdirAll(n.workFile(""), 0o777)
}

func (n *renewal) saveProgress() error { return writeJSON(n.workFile(progressFile), n.progress) }

// planSummary is read without package nemesis, which knows only the faults of the packages that are linked in.
type planSummary struct {
	Scenario string
	Seed     uint64 `json:",string"`
	Faults   []struct{ Fault struct{ Kind string } }
}

func summarizePlan(file string) (p planSummary, err error) {
	err = readJSON(file, &p)
	return p, err
}

// reseedPlan copies a plan with another root seed.
func reseedPlan(target, source string, seed uint64) error {
	var fields map[string]json.RawMessage
	if err := readJSON(source, &fields); err != nil {
		return err
	}
	fields["seed"] = fmt.Appendf(nil, `"%d"`, seed)
	return writeJSON(target, fields)
}

func readJSON(file string, value any) error {
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	return json.Unmarshal(data, value)
}

func writeJSON(file string, value any) error {
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return writeAtomically(file, data)
}

func copyAtomically(target, source string) error {
	data, err := os.ReadFile(source)
	if err != nil {
		return err
	}
	return writeAtomically(target, data)
}

// writeAtomically leaves either the old or the new content if the process is killed.
func writeAtomically(file string, data []byte) error {
	temporary := file + ".tmp"
	defer os.Remove(temporary)
	if err := os.WriteFile(temporary, data, 0o666); err != nil {
		return err
	}
	return os.Rename(temporary, file)
}
