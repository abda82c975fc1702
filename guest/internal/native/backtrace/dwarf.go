package backtrace

import (
	"bytes"
	"cmp"
	"debug/dwarf"
	"debug/elf"
	"math"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/native/objfile"
)

const (
	maxDebugBytes     = 1 << 30 // after decompression
	maxEntriesPerUnit = 1 << 22
)

type debugInfo struct {
	data       *dwarf.Data
	lineTables []byte
}

func readDebugInfo(content []byte) *debugInfo {
	defer ignorePanic()
	file, err := elf.NewFile(bytes.NewReader(content))
	if err != nil {
		return nil
	}
	var size uint64
	for _, s := range file.Sections {
		if strings.HasPrefix(s.Name, ".debug_") {
			size += min(s.Size, maxDebugBytes)
		}
	}
	lineSection := file.Section(".debug_line")
	if lineSection == nil || size >= maxDebugBytes {
		return nil
	}
	lineTables, err := lineSection.Data()
	if err != nil {
		return nil
	}
	data, err := file.DWARF()
	if err != nil {
		return nil
	}
	return &debugInfo{data, lineTables}
}

// locate is like Module.locate, but returns nothing for an address that DWARF does not describe.
func (d *debugInfo) locate(address uint64) []objfile.Location {
	defer ignorePanic()
	entries := d.data.Reader()
	unit, err := entries.SeekPC(address)
	if err != nil {
		return nil
	}
	offset, ok := unit.Val(dwarf.AttrStmtList).(int64)
	if !ok || offset < 0 || offset >= int64(len(d.lineTables)) || !hasPlausibleCounts(d.lineTables[offset:]) {
		return nil
	}
	lines, err := d.data.LineReader(unit)
	if err != nil || lines == nil {
		return nil
	}
	location := findLine(lines, address)
	functions := d.findFunctions(unit, entries, address)
	if len(functions) == 0 {
		return []objfile.Location{location}
	}
	var locations []objfile.Location
	for _, function := range slices.Backward(functions) {
		location.Function = d.findName(function)
		locations = append(locations, location)
		location = findCallSite(function, lines.Files())
	}
	return locations
}

// hasPlausibleCounts checks the numbers of directories and files in a line table of DWARF 5. debug/dwarf allocates by them
// unchecked, and running out of memory cannot be recovered from.
func hasPlausibleCounts(table []byte) bool {
	const formString, formStrp, formLineStrp = 0x08, 0x0e, 0x1f
	r := objfile.Reader{Rest: table}
	offsetBytes := uint64(4)
	if length := r.Uint32(); length == math.MaxUint32 {
		offsetBytes = 8
		r.Uint64()
	}
	if version := r.Unsigned(2); version < 5 {
		return true
	}
	r.Bytes(2 + offsetBytes + 5) // the sizes of addresses and of the header, and the parameters of the state machine
	opcodeBase := r.Unsigned(1)
	r.Bytes(opcodeBase - 1)
	directoryFields := r.Byte()
	r.ULEB128() // the content of the only field, which is the path
	form := r.ULEB128()
	for directories := r.ULEB128(); directories > 0 && !r.Failed; directories-- {
		switch form {
		case formString:
			path, _, _ := bytes.Cut(r.Rest, []byte{0})
			r.Bytes(uint64(len(path)) + 1)
		case formStrp, formLineStrp:
			r.Bytes(offsetBytes)
		default:
			return false
		}
	}
	for range r.Byte() { // the content and the form of each field of a file
		r.ULEB128()
		r.ULEB128()
	}
	files := r.ULEB128()
	return directoryFields == 1 && !r.Failed && files <= uint64(len(r.Rest))
}

// findLine reads the table in order, because LineReader.SeekPC assumes that its sequences ascend.
func findLine(lines *dwarf.LineReader, address uint64) objfile.Location {
	previous := dwarf.LineEntry{EndSequence: true}
	discarded := false // the linker moves the functions that it discards to address 0
	for row := (dwarf.LineEntry{}); lines.Next(&row) == nil; previous = row {
		if previous.EndSequence {
			discarded = row.Address == 0
		} else if !discarded && previous.Address <= address && address < row.Address && previous.File != nil {
			return objfile.Location{File: previous.File.Name, Line: previous.Line}
		}
	}
	return objfile.Location{}
}

// findFunctions returns the function around an address, and then the calls inlined there. The reader stands after unit's entry.
func (d *debugInfo) findFunctions(unit *dwarf.Entry, entries *dwarf.Reader, address uint64) (functions []*dwarf.Entry) {
	if !unit.Children {
		return nil
	}
	covers := func(r [2]uint64) bool { return r[0] != 0 && r[0] <= address && address < r[1] }
	depth := 1
	endDepth := 0 // the search ends with the children of the last match
	for n := 0; depth > endDepth && n < maxEntriesPerUnit; n++ {
		entry, err := entries.Next()
		if err != nil || entry == nil {
			break
		}
		if entry.Tag == dwarf.TagSubprogram || (entry.Tag == dwarf.TagInlinedSubroutine && len(functions) > 0) {
			if ranges, _ := d.data.Ranges(entry); slices.ContainsFunc(ranges, covers) {
				functions = append(functions, entry)
				endDepth = depth
			}
		}
		if entry.Children {
			depth++
		} else if entry.Tag == 0 {
			depth--
		}
	}
	return functions
}

// findName follows a function's references to its declaration. It prefers the linkage name, which has the namespaces.
func (d *debugInfo) findName(entry *dwarf.Entry) string {
	const maxReferences = 8
	entries := d.data.Reader()
	for n := 0; entry != nil && n < maxReferences; n++ {
		if name, ok := cmp.Or(entry.Val(dwarf.AttrLinkageName), entry.Val(dwarf.AttrName)).(string); ok {
			return demangleName(name)
		}
		origin, ok := cmp.Or(entry.Val(dwarf.AttrAbstractOrigin), entry.Val(dwarf.AttrSpecification)).(dwarf.Offset)
		if !ok {
			break
		}
		entries.Seek(origin)
		entry, _ = entries.Next()
	}
	return ""
}

func findCallSite(inlined *dwarf.Entry, files []*dwarf.LineFile) objfile.Location {
	file, ok := inlined.Val(dwarf.AttrCallFile).(int64)
	if !ok || file < 0 || file >= int64(len(files)) || files[file] == nil {
		return objfile.Location{}
	}
	line, _ := inlined.Val(dwarf.AttrCallLine).(int64)
	return objfile.Location{File: files[file].Name, Line: int(line)}
}
