// Package wasierr translates Linux's error numbers for the packages files, tcp and udp, whose API has WASI's.
package wasierr

import (
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/wasi" //nolint:staticcheck // the released wrappers return its errors
)

var fromLinux = [...]wasi.Errno{
	linux.EADDRINUSE:    wasi.EADDRINUSE,
	linux.EADDRNOTAVAIL: wasi.EADDRNOTAVAIL,
	linux.EAGAIN:        wasi.EAGAIN,
	linux.ECONNABORTED:  wasi.ECONNABORTED,
	linux.ECONNREFUSED:  wasi.ECONNREFUSED,
	linux.ECONNRESET:    wasi.ECONNRESET,
	linux.EEXIST:        wasi.EEXIST,
	linux.EFBIG:         wasi.EFBIG,
	linux.EINVAL:        wasi.EINVAL,
	linux.EISDIR:        wasi.EISDIR,
	linux.EMSGSIZE:      wasi.EMSGSIZE,
	linux.ENOENT:        wasi.ENOENT,
	linux.ENOSPC:        wasi.ENOSPC,
	linux.ENOTDIR:       wasi.ENOTDIR,
	linux.ENOTEMPTY:     wasi.ENOTEMPTY,
	linux.EPIPE:         wasi.EPIPE,
	linux.EROFS:         wasi.EROFS,
	linux.ETIMEDOUT:     wasi.ETIMEDOUT,

	// Package wasi lacks these.
	linux.EBUSY:        wasi.EINVAL,
	linux.ENAMETOOLONG: wasi.EINVAL,
}

// Translate returns the wasi.Errno for a linux.Errno, or EIO if there is none. It leaves other errors and nil as they are.
func Translate(err error) error {
	errno, ok := err.(linux.Errno) //nolint:errorlint // never wrapped, and errors.As would allocate
	switch {
	case !ok:
		return err
	case int(errno) < len(fromLinux) && fromLinux[errno] != 0:
		return fromLinux[errno]
	}
	return wasi.EIO
}
