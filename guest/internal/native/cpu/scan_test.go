package cpu

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/internal/native/elftest"
)

func bare(code string) elftest.Function { return elftest.Function{Code: string(fromHex(code))} }

func named(code string) elftest.Function { return elftest.Function{Code: bare(code).Code, Name: "f"} }

func framed(code string) elftest.Function {
	return elftest.Function{Code: bare(code).Code, HasFDE: true}
}

func at(offsets ...uint64) []uint64 {
	for i := range offsets {
		offsets[i] += elftest.CodeOffset
	}
	return offsets
}

var longCode = strings.Repeat("4889c7", 100)

var scans = []struct {
	name string
	file []byte
	want Scan
}{
	{"script", []byte("#!/bin/sh\n"), Scan{NotELF: true}},
	{"all kinds", elftest.Build(framed("0fa2 0f01d0 480fc7f0 0fc7f8 f30fc7f8 0f31 0f01f9 c3")), Scan{Sites: at(0, 2, 6, 9, 13, 16, 18)}},
	{"symbol", elftest.Build(named("90 0fa2 c3")), Scan{Sites: at(1)}},
	{"in an immediate", elftest.Build(framed("b80fa20f31 c3")), Scan{}},
	{"across instructions", elftest.Build(framed("83e00f 31c0 c3")), Scan{}},
	{"after newer instructions", elftest.Build(framed("f30f1efa c5f877 c4e37bf0c00f 62f17c48114001 0fa2 c3")), Scan{Sites: at(20)}},
	{"after a skipped prefix", elftest.Build(framed("7401 f00fb10f 0fa2 c3")), Scan{Sites: at(6)}},
	{"in a switch", elftest.Build(framed("ffe0 0fa2 c3")), Scan{Sites: at(2)}},
	{"after data that would swallow it", elftest.Build(framed("eb01 b8 0fa2 9090 c3")), Scan{Sites: at(3)}},
	{"data in a function", elftest.Build(named("c3 0fa2")), Scan{Undecided: at(1)}},
	{"invalid data after a switch", elftest.Build(framed("ffe0 0fa2 06")), Scan{Undecided: at(2)}},
	{"data that overruns", elftest.Build(framed("ffe0 0fa2 b8")), Scan{Undecided: at(2)}},
	{"overlapping instructions", elftest.Build(framed("7401 b80fa29090 c3")), Scan{Undecided: at(3)}},
	{"table", elftest.Build(framed("c3"), bare("0fa2 0f31 c3")), Scan{Undecided: at(1, 3)}},
	{"called", elftest.Build(framed("e801000000 c3"), bare("0fa2 c3 0fa2")), Scan{Sites: at(6), Undecided: at(9)}},
	{"seemingly called", elftest.Build(framed("48b8 e804000000 000000 c3"), bare("0fa2 c3")), Scan{Undecided: at(11)}},
	{"operand in unknown code", elftest.Build(bare(longCode + "b80fa20000 c3")), Scan{}},
	{"opcode in unknown code", elftest.Build(bare(longCode + "0fa2 c3")), Scan{Undecided: at(300)}},
	{"unknown code after data", elftest.Build(bare(longCode + "c3 0000b8 0fa2 9090 c3")), Scan{Undecided: at(304)}},
}

func TestMatchesAreDecidedOnlyWithEvidence(t *testing.T) {
	for _, c := range scans {
		assert.Equal(t, c.want, ScanCode(c.file), c.name)
	}
}

func TestRealFilesNeedNoSectionHeaders(t *testing.T) {
	for _, path := range []string{"/proc/self/exe", "/lib64/ld-linux-x86-64.so.2"} {
		t.Run(path, func(t *testing.T) {
			file, err := os.ReadFile(path)
			scan := ScanCode(file)
			if err != nil || scan.NotELF {
				t.Skip("the host has no such file for amd64")
			}
			assert.NotEmpty(t, scan.Sites)
			assert.Equal(t, Scan{Sites: scan.Sites}, scan)
			assert.Equal(t, scan.Sites, ScanCode(elftest.WithoutSections(file)).Sites)
		})
	}
}

func FuzzScanCode(f *testing.F) {
	for _, c := range scans {
		f.Add(c.file)
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		scan := ScanCode(file)
		require.True(t, slices.IsSorted(scan.Sites) && slices.IsSorted(scan.Undecided))
		for _, offset := range slices.Concat(scan.Sites, scan.Undecided) {
			require.EqualValues(t, escape, file[offset])
			require.NotEqual(t, None, Emulate(file[offset:], &Registers{}, random, 0))
		}
	})
}

func BenchmarkScanLibc(b *testing.B) {
	file, err := os.ReadFile(hostLibc)
	if err != nil {
		b.Skip(err)
	}
	for b.Loop() {
		ScanCode(file)
	}
}
