package objfile

import (
	"cmp"
	"debug/elf"
	"slices"
	"sort"
	"strings"
)

// A Symbol is a function of .symtab or .dynsym. Its range is empty if its assembly source states no size.
type Symbol struct {
	Range
	name []byte // the string table, from the name on
}

func (s Symbol) Name() string { return stringAt(s.name, 0) }

// Symbols returns the functions in the order of their addresses.
func (f *File) Symbols() []Symbol { return f.symbols() }

// FindSymbol returns the innermost function whose size covers an address. Among aliases it prefers the public name: write to
// __libc_write.
func (f *File) FindSymbol(address uint64) (best Symbol, found bool) {
	const maxLookBack = 64 // over aliases and the labels within a function
	rank := func(s Symbol) int { return strings.IndexFunc(s.Name(), func(r rune) bool { return r != '_' }) }
	symbols := f.symbols()
	end := sort.Search(len(symbols), func(i int) bool { return symbols[i].Start > address })
	for _, s := range symbols[max(0, end-maxLookBack):end] {
		if !s.Contains(address) {
			continue
		}
		if !found || cmp.Or(cmp.Compare(best.Start, s.Start), rank(s)-rank(best), len(s.Name())-len(best.Name())) < 0 {
			best, found = s, true
		}
	}
	return best, found
}

func (f *File) readSymbols() []Symbol {
	dynamic := cut(f.dynamicTable(elf.DT_SYMTAB), 0, f.countDynamicSymbols()*elf.Sym64Size)
	symbols := appendFunctions(nil, dynamic, f.dynamicTable(elf.DT_STRTAB))
	for _, s := range f.sections {
		if elf.SectionType(s.Type) == elf.SHT_SYMTAB && s.Link < uint32(len(f.sections)) {
			symbols = appendFunctions(symbols, f.sectionBytes(s), f.sectionBytes(f.sections[s.Link]))
			break
		}
	}
	slices.SortFunc(symbols, func(a, b Symbol) int {
		return cmp.Or(cmp.Compare(a.Start, b.Start), cmp.Compare(a.End, b.End), len(a.name)-len(b.name))
	})
	return symbols
}

func appendFunctions(symbols []Symbol, table, names []byte) []Symbol {
	for r := (Reader{Rest: table}); len(r.Rest) >= elf.Sym64Size; {
		name := r.Uint32()
		kind := elf.ST_TYPE(r.Byte())
		r.Byte() // visibility
		section := elf.SectionIndex(r.Unsigned(2))
		address := r.Uint64()
		size := r.Uint64()
		if (kind == elf.STT_FUNC || kind == elf.STT_GNU_IFUNC) && section != elf.SHN_UNDEF {
			symbols = append(symbols, Symbol{Range{address, address + size}, skip(names, uint64(name))})
		}
	}
	return symbols
}

// countDynamicSymbols derives the length of .dynsym from its hash table, since only a section header would state it.
func (f *File) countDynamicSymbols() uint64 {
	if table := f.dynamicTable(elf.DT_HASH); table != nil {
		return uint64(uint32At(table, 1))
	}
	r := Reader{Rest: f.dynamicTable(elf.DT_GNU_HASH)}
	bucketCount := r.Unsigned(4)
	firstHashed := r.Unsigned(4)
	filterWords := r.Unsigned(4)
	r.Uint32() // the Bloom filter's shift
	r.Bytes(filterWords * wordBytes)
	var last uint64
	for buckets := r.split(4 * bucketCount); len(buckets.Rest) > 0; {
		last = max(last, buckets.Unsigned(4))
	}
	if last < firstHashed {
		return firstHashed
	}
	// The table ends with the chain of the highest bucket, and a chain ends with an odd hash.
	r.Bytes(4 * (last - firstHashed))
	for r.Uint32()&1 == 0 && !r.Failed {
		last++
	}
	return last + 1
}
