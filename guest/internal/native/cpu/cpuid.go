package cpu

import (
	"encoding/binary"
	"fmt"
	"runtime"
	"strings"

	host "golang.org/x/sys/cpu"
)

// The fixed CPU has one core, and the features of x86-64-v3 with AES and PCLMUL. Libraries choose their code by these values, so
// a change to any of them changes the runs of native programs.
const (
	vendor    = "AuthenticAMD" // whose cache leaves are simpler than Intel's
	brand     = "seedbed virtual x86-64-v3 CPU"
	signature = 0x800f12 // family 17h, model 1, stepping 2
	topology  = 0x010800 // APIC ID 0, one logical processor, and cache lines of 64 bytes

	baselineFeatures         = 0x078bfbff // FPU to SSE2, as on every x86-64 CPU
	baselineExtendedFeatures = 0x28100800 // syscall, NX, rdtscp and long mode

	level1Cache  = 0x20080140 // 32 KiB, 8 ways
	level2Cache  = 0x02006140 // 512 KiB, 8 ways
	level3Cache  = 0x00808140 // 16 MiB, 16 ways
	addressSizes = 48<<8 | 48

	// The real xsave obeys the host's XCR0, so the announced size leaves room for AVX-512 and PKRU. XSAVEC is hidden, because
	// glibc would then add up the sizes of the announced components instead.
	enabledState   = 0b111 // XCR0: x87, SSE and AVX
	xsaveBytes     = 2752
	avxComponent   = 2
	avxStateBytes  = 256
	avxStateOffset = 576
)

const (
	leafVendor             = 0
	leafFeatures           = 1
	leafStructuredFeatures = 7
	leafXSAVE              = 13
	leafExtendedVendor     = 0x80000000
	leafExtendedFeatures   = 0x80000001
	leafBrand              = 0x80000002 // and the next two
	leafLevel1Cache        = 0x80000005
	leafOuterCaches        = 0x80000006
	leafAddressSizes       = 0x80000008
)

// A feature is announced by a bit of ECX, or of EBX in leafStructuredFeatures.
type feature struct {
	name      string
	leaf, bit uint32
	onHost    bool
}

var features = []feature{
	{"SSE3", leafFeatures, 0, host.X86.HasSSE3},
	{"PCLMULQDQ", leafFeatures, 1, host.X86.HasPCLMULQDQ},
	{"SSSE3", leafFeatures, 9, host.X86.HasSSSE3},
	{"FMA", leafFeatures, 12, host.X86.HasFMA},
	{"CMPXCHG16B", leafFeatures, 13, host.X86.HasCX16},
	{"SSE4.1", leafFeatures, 19, host.X86.HasSSE41},
	{"SSE4.2", leafFeatures, 20, host.X86.HasSSE42},
	{"MOVBE", leafFeatures, 22, host.X86.HasMOVBE},
	{"POPCNT", leafFeatures, 23, host.X86.HasPOPCNT},
	{"AES", leafFeatures, 25, host.X86.HasAES},
	{"XSAVE", leafFeatures, 26, host.X86.HasXSAVE},
	{"OSXSAVE", leafFeatures, 27, host.X86.HasOSXSAVE},
	{"AVX", leafFeatures, 28, host.X86.HasAVX},
	{"F16C", leafFeatures, 29, host.X86.HasF16C},
	{"BMI1", leafStructuredFeatures, 3, host.X86.HasBMI1},
	{"AVX2", leafStructuredFeatures, 5, host.X86.HasAVX2},
	{"BMI2", leafStructuredFeatures, 8, host.X86.HasBMI2},
	{"LAHF", leafExtendedFeatures, 0, host.X86.HasLAHF},
	{"LZCNT", leafExtendedFeatures, 5, host.X86.HasLZCNT},
}

// CheckHost returns an error that names the features of the fixed CPU that the host lacks.
func CheckHost() error {
	if runtime.GOARCH != "amd64" {
		return fmt.Errorf("native programs need an amd64 host, and this one is %s", runtime.GOARCH)
	}
	return checkFeatures(features)
}

func checkFeatures(announced []feature) error {
	var missing []string
	for _, f := range announced {
		if !f.onHost {
			missing = append(missing, f.name)
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("this CPU lacks %s; native programs need x86-64-v3 with AES and PCLMULQDQ", strings.Join(missing, ", "))
	}
	return nil
}

type cpuidResult struct{ ax, bx, cx, dx uint32 }

// queryCPUID answers cpuid. Unknown leaves are zero, as on AMD's processors.
func queryCPUID(leaf, subleaf uint32) cpuidResult {
	switch leaf {
	case leafVendor:
		return describeVendor(leafXSAVE)
	case leafFeatures:
		return cpuidResult{signature, topology, featureBits(leaf), baselineFeatures}
	case leafStructuredFeatures:
		if subleaf == 0 {
			return cpuidResult{bx: featureBits(leaf)}
		}
	case leafXSAVE:
		switch subleaf {
		case 0:
			return cpuidResult{ax: enabledState, bx: xsaveBytes, cx: xsaveBytes}
		case avxComponent:
			return cpuidResult{ax: avxStateBytes, bx: avxStateOffset}
		}
	case leafExtendedVendor:
		return describeVendor(leafAddressSizes)
	case leafExtendedFeatures:
		return cpuidResult{ax: signature, cx: featureBits(leaf), dx: baselineExtendedFeatures}
	case leafBrand, leafBrand + 1, leafBrand + 2:
		i := 4 * int(leaf-leafBrand)
		return cpuidResult{packWord(brand, i), packWord(brand, i+1), packWord(brand, i+2), packWord(brand, i+3)}
	case leafLevel1Cache:
		return cpuidResult{cx: level1Cache, dx: level1Cache}
	case leafOuterCaches:
		return cpuidResult{cx: level2Cache, dx: level3Cache}
	case leafAddressSizes:
		return cpuidResult{ax: addressSizes}
	}
	return cpuidResult{}
}

func describeVendor(lastLeaf uint32) cpuidResult {
	return cpuidResult{ax: lastLeaf, bx: packWord(vendor, 0), dx: packWord(vendor, 1), cx: packWord(vendor, 2)}
}

func featureBits(leaf uint32) (bits uint32) {
	for _, f := range features {
		if f.leaf == leaf {
			bits |= 1 << f.bit
		}
	}
	return bits
}

// packWord returns the ith group of four bytes of a string that is padded with zeros.
func packWord(s string, i int) uint32 {
	var b [4]byte
	copy(b[:], s[min(4*i, len(s)):])
	return binary.LittleEndian.Uint32(b[:])
}
