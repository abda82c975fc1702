package cache

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"sync"
)

// pins keeps the entries of PinExecutable reachable: a collected one would lose its lock.
var pins sync.Map

// PinExecutable returns a file with this content, which nothing replaces or evicts until the process exits.
func PinExecutable(content []byte) (string, error) {
	c, err := Default()
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(content)
	directory := filepath.Join(c.Path(Programs), fmt.Sprintf("%x", sum[:10]))
	entry, err := Acquire(directory)
	if err != nil {
		return "", err
	}
	if _, pinned := pins.LoadOrStore(directory, entry); pinned {
		defer entry.Release()
	}
	file, err := entry.Put("executable", content)
	if err != nil {
		return "", err
	}
	return file, os.Chmod(file, 0o755)
}
