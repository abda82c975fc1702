package objfile

import (
	"cmp"
	"debug/elf"
	"math"
	"slices"
	"sort"
	"strings"
)

// An FDE is a frame description entry of .eh_frame, together with its common information entry (CIE). It covers one function.
type FDE struct {
	Range
	CodeAlignment  uint64
	DataAlignment  uint64 // in two's complement
	ReturnRegister uint64
	Encoding       byte // of addresses, for Reader.Pointer
	SignalFrame    bool // the caller was interrupted, and made no call

	Initial, Instructions Reader // the call frame instructions of the CIE and of the FDE
}

// The DW_EH_PE encodings. A format in the low bits is combined with a base in the high bits.
const (
	encodingFormat = 0x0f
	encodingWord   = 0x00
	encodingULEB   = 0x01
	encodingUint16 = 0x02
	encodingUint32 = 0x03
	encodingUint64 = 0x04
	encodingSLEB   = 0x09
	encodingInt16  = 0x0a
	encodingInt32  = 0x0b
	encodingInt64  = 0x0c

	encodingAbsolute     = 0x00
	encodingPCRelative   = 0x10
	encodingDataRelative = 0x30
)

// Pointer reads an absolute or PC-relative address.
func (r *Reader) Pointer(encoding byte) uint64 {
	var base uint64
	switch encoding &^ encodingFormat {
	case encodingAbsolute:
	case encodingPCRelative:
		base = r.Address
	default:
		r.Fail()
	}
	switch encoding & encodingFormat {
	case encodingWord, encodingUint64, encodingInt64:
		return base + r.Uint64()
	case encodingULEB:
		return base + r.ULEB128()
	case encodingSLEB:
		return base + r.SLEB128()
	case encodingUint16:
		return base + r.Unsigned(2)
	case encodingUint32:
		return base + r.Unsigned(4)
	case encodingInt16:
		return base + r.Signed(2)
	case encodingInt32:
		return base + r.Signed(4)
	}
	r.Fail()
	return 0
}

// A frameIndex lists the FDEs in the order of their functions.
type frameIndex struct {
	count int
	entry func(i int) frameEntry
}

type frameEntry struct{ function, fde uint64 }

// FindFDE returns the entry that covers an address.
func (f *File) FindFDE(address uint64) (FDE, bool) {
	index := f.frameIndex()
	i := sort.Search(index.count, func(i int) bool { return index.entry(i).function > address })
	if i == 0 {
		return FDE{}, false
	}
	fde, ok := f.readFDE(index.entry(i - 1).fde)
	return fde, ok && fde.Contains(address)
}

// readFrameIndex uses the search table of .eh_frame_hdr in place. Static programs often lack it, and get one built.
func (f *File) readFrameIndex() frameIndex {
	const entryBytes = 8
	header := f.findProgramHeader(elf.PT_GNU_EH_FRAME)
	r := Reader{Rest: header.Bytes, Address: header.Address}
	version := r.Byte()
	framesEncoding := r.Byte()
	countEncoding := r.Byte()
	tableEncoding := r.Byte()
	framesAddress := r.Pointer(framesEncoding)
	count := r.Pointer(countEncoding)
	if version == 1 && !r.Failed && tableEncoding == encodingDataRelative|encodingInt32 && count <= uint64(len(r.Rest)/entryBytes) {
		field := func(i int) uint64 { return header.Address + uint64(int32(uint32At(r.Rest, uint64(i)))) }
		return frameIndex{int(count), func(i int) frameEntry { return frameEntry{field(2 * i), field(2*i + 1)} }}
	}
	if section, ok := f.findSection(".eh_frame"); ok {
		return f.buildFrameIndex(Reader{Rest: section.Bytes, Address: section.Address})
	}
	if version == 1 {
		return f.buildFrameIndex(f.readerAt(framesAddress))
	}
	return frameIndex{}
}

func (f *File) buildFrameIndex(frames Reader) frameIndex {
	var entries []frameEntry
	for {
		address := frames.Address
		if len(frames.splitRecord().Rest) == 0 {
			break
		}
		if fde, ok := f.readFDE(address); ok {
			entries = append(entries, frameEntry{fde.Start, address})
		}
	}
	slices.SortStableFunc(entries, func(a, b frameEntry) int { return cmp.Compare(a.function, b.function) })
	return frameIndex{len(entries), func(i int) frameEntry { return entries[i] }}
}

func (f *File) readerAt(address uint64) Reader {
	return Reader{Rest: f.BytesAt(address), Address: address}
}

// splitRecord returns the body of the next CIE or FDE.
func (r *Reader) splitRecord() Reader {
	length := r.Unsigned(4)
	if length == math.MaxUint32 {
		length = r.Uint64()
	}
	return r.split(length)
}

func (f *File) readFDE(address uint64) (FDE, bool) {
	frames := f.readerAt(address)
	r := frames.splitRecord()
	body := r.Address
	distanceToCIE := r.Unsigned(4)
	if distanceToCIE == 0 { // the record is a CIE itself
		return FDE{}, false
	}
	fde, augmented := f.readCIE(body - distanceToCIE)
	fde.Start = r.Pointer(fde.Encoding)
	fde.End = fde.Start + r.Pointer(fde.Encoding&encodingFormat)
	if augmented {
		r.Bytes(r.ULEB128())
	}
	fde.Instructions = r
	return fde, !r.Failed && !fde.Initial.Failed && fde.Start < fde.End
}

// readCIE returns the common fields of an FDE, and whether the FDE has augmentation data. An error sets Initial.Failed.
func (f *File) readCIE(address uint64) (fde FDE, augmented bool) {
	frames := f.readerAt(address)
	r := frames.splitRecord()
	id := r.Uint32()
	version := r.Byte()
	augmentation := stringAt(r.Rest, 0)
	r.Bytes(uint64(len(augmentation)) + 1)
	fde.CodeAlignment = r.ULEB128()
	fde.DataAlignment = r.SLEB128()
	fde.ReturnRegister = r.ULEB128() // a byte in version 1, which is the same for amd64's registers
	var data Reader
	letters, augmented := strings.CutPrefix(augmentation, "z")
	if augmented {
		data = r.split(r.ULEB128())
	}
	for _, letter := range letters {
		switch letter {
		case 'R':
			fde.Encoding = data.Byte()
		case 'S':
			fde.SignalFrame = true
		case 'L': // the encoding of exception tables
			data.Byte()
		case 'P': // the personality routine
			data.Pointer(data.Byte() & encodingFormat)
		default:
			data.Fail()
		}
	}
	if id != 0 || (version != 1 && version != 3) || data.Failed {
		r.Fail()
	}
	fde.Initial = r
	return fde, augmented
}
