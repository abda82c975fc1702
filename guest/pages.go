package guest

import (
	"bytes"
	"hash/maphash"
	"os"
	"slices"
	"sync"
)

// snapshotPageSize is the unit in which snapshots are compared, shared and restored.
const snapshotPageSize = 4096

var zeroPage [snapshotPageSize]byte

// page is a page of a snapshot. Its content is immutable, because other snapshots may share it.
type page struct {
	address int
	content *[snapshotPageSize]byte
}

// dataFile is the memory that a program has before it runs. Most of it is never written: the tables of functions, types and strings.
type dataFile struct {
	content []byte   // a multiple of pageSize; zeros follow
	file    *os.File // nil if there is none that processes could map
}

// newDataFile takes a program's data, which ends with a page of zeros.
func newDataFile(data []byte) *dataFile {
	d := &dataFile{content: data[:len(data)/pageSize*pageSize]}
	d.file, _ = store(d.content) // without a file, each process gets a copy
	return d
}

func (d *dataFile) close() {
	if d.file != nil {
		_ = d.file.Close()
	}
}

// loadInto resets the beginning of a memory.
func (d *dataFile) loadInto(memory []byte) error {
	if d.file == nil {
		copy(memory, d.content)
		return nil
	}
	return show(memory[:len(d.content)], d.file) // a new mapping drops the pages that the previous process wrote
}

// findChangedPages returns the pages of a memory that differ from the program's data, each as keep has copied it.
func (d *dataFile) findChangedPages(memory []byte, keep func([]byte) []byte) (changed []page) {
	for at := 0; at < len(memory); at += snapshotPageSize {
		initial := zeroPage[:]
		if at < len(d.content) {
			initial = d.content[at : at+snapshotPageSize]
		}
		if content := memory[at : at+snapshotPageSize]; !bytes.Equal(content, initial) {
			changed = append(changed, page{at, (*[snapshotPageSize]byte)(keep(content))})
		}
	}
	return changed
}

// pageStore holds one copy of each distinct page of a program's snapshots. They are outside the Go heap, which a sweep lets grow
// to nine times its live size.
type pageStore struct {
	mu     sync.Mutex
	byHash map[uint64][]byte
	chunks [][]byte
	unused []byte // of the last chunk
}

const pageChunkSize = 1 << 20

var pageHashSeed = maphash.MakeSeed()

// internPage returns a copy of a page that is valid until close.
func (s *pageStore) internPage(content []byte) []byte {
	hash := maphash.Bytes(pageHashSeed, content)
	s.mu.Lock()
	defer s.mu.Unlock()
	if known := s.byHash[hash]; bytes.Equal(known, content) {
		return known
	}
	if len(s.unused) == 0 {
		chunk, err := reserve(pageChunkSize)
		if err != nil {
			return slices.Clone(content)
		}
		s.chunks, s.unused = append(s.chunks, chunk), chunk
	}
	if s.byHash == nil {
		s.byHash = map[uint64][]byte{}
	}
	size := copy(s.unused, content)
	s.byHash[hash], s.unused = s.unused[:size], s.unused[size:]
	return s.byHash[hash]
}

func (s *pageStore) countBytes() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.byHash) * snapshotPageSize
}

func (s *pageStore) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, chunk := range s.chunks {
		release(chunk)
	}
	s.byHash, s.chunks, s.unused = nil, nil, nil
}
