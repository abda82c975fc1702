package mutants

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
)

// program sweeps, with a mistake or without.
type program struct {
	file string
	on   string // the mutant whose switch is on, if the program has switches
}

// Planted runs the program with a mistake in it, and returns what it printed.
type Planted func(args ...string) ([]byte, error)

// Each plants the mutants, and calls do for one after the other until it fails. Of the bench it needs Root, Main, Workers and Doing.
func (b *Bench) Each(ctx context.Context, mutants []*Mutant, do func(m *Mutant, run Planted) error) error {
	done, err := b.folder()
	if err != nil {
		return err
	}
	defer done()
	b.maybeBuildTogether(ctx, mutants)
	for _, m := range mutants {
		program, err := b.build(ctx, &Outcome{Name: m.Name, Mutant: m}, m)
		if err == nil {
			err = do(m, func(args ...string) ([]byte, error) {
				out, _, err := b.command(ctx, b.dir, program, args...)
				return out, err
			})
		}
		if err != nil {
			return fmt.Errorf("%s: %w", m.Name, err)
		}
	}
	return nil
}

// maybeBuildTogether builds one program with a switch for each of the mutants that can have one. If that program does not compile, each
// mutant is built alone later, and the one that is to blame gets the error.
func (b *Bench) maybeBuildTogether(ctx context.Context, mutants []*Mutant) {
	b.together = nil
	swept := slices.DeleteFunc(slices.Clone(mutants), func(m *Mutant) bool { return m.Scenario == "" })
	files, have := addSwitches(swept, func(file string) (string, error) { return readSource(b.Root, file) })
	if len(have) < 2 {
		return
	}
	b.Doing(b.at, b.of, "building")
	if overlay, err := writeOverlay(b.Root, b.dir, files); err == nil && b.compile(ctx, "together", overlay) == nil {
		b.together = have
	}
}

// build returns a program with a mutant, or with none. The one with none has no switches: it is the source as it is.
func (b *Bench) build(ctx context.Context, o *Outcome, m *Mutant) (program, error) {
	if slices.Contains(b.together, m) {
		return program{file: filepath.Join(b.dir, "together"), on: m.Name}, nil
	}
	overlay, err := b.overlayFlags(m)
	if err != nil {
		return program{}, err
	}
	name := "mutant"
	if m == nil {
		name = "original" // it stays, so the go command links it once
	}
	b.doing(o, "building")
	return program{file: filepath.Join(b.dir, name)}, b.compile(ctx, name, overlay)
}

// compile builds the program into the bench's folder.
func (b *Bench) compile(ctx context.Context, name string, overlay []string) error {
	// Nobody debugs the program: without symbols it links in two thirds of the time. And no commit has its source.
	args := append([]string{"build", "-ldflags=-s", "-buildvcs=false", "-p=" + strconv.Itoa(b.Workers), "-o=" + filepath.Join(b.dir, name)}, overlay...)
	if _, _, err := b.command(ctx, b.Root, goCommand, append(args, b.Main)...); err != nil {
		return fmt.Errorf("it does not compile: %w", err)
	}
	return nil
}

var goCommand = program{file: "go"}

// overlayFlags is Overlay in the bench's folder, or nothing.
func (b *Bench) overlayFlags(m *Mutant) ([]string, error) {
	if m == nil {
		return nil, nil
	}
	return m.Overlay(b.Root, b.dir)
}

// Overlay writes the changed file of the module in root to a folder, and returns the flags that have the go command read it
// in place of the original.
func (m *Mutant) Overlay(root, dir string) ([]string, error) {
	original, err := readSource(root, m.file)
	if err != nil {
		return nil, err
	}
	text, err := m.apply(original)
	if err != nil {
		return nil, err
	}
	return writeOverlay(root, dir, map[string]string{m.file: text})
}

// writeOverlay writes texts to a folder, and returns the flags that have the go command take them for these files of the module in root.
func writeOverlay(root, dir string, texts map[string]string) ([]string, error) {
	replace := map[string]string{}
	for file, text := range texts {
		changed := filepath.Join(dir, fmt.Sprintf("changed%d.go", len(replace)))
		replace[filepath.Join(root, filepath.FromSlash(file))] = changed
		if err := os.WriteFile(changed, []byte(text), 0o666); err != nil {
			return nil, err
		}
	}
	data, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return nil, err
	}
	list := filepath.Join(dir, "overlay.json")
	return []string{"-overlay=" + list}, os.WriteFile(list, data, 0o666)
}

func readSource(root, file string) (string, error) {
	text, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(file)))
	return string(text), err
}
