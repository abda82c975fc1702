package cpu

import (
	"bytes"
	"encoding/hex"
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest/internal/native/elftest"
)

func fromHex(s string) []byte {
	b, err := hex.DecodeString(strings.ReplaceAll(s, " ", ""))
	if err != nil {
		panic(err)
	}
	return b
}

func random() uint64 { return 0x1122334455667788 }

func TestInstructionsAreEmulated(t *testing.T) {
	const ones = math.MaxUint64
	before := Registers{AX: 1<<32 | 1, BX: ones, CX: 1 << 32, DX: ones, R9: ones, Flags: 0xed6}
	for _, c := range []struct {
		code   string
		kind   Instruction
		effect func(*Registers)
	}{
		{"0f31", ReadsTSC, func(r *Registers) { r.AX, r.DX = 6, 5 }},
		{"0f01f9", ReadsTSC, func(r *Registers) { r.AX, r.DX, r.CX = 6, 5, 0 }},
		{"0fa2", ReadsCPUID, func(r *Registers) { r.AX, r.BX, r.CX, r.DX = 0x800f12, 0x10800, 0x3ed83203, 0x078bfbff }},
		{"0f01d0", ReadsXCR, func(r *Registers) { r.AX, r.DX = 7, 0 }},
		{"0fc7f3", ReadsRandom, func(r *Registers) { r.BX, r.Flags = 0x55667788, 0x603 }},
		{"66 0fc7f3", ReadsRandom, func(r *Registers) { r.BX, r.Flags = 0xffffffffffff7788, 0x603 }},
		{"49 66 0fc7f3", ReadsRandom, func(r *Registers) { r.BX, r.Flags = 0xffffffffffff7788, 0x603 }},
		{"66 49 0fc7f9", ReadsRandom, func(r *Registers) { r.R9, r.Flags = random(), 0x603 }},
		{"f3 41 0fc7f9", ReadsCore, func(r *Registers) { r.R9 = 0 }},
	} {
		plain := fromHex(c.code)
		want := before
		want.IP = uint64(len(plain))
		c.effect(&want)
		for _, code := range [][]byte{plain, bytes.Replace(plain, []byte{escape}, []byte{Patch}, 1)} {
			r := before
			assert.Equal(t, c.kind, Emulate(code, &r, random, 5<<32|6), "% x", code)
			assert.Equal(t, want, r, "% x", code)
		}
	}
}

func TestOtherInstructionsAreLeftAlone(t *testing.T) {
	for _, code := range []string{"", "f4", "90a2", "0f05", "0f01", "0fc70f", "f00fa2", "f30fc7f0", "0f01d0", strings.Repeat("66", 14) + "0fa2"} {
		r := Registers{CX: 2}
		assert.Equal(t, None, Emulate(fromHex(code), &r, nil, 1), code)
		assert.Equal(t, Registers{CX: 2}, r, code)
	}
}

func TestFixedCPUHidesNewerFeatures(t *testing.T) {
	l := queryCPUID(0, 0)
	assert.Equal(t, "AuthenticAMD", string(elftest.Encode([]uint32{l.bx, l.dx, l.cx})))
	assert.Equal(t, cpuidResult{bx: 0x128}, queryCPUID(7, 0), "BMI1, AVX2 and BMI2")
	assert.Zero(t, queryCPUID(7, 1))
	assert.Zero(t, queryCPUID(13, 1), "XSAVEC")
	assert.Equal(t, uint32(0x21), queryCPUID(0x80000001, 0).cx)
}

func TestMissingFeaturesAreNamed(t *testing.T) {
	announced := []feature{{name: "AVX", onHost: true}, {name: "AVX2"}, {name: "FMA"}}
	assert.NoError(t, checkFeatures(announced[:1]))
	assert.ErrorContains(t, checkFeatures(announced), "lacks AVX2, FMA;")
}

