//go:build unix

package build

import (
	"time"

	"golang.org/x/sys/unix"
)

func readStamp(path string) (stamp, error) {
	var s unix.Stat_t
	err := unix.Stat(path, &s)
	return stamp{inode: s.Ino, size: s.Size, modified: time.Unix(s.Mtim.Unix()), changed: time.Unix(s.Ctim.Unix())}, err
}
