package world

import (
	"crypto/sha256"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
	"os"
	"slices"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/guest/build"
	"github.com/seedbed-sim/seedbed/internal/contract/provenance"
)

// digest computes harness.Scenario.Digest from everything that a world reads from files, and collects Scenario.Programs.
type digest struct {
	hash.Hash
	programs *[]provenance.Program
	opened   map[programKey]*openedProgram // nodes, workload and clients are often one program
}

// programKey has the build options that distinguish the programs of a world.
type programKey struct {
	dir, pkg, tags, ldflags string
	covered                 bool
}

// newDigest starts with the world's own file. A world that was not read from one is part of the binary.
func (w *World) newDigest() digest {
	d := digest{sha256.New(), new([]provenance.Program), map[programKey]*openedProgram{}}
	_, _ = d.addFile(w.Name)
	return d
}

// addFile also returns a checksum of the file alone.
func (d digest) addFile(file string) (checksum uint32, err error) {
	f, err := os.Open(file)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	own := crc32.NewIEEE()
	_, err = io.Copy(io.MultiWriter(d, own), f)
	return own.Sum32(), err
}

func (d digest) noteProgram(built *build.Program) {
	p := provenance.Program{Package: built.Package, Go: built.Release, Modules: built.Modules}
	if !slices.ContainsFunc(*d.programs, p.Equal) {
		*d.programs = append(*d.programs, p)
	}
}

// finish adds the files that nodes are given, and returns the digest.
func (d digest) finish(nodes []guest.Options) string {
	for _, o := range nodes {
		fmt.Fprintf(d, "%q", o.Files) // in the order of the keys
	}
	return fmt.Sprintf("%x", d.Sum(nil)[:6])
}
