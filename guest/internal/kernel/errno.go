package kernel

import (
	"io"

	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/wasi"
)

// errnoOf translates an error of a handler. Packages files, tcp and udp report theirs in WASI's numbers.
func errnoOf(err error) linux.Errno {
	switch err := err.(type) { //nolint:errorlint // errors of system calls are never wrapped, and this is a hot path
	case nil:
		return 0
	case linux.Errno:
		return err
	case wasi.Errno:
		if int(err) < len(fromWASI) && fromWASI[err] != 0 {
			return fromWASI[err]
		}
	}
	if err == io.EOF { //nolint:errorlint // likewise
		return 0
	}
	return linux.EIO
}

var fromWASI = [...]linux.Errno{
	wasi.EACCES:        linux.EACCES,
	wasi.EADDRINUSE:    linux.EADDRINUSE,
	wasi.EADDRNOTAVAIL: linux.EADDRNOTAVAIL,
	wasi.EAGAIN:        linux.EAGAIN,
	wasi.EBADF:         linux.EBADF,
	wasi.ECONNABORTED:  linux.ECONNABORTED,
	wasi.ECONNREFUSED:  linux.ECONNREFUSED,
	wasi.ECONNRESET:    linux.ECONNRESET,
	wasi.EEXIST:        linux.EEXIST,
	wasi.EFBIG:         linux.EFBIG,
	wasi.EHOSTUNREACH:  linux.EHOSTUNREACH,
	wasi.EINPROGRESS:   linux.EINPROGRESS,
	wasi.EINTR:         linux.EINTR,
	wasi.EINVAL:        linux.EINVAL,
	wasi.EIO:           linux.EIO,
	wasi.EISDIR:        linux.EISDIR,
	wasi.EMFILE:        linux.EMFILE,
	wasi.EMSGSIZE:      linux.EMSGSIZE,
	wasi.ENOENT:        linux.ENOENT,
	wasi.ENOMEM:        linux.ENOMEM,
	wasi.ENOSPC:        linux.ENOSPC,
	wasi.ENOSYS:        linux.ENOSYS,
	wasi.ENOTCONN:      linux.ENOTCONN,
	wasi.ENOTDIR:       linux.ENOTDIR,
	wasi.ENOTEMPTY:     linux.ENOTEMPTY,
	wasi.ENOTSUP:       linux.ENOTSUP,
	wasi.ENXIO:         linux.ENXIO,
	wasi.EPIPE:         linux.EPIPE,
	wasi.EROFS:         linux.EROFS,
	wasi.ETIMEDOUT:     linux.ETIMEDOUT,
	wasi.EXDEV:         linux.EXDEV,
}
