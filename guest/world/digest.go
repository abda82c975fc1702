package world

import (
	"crypto/sha256"
	"fmt"
	"hash"
	"io"
	"os"

	"github.com/seedbed-sim/seedbed/guest"
)

// digest computes harness.Scenario.Digest from everything that a world reads from files.
type digest struct{ hash.Hash }

// newDigest starts with the world's own file. A world that was not read from one is part of the binary.
func (w *World) newDigest() digest {
	d := digest{sha256.New()}
	_ = d.addFile(w.Name)
	return d
}

func (d digest) addFile(file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = io.Copy(d, f)
	return err
}

// finish adds the files that nodes are given, and returns the digest.
func (d digest) finish(nodes []guest.Options) string {
	for _, o := range nodes {
		fmt.Fprintf(d, "%q", o.Files) // in the order of the keys
	}
	return fmt.Sprintf("%x", d.Sum(nil)[:6])
}