var accesses = []struct {
	name, code string
	want       []uint64
}{
	{"pause", "f390", nil},
	{"endbr64", "f30f1efa", nil},
	{"lfence", "0faee8", nil},
	{"nopw", "66 2e 0f1f840000000000", nil},
	{"lea", "488d0418", nil},
	{"vzeroupper", "c5f877", nil},
	{"mov -8(rax,rbx,4)", "8b4498f8", []uint64{0x1078}},
	{"mov -0x100(rax)", "8b8000ffffff", []uint64{0xf00}},
	{"cmpl $1,-16(rip)", "833df0ffffff01", []uint64{0x4ff7}},
	{"mov fs:-8", "64488b0425f8ffffff", []uint64{0x6ff8}},
	{"mov gs:(rbx)", "658b03", []uint64{0x8020}},
	{"mov (r12d)", "67418b0424", []uint64{0x80000000}},
	{"movabs", "48a3 0000008001000000", []uint64{0x180000000}},
	{"lock cmpxchg16b (rax)", "f0480fc708", []uint64{0x1000}},
	{"bts rcx,(rax)", "480fab08", []uint64{0xf78}},
	{"movsd (rax),xmm0", "f20f1000", []uint64{0x1000}},
	{"push (rax)", "ff30", []uint64{0x2ff8, 0x1000}},
	{"pop (rsp)", "8f0424", []uint64{0x3000, 0x3008}},
	{"call", "e800000000", []uint64{0x2ff8}},
	{"padded call", "666648e800000000", []uint64{0x2ff8}},
	{"ret", "c3", []uint64{0x3000}},
	{"leave", "c9", []uint64{0x4000}},
	{"vpshufd $1,16(rip)", "c5fd70051000000001", []uint64{0x5019}},
	{"vmovdqu (rax,r12,2)", "c4a17e7f0460", []uint64{0x300001000}},
	{"shlx -1(r12)", "c4c279f74424ff", []uint64{0x17fffffff}},
	{"adcx (rax)", "660f38f600", []uint64{0x1000}},
}

func TestMemoryOperandsAreComputed(t *testing.T) {
	r := Registers{AX: 0x1000, BX: 0x20, CX: 1<<64 - 1025, R12: 0x180000000, SP: 0x3000, BP: 0x4000, IP: 0x5000, FSBase: 0x7000, GSBase: 0x8000}
	for _, c := range accesses {
		code := fromHex(c.code)
		addresses, ok := MemoryOperands(code, &r)
		assert.True(t, ok, c.name)
		assert.Equal(t, c.want, addresses, c.name)
		_, ok = MemoryOperands(code[:len(code)-1], &r)
		assert.False(t, ok, "truncated %s", c.name)
	}
}

func TestUnboundedAccessesAreRefused(t *testing.T) {
	for name, code := range map[string]string{
		"rep stos": "f348ab", "movsd": "a5", "xlat": "d7", "enter": "c8000001", "syscall": "0f05", "invalid": "06",
		"xsave": "0fae20", "xsavec": "0fc720", "fxsave": "480fae00", "fnsave": "dd30", "clzero": "0f01fc", "pushw": "6650",
		"maskmovdqu": "660ff7c1", "vmaskmovdqu": "c5f9f7c1", "gather": "c4e269900408", "EVEX": "62f17c48114001", "movdir64b": "660f38f803",
	} {
		_, ok := MemoryOperands(fromHex(code), &Registers{})
		assert.False(t, ok, name)
	}
}

func FuzzDecode(f *testing.F) {
	for _, c := range accesses {
		f.Add(fromHex(c.code))
	}
	f.Fuzz(func(t *testing.T, code []byte) {
		var r Registers
		addresses, _ := MemoryOperands(code, &r)
		require.LessOrEqual(t, len(addresses), 2)
		require.Zero(t, r)
		d, ok := decode(code)
		if ok {
			require.True(t, d.prefixes.length < d.Len && d.Len <= min(len(code), MaxInstructionBytes), "length %d", d.Len)
		}
		if Emulate(code, &r, random, 0) != None && ok && d.Op.String() != "HLT" {
			require.Equal(t, uint64(d.Len), r.IP)
		}
	})
}
