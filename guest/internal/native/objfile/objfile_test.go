package objfile

import (
	"bytes"
	"debug/elf"
	"os"
	"reflect"
	"runtime"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/internal/native/elftest"
)

const hostLibc = "/lib/x86_64-linux-gnu/libc.so.6"

func readHostFile(t *testing.T, path string) ([]byte, *elf.File) {
	data, err := os.ReadFile(path)
	if err != nil || Open(data) == nil {
		t.Skipf("the host has no %s for amd64", path)
	}
	file, err := elf.NewFile(bytes.NewReader(data))
	require.NoError(t, err)
	return data, file
}

// This test also notices when a new version of Go changes the layout of its tables.
func TestGoTableAgreesWithTheRuntime(t *testing.T) {
	data, reference := readHostFile(t, "/proc/self/exe")
	if reference.Type != elf.ET_EXEC {
		t.Skip("the test binary is relocated")
	}
	for _, f := range []*File{Open(data), Open(elftest.WithoutSections(data))} {
		entry := uint64(reflect.ValueOf(Open).Pointer())
		function, ok := f.FindGoFunction(entry)
		require.True(t, ok)
		require.Equal(t, entry, function.Start)
		for address := function.Start; address < function.End; address++ {
			want := runtime.FuncForPC(uintptr(address))
			if file, line := want.FileLine(uintptr(address)); line > 0 {
				got := function.Locate(address)
				require.Equal(t, file, got[0].File)
				require.Equal(t, line, got[0].Line)
				name, _, _ := bytes.Cut([]byte(want.Name()), []byte("[")) // the runtime elides type arguments
				require.Contains(t, got[0].Function, string(name))
				require.Equal(t, function.Name(), got[len(got)-1].Function)
			}
		}
	}
}

func TestDynamicSymbolsNeedNoSectionHeaders(t *testing.T) {
	for _, path := range []string{hostLibc, "/lib/x86_64-linux-gnu/libz.so.1"} { // with DT_HASH, and with only DT_GNU_HASH
		data, reference := readHostFile(t, path)
		symbols, err := reference.DynamicSymbols()
		require.NoError(t, err)
		f := Open(elftest.WithoutSections(data))
		assert.EqualValues(t, len(symbols)+1, f.countDynamicSymbols())
		want := symbols[slices.IndexFunc(symbols, func(s elf.Symbol) bool { return s.Size > 0 && (s.Name == "write" || s.Name == "inflate") })]
		last, _ := f.FindSymbol(want.Value + want.Size - 1)
		assert.Equal(t, want.Name, last.Name())
		beyond, _ := f.FindSymbol(want.Value + want.Size)
		assert.NotEqual(t, want.Name, beyond.Name())
	}
}

func TestBuiltFrameIndexEqualsTheLinkers(t *testing.T) {
	data, _ := readHostFile(t, hostLibc)
	f := Open(data)
	section, _ := f.findSection(".eh_frame")
	built := f.buildFrameIndex(Reader{Rest: section.Bytes, Address: section.Address})
	require.Positive(t, built.count)
	require.Equal(t, f.frameIndex().count, built.count)
	for i := range built.count {
		require.Equal(t, f.frameIndex().entry(i), built.entry(i))
	}
}
