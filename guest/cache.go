package guest

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"

	"github.com/tetratelabs/wazero"

	"github.com/seedbed-sim/seedbed/internal/host/cache"
)

// compileCached is compileImage with machine code cached in dir. Each program gets a wazero cache of its own, so that
// its files can be verified and evicted: wazero's checksum leaves out the table of function offsets, and a wrong offset
// crashes the process or silently runs other code.
func compileCached(image *image, code []byte, dir string) (engine, error) {
	users, err := cache.Default()
	if err != nil {
		return nil, err
	}
	hash := sha256.Sum256(code)
	entry, err := cache.Acquire(filepath.Join(dir, fmt.Sprintf("%x", hash[:16])))
	if err != nil {
		return nil, err
	}
	defer entry.Release()
	p, err := compileInto(entry, image, code)
	if filepath.Clean(dir) == users.Path(cache.MachineCode) {
		users.Trim()
	}
	if err != nil {
		// The cache may be to blame, as on a full disk. If the program is, the error comes again.
		return compileImage(image, code, nil)
	}
	return p, nil
}

func compileInto(entry *cache.Entry, image *image, code []byte) (engine, error) {
	unlock := entry.Lock()
	defer unlock()
	intact, err := entry.Verify()
	if err != nil {
		return nil, err
	}
	// Processes that start together wait for one of them to compile, but load the result in parallel.
	if intact {
		unlock()
	}
	compiled, err := wazero.NewCompilationCacheWithDir(entry.Dir)
	if err != nil {
		return nil, err
	}
	p, err := compileImage(image, code, compiled)
	if err != nil {
		return nil, err
	}
	if intact { // the code may have been for another CPU or another version of wazero
		defer entry.Lock()()
	}
	_ = entry.Seal() // a file without a checksum is compiled again next time
	return p, nil
}
