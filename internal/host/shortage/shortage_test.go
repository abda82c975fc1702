package shortage

import (
	"errors"
	"io/fs"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
)

func TestShortagesAreToldFromOtherErrors(t *testing.T) {
	for output, want := range map[string]string{
		"# p\ncompile: writing output: write $WORK/b1/_pkg_.a: no space left on device\n": "disk space",
		"go: open /src/go.mod: too many open files":                                       "file descriptors",
		"p: /go/pkg/tool/linux_amd64/compile: signal: killed":                             "memory",
		"fatal error: runtime: out of memory\n\nruntime stack:":                           "memory",
	} {
		assert.ErrorContains(t, FindInOutput(output), "the host is out of "+want)
	}
	assert.NoError(t, FindInOutput(`./a.go:3:2: "fatal error: out of memory: too many open files" (untyped string constant) is not used`))
	assert.ErrorContains(t, Find(&fs.PathError{Op: "write", Path: "a", Err: syscall.ENOSPC}), "out of disk space (write a: ")
	assert.NoError(t, Find(errors.Join(syscall.ENOENT, syscall.EACCES)))
	assert.NoError(t, Find(nil))
}

func TestHeadroomIsThatOfTheNearestLimit(t *testing.T) {
	const mib, idleHeap = 1 << 20, 100 << 20
	host := fstest.MapFS{
		"proc/self/status":                {Data: []byte("VmSize:\t 4096000 kB\nRssAnon:\t  102400 kB\n")},
		"proc/self/cgroup":                {Data: []byte("0::/ci/job\n")},
		"sys/fs/cgroup/ci/job/memory.max": {Data: []byte("max\n")},
	}
	assert.Empty(t, measureHeadroom(host, idleHeap).limitName)
	for _, c := range []struct {
		file, content string
		want          int64
	}{
		{"proc/meminfo", "MemTotal: 8192000 kB\nMemAvailable: 2048000 kB\nSwapFree: 0 kB\n", 2000*mib - memoryReserve},
		{"sys/fs/cgroup/ci/memory.max", "1048576000\n", 900*mib - memoryReserve},
		{"proc/self/limits", "Max data size  unlimited  unlimited  bytes\nMax address space  4194304000  unlimited  bytes\n", idleHeap - addressReserve},
	} {
		host[c.file] = &fstest.MapFile{Data: []byte(c.content)}
		assert.Equal(t, c.want, measureHeadroom(host, idleHeap).bytes, c.file)
	}
}
