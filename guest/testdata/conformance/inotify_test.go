//go:build linux

package conformance

import (
	"encoding/binary"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

// takeEvents returns the queued events of an inotify descriptor, each as "watch:mask:name".
func takeEvents(fd int) (events []string) {
	b := make([]byte, 4096)
	n, _ := syscall.Read(fd, b)
	for b = b[:max(n, 0)]; len(b) > 0; {
		end := 16 + binary.LittleEndian.Uint32(b[12:])
		name := strings.TrimRight(string(b[16:end]), "\x00")
		events, b = append(events, fmt.Sprintf("%d:%x:%s", binary.LittleEndian.Uint32(b), binary.LittleEndian.Uint32(b[4:]), name)), b[end:]
	}
	return events
}

func TestInotifyReportsChanges(t *testing.T) {
	const changes = syscall.IN_ALL_EVENTS &^ (syscall.IN_OPEN | syscall.IN_ACCESS | syscall.IN_CLOSE_NOWRITE)
	s := enterScratch(t)
	fd, err := syscall.InotifyInit1(syscall.IN_NONBLOCK)
	s.ok(err, errorOf(syscall.InotifyAddWatch(fd, ".", changes)))
	defer syscall.Close(fd)
	s.put("f", "text")
	s.ok(os.Mkdir("d", 0o755))
	s.equal(takeEvents(fd), "[1:100:f 1:2:f 1:8:f 1:40000100:d]")
	s.ok(errorOf(syscall.InotifyAddWatch(fd, "f", changes)), os.Chmod("f", 0o600), os.Rename("f", "g"))
	s.equal(takeEvents(fd), "[1:4:f 2:4: 1:40:f 1:80:g 2:800:]")
	s.ok(errorOf(syscall.InotifyRmWatch(fd, 1)), os.Remove("g"))
	s.equal(takeEvents(fd), "[1:8000: 2:4: 2:400: 2:8000:]")
	s.fails(errorOf(syscall.InotifyRmWatch(fd, 2)), syscall.EINVAL)
	s.fails(errorOf(syscall.InotifyAddWatch(fd, "none", changes)), syscall.ENOENT)
}

func TestInotifyWakesAReader(t *testing.T) {
	s := enterScratch(t)
	fd, err := syscall.InotifyInit1(syscall.IN_NONBLOCK)
	s.ok(err, errorOf(syscall.InotifyAddWatch(fd, ".", syscall.IN_CREATE)))
	events := os.NewFile(uintptr(fd), "inotify")
	defer events.Close()
	s.ok(events.SetReadDeadline(time.Now().Add(10 * time.Second)))
	s.blocksUntil(func() error { return errorOf(events.Read(make([]byte, 100))) }, func() error { return os.Mkdir("d", 0o755) })
}
