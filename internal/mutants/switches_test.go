package mutants

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

const calculator = `package main

import "runtime"

const base = 10

type box[T any] struct{ value T }

func (b *box[T]) put(_ int, value T) {
	b.value = value
}

func (box[T]) size() int {
	return 1
}

func sum[T int | uint](numbers ...T) (total T) {
	for _, n := range numbers {
		total += n
	}
	return
}

func rescue() {
	_ = recover()
}

func main() {
	var b box[int]
	b.put(0, sum(base, 2, 3))
	_, _, line, _ := runtime.Caller(0)
	println(b.value, b.size(), line)
}
`

func TestASwitchTurnsOnOneMutant(t *testing.T) {
	testtier.Long(t)
	mutant := func(name string, edits ...edit) *Mutant { return &Mutant{Name: name, file: "main.go", edits: edits} }
	forget, subtract := edit{"\tb.value = value\n", ""}, edit{"\t\ttotal += n\n", "\t\ttotal -= n\n"}
	switchable := []*Mutant{
		mutant("forget", forget),
		mutant("subtract", subtract),
		mutant("both", subtract, edit{"\tb.value = value\n", "\tb.value = any(2 * any(value).(int)).(T)\n"}),
	}
	alone := []*Mutant{
		mutant("constant", edit{"const base = 10\n", "const base = 11\n"}),
		mutant("half of it", forget, edit{"\treturn 1\n", "\treturn 2\n"}),
		mutant("recover", edit{"\t_ = recover()\n", "\tprintln(recover())\n"}),
		mutant("no Go", edit{"\treturn\n", "\treturn }\n"}),
		mutant("gone", edit{"\treturn 3\n", ""}),
	}
	files, have := addSwitches(append(alone, switchable...), func(string) (string, error) { return calculator, nil })
	require.Equal(t, switchable, have)
	assert.NotContains(t, files["main.go"], "half of it")

	root := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(root, "go.mod"), []byte("module calculator\n\ngo 1.26\n"), 0o666))
	overlay, err := writeOverlay(root, t.TempDir(), files)
	require.NoError(t, err)
	b := &Bench{Root: root, Main: ".", Workers: 1, dir: root}
	require.NoError(t, b.compile(t.Context(), "together", overlay))
	for on, want := range map[string]string{"": "15 1 31\n", "forget": "0 1 31\n", "subtract": "-15 1 31\n", "both": "-30 1 31\n"} {
		run := exec.CommandContext(t.Context(), filepath.Join(root, "together"))
		run.Env = append(os.Environ(), switchVariable+"="+on)
		out, err := run.CombinedOutput()
		require.NoError(t, err)
		assert.Equal(t, want, string(out), on)
	}
}
