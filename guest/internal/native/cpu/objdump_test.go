package cpu

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"flag"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/internal/native/objfile"
	"github.com/seedbed-sim/seedbed/internal/testkit/testtier"
)

const hostLibc = "/lib/x86_64-linux-gnu/libc.so.6"

var objdumpFiles = flag.String("objdump", "/lib64/ld-linux-x86-64.so.2 "+hostLibc, "the `files` to compare with objdump")

func TestScanAgreesWithObjdump(t *testing.T) {
	testtier.Long(t)
	if _, err := exec.LookPath("objdump"); err != nil {
		t.Skip(err)
	}
	for path := range strings.FieldsSeq(*objdumpFiles) {
		t.Run(path, func(t *testing.T) { compareWithObjdump(t, path) })
	}
}

func compareWithObjdump(t *testing.T, path string) {
	data, err := os.ReadFile(path)
	if err != nil {
		t.Skip(err)
	}
	out, err := exec.CommandContext(t.Context(), "objdump", "-d", "--insn-width=15", path).Output()
	require.NoError(t, err)
	scan := ScanCode(data)
	s := scanner{file: objfile.Open(data)}
	toAddresses := func(offsets []uint64) (addresses []uint64) {
		for _, offset := range offsets {
			address, _ := s.file.AddressOf(offset)
			addresses = append(addresses, address)
		}
		return addresses
	}
	sites, undecided := toAddresses(scan.Sites), toAddresses(scan.Undecided)
	emulated := regexp.MustCompile(`(^| )(cpuid|xgetbv|rdrand|rdseed|rdpid|rdtscp?)( |$)`)
	var listed []uint64
	for lines := bufio.NewScanner(bytes.NewReader(out)); lines.Scan(); {
		line := lines.Text()
		fields := strings.Split(line, "\t")
		if len(fields) != 3 {
			continue
		}
		address, _ := strconv.ParseUint(strings.Trim(fields[0], " :"), 16, 64)
		code, _ := hex.DecodeString(strings.ReplaceAll(fields[1], " ", ""))
		const fwait = 0x9b // which objdump joins to the next instruction
		if d, ok := decode(s.file.BytesAt(address)); (!ok || d.Len != len(code)) && code[0] != fwait {
			_, inFunction := s.findFunction(address)
			assert.False(t, inFunction, "length %d for %s", d.Len, line)
		}
		if i := bytes.IndexByte(code, escape); i >= 0 && emulated.MatchString(fields[2]) {
			address += uint64(i)
			listed = append(listed, address)
			covered := slices.Contains(undecided, address)
			assert.True(t, covered || slices.Contains(sites, address), "missed %s", line)
		}
	}
	assert.Subset(t, listed, sites)
	t.Logf("objdump: %d, sites: %d, undecided: %x", len(listed), len(sites), undecided)
}
