package guest

import (
	"cmp"
	"fmt"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel"
)

// Limits bound, in bytes, the data that the host keeps for one node. A program that exceeds one is ended; see Ended.Exhausted.
type Limits struct {
	Disk         int64 // data in files, without holes and preallocated ranges; 0 means 512 MiB
	SharedMemory int64 // likewise in /dev/shm and in files of memfd_create; 0 means 256 MiB
	Output       int64 // printed in a whole run, and half of it without a pause; 0 means 128 MiB
}

const (
	defaultDiskLimit         = 512 << 20
	defaultSharedMemoryLimit = 256 << 20
	defaultOutputLimit       = 128 << 20
)

func (l Limits) withDefaults() Limits {
	return Limits{
		Disk:         cmp.Or(l.Disk, defaultDiskLimit),
		SharedMemory: cmp.Or(l.SharedMemory, defaultSharedMemoryLimit),
		Output:       cmp.Or(l.Output, defaultOutputLimit),
	}
}

// The symptoms of exits that seedbed causes. Saved findings have them in their signatures, so they are frozen, unlike the
// messages in Ended.Why. A # stands for any number.
const (
	endlessSymptom = "it computes without a pause, in " // and the stack
	signalSymptom  = "signal #"
	memorySymptom  = "it asked for more than # MiB of memory"
	countSymptom   = "it has more than # " // and the resource
	burstSymptom   = "it printed more than %s without a pause"
)

// excessSymptoms are frozen likewise, by the name of the limit.
var excessSymptoms = map[string]string{
	"shm":    "it stored more than %s in /dev/shm; if that is intended, raise limits.shm",
	"disk":   "it stored more than %s on its disk; if that is intended, raise limits.disk",
	"output": "its output exceeded %s; if that is intended, raise limits.output",
}

func (l Limits) describeOverflow(o *kernel.Overflow) *exhausted {
	if o.InMemory {
		return describeExcess("shm", "it stored more than %s in /dev/shm", l.SharedMemory)
	}
	return describeExcess("disk", "it stored more than %s on its disk", l.Disk)
}

// describeExcess takes the name that a limit has in a cluster spec, and a format for its size.
func describeExcess(name, format string, limit int64) *exhausted {
	size := formatSize(limit)
	return &exhausted{name, fmt.Sprintf(format, size) + "; if that is intended, raise limits." + name, fmt.Sprintf(excessSymptoms[name], size)}
}

func formatSize(bytes int64) string {
	if bytes%(1<<20) == 0 {
		return fmt.Sprintf("%d MiB", bytes>>20)
	}
	return fmt.Sprintf("%d KiB", bytes>>10)
}
