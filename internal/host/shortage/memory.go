package shortage

import (
	"fmt"
	"io/fs"
	"math"
	"os"
	"path"
	"runtime/debug"
	"runtime/metrics"
	"strconv"
	"strings"
	"sync"
	"time"
)

// A Go process cannot recover from a failed allocation: the runtime prints all stacks, or the kernel kills it without a word. So a
// monitor measures the headroom, more often as it shrinks, and exits just before. A single allocation beyond the reserve outruns it.
const (
	addressReserve = 128 << 20 // two arenas of the Go heap
	memoryReserve  = 16 << 20
	// Below collectBelow of headroom, garbage is collected whenever another collectEvery has been used.
	collectBelow = 384 << 20
	collectEvery = 64 << 20

	fastestGrowth    = 8 // bytes per nanosecond
	shortestInterval = 5 * time.Millisecond
	longestInterval  = time.Second
)

var monitor struct {
	sync.Mutex
	timer     *time.Timer
	collected int64 // the headroom after the latest collection; 0 if there has been plenty since
}

// WatchMemory calls Exit if memory or address space is about to run out, now or at any later time. Call it again after mapping
// much of either. It has no effect without Linux's /proc.
func WatchMemory() {
	monitor.Lock()
	defer monitor.Unlock()
	host := os.DirFS("/")
	room := measureHeadroom(host, readIdleHeap())
	switch {
	case room.bytes >= collectBelow:
		monitor.collected = 0
	case monitor.collected == 0 || room.bytes < max(monitor.collected-collectEvery, 0):
		debug.FreeOSMemory()
		room = measureHeadroom(host, readIdleHeap())
		monitor.collected = room.bytes
	}
	if room.bytes < 0 {
		Exit(&Error{room.resource, fmt.Errorf("%s is %d MiB", room.limitName, room.limit>>20)})
	}
	interval := min(max(time.Duration(room.bytes/fastestGrowth), shortestInterval), longestInterval)
	if monitor.timer != nil {
		monitor.timer.Stop()
	}
	monitor.timer = time.AfterFunc(interval, WatchMemory)
}

// headroom is the distance to a limit of the host, less a reserve.
type headroom struct {
	bytes     int64
	resource  Resource
	limitName string
	limit     int64
}

// measureHeadroom returns that of the nearest limit. idleHeap is address space that the Go heap has mapped and can use again.
func measureHeadroom(host fs.FS, idleHeap int64) headroom {
	nearest := headroom{bytes: math.MaxInt64}
	consider := func(resource Resource, name string, limit, used int64) {
		if limit > 0 && limit-max(used, 0) < nearest.bytes {
			nearest = headroom{limit - max(used, 0), resource, name, limit}
		}
	}
	status := readText(host, "proc/self/status")
	limits := readText(host, "proc/self/limits")
	consider(AddressSpace, "ulimit -v", findSize(limits, "Max address space"), findSize(status, "VmSize:")-idleHeap+addressReserve)
	consider(AddressSpace, "ulimit -d", findSize(limits, "Max data size"), findSize(status, "VmData:")-idleHeap+addressReserve)

	// Free swap counts as room, even if a cgroup may not use it: an early exit would end a sweep that could have finished.
	system := readText(host, "proc/meminfo")
	swap := findSize(system, "SwapFree:")
	if available := findSize(system, "MemAvailable:"); available > 0 {
		total := findSize(system, "MemTotal:")
		consider(Memory, "its total", total, total-available-swap+memoryReserve)
	}
	used := findSize(status, "RssAnon:") - swap + memoryReserve
	_, group, _ := strings.Cut(readText(host, "proc/self/cgroup"), "0::")
	const cgroups = "sys/fs/cgroup"
	for dir := path.Join(cgroups, strings.TrimSpace(group)); strings.HasPrefix(dir, cgroups); dir = path.Dir(dir) {
		consider(Memory, "the cgroup's memory.max", findSize(readText(host, dir+"/memory.max"), ""), used)
	}
	return nearest
}

func readText(host fs.FS, name string) string {
	content, _ := fs.ReadFile(host, name) // a missing file states no limit
	return string(content)
}

// findSize returns the number of bytes after a label, or 0 if there is none, as for "unlimited".
func findSize(text, label string) int64 {
	_, rest, _ := strings.Cut(text, label)
	line, _, _ := strings.Cut(rest, "\n")
	number, unit, _ := strings.Cut(strings.TrimSpace(line), " ")
	size, _ := strconv.ParseInt(number, 10, 64)
	if unit == "kB" {
		return size << 10
	}
	return size
}

func readIdleHeap() int64 {
	samples := []metrics.Sample{{Name: "/memory/classes/heap/free:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(samples)
	return int64(samples[0].Value.Uint64() + samples[1].Value.Uint64())
}
