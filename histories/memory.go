package histories

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"runtime"
	"strconv"
)

// guard sees to it that a history is refused before it fills the memory, which would end the program without a word on why.
type guard struct {
	read int // bytes of the file
	seen int // of these, when it looked at the memory
}

// lookEvery is how many bytes of a file are read from one look to the next.
const lookEvery = 16 << 20

// countBytes counts what was read. Judging may take as much memory again as reading, so as much must be free.
func (g *guard) countBytes(n int) error {
	if g.read += n; g.read-g.seen < lookEvery {
		return nil
	}
	g.seen = g.read
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	taken := int64(m.Sys - m.HeapReleased)
	return g.checkMemory(taken, freeMemory(taken))
}

func (g *guard) checkMemory(taken, free int64) error {
	if taken <= free {
		return nil
	}
	return fmt.Errorf("the history is too long for this machine: %d MiB of it take %d MiB of memory, and %d MiB are free; check a part of it, or each key separately",
		g.read>>20, taken>>20, free>>20)
}

// freeMemory is how much this process may take besides what it has taken, as far as Linux tells; other systems are trusted to have
// enough.
func freeMemory(taken int64) int64 {
	free := int64(math.MaxInt64)
	if available, ok := readNumberAfter("/proc/meminfo", "MemAvailable:"); ok {
		free = available << 10
	}
	for _, group := range []string{"/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes"} {
		if most, ok := readNumberAfter(group, ""); ok { // what the group has in use tells nothing: it has files in it that are cached
			free = min(free, most-taken)
		}
	}
	most, ok := readNumberAfter("/proc/self/limits", "Max address space")
	if pages, ok2 := readNumberAfter("/proc/self/statm", ""); ok && ok2 {
		free = min(free, most-pages*int64(os.Getpagesize()))
	}
	return free
}

// readNumberAfter is the number that follows a name in a file; false if there is none.
func readNumberAfter(file, name string) (int64, bool) {
	data, err := os.ReadFile(file)
	_, rest, found := bytes.Cut(data, []byte(name))
	words := bytes.Fields(rest[:min(len(rest), 100)])
	if err != nil || !found || len(words) == 0 {
		return 0, false
	}
	n, err := strconv.ParseInt(string(words[0]), 10, 64)
	return n, err == nil
}
