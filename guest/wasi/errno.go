// Package wasi has the error numbers that programs compiled for wasip1 understand: those of snapshot preview 1.
//
// Deprecated: Real programs get Linux's error numbers, as in package syscall. Use this package only to compare the errors of
// guest/tcp, guest/udp and guest/files.
package wasi

import "fmt"

// Errno is an error as a program gets it. Zero is success, and never an error.
type Errno uint16

// The numbers that nodes answer with.
const (
	EACCES        Errno = 2
	EADDRINUSE    Errno = 3
	EADDRNOTAVAIL Errno = 4
	EAGAIN        Errno = 6
	EBADF         Errno = 8
	ECONNABORTED  Errno = 13
	ECONNREFUSED  Errno = 14
	ECONNRESET    Errno = 15
	EEXIST        Errno = 20
	EFBIG         Errno = 22
	EHOSTUNREACH  Errno = 23
	EINPROGRESS   Errno = 26
	EINTR         Errno = 27
	EINVAL        Errno = 28
	EIO           Errno = 29
	EISDIR        Errno = 31
	EMFILE        Errno = 33
	EMSGSIZE      Errno = 35
	ENOENT        Errno = 44
	ENOMEM        Errno = 48
	ENOSPC        Errno = 51
	ENOSYS        Errno = 52
	ENOTCONN      Errno = 53
	ENOTDIR       Errno = 54
	ENOTEMPTY     Errno = 55
	ENOTSUP       Errno = 58
	ENXIO         Errno = 60
	EPIPE         Errno = 64
	EROFS         Errno = 69
	ETIMEDOUT     Errno = 73
	EXDEV         Errno = 75
)

var texts = map[Errno]string{
	EACCES: "permission denied", EADDRINUSE: "address already in use", EADDRNOTAVAIL: "address not available", EAGAIN: "try again", EBADF: "bad descriptor",
	ECONNABORTED: "connection aborted", ECONNREFUSED: "connection refused", ECONNRESET: "connection reset by peer",
	EEXIST: "file exists", EFBIG: "file too large", EHOSTUNREACH: "host is unreachable", EINPROGRESS: "in progress", EINTR: "interrupted",
	EINVAL: "invalid argument", EIO: "input/output error", EISDIR: "is a directory", EMFILE: "too many open files", EMSGSIZE: "message too long", ENOENT: "no such file or directory", ENOMEM: "out of memory",
	ENOSPC: "no space left on device", ENOSYS: "not implemented", ENOTCONN: "not connected", ENOTDIR: "not a directory",
	ENOTEMPTY: "directory not empty", ENOTSUP: "not supported", ENXIO: "no such device or address", EPIPE: "broken pipe", EROFS: "read-only file system",
	ETIMEDOUT: "connection timed out", EXDEV: "cross-device link",
}

func (e Errno) Error() string {
	if text, known := texts[e]; known {
		return text
	}
	return fmt.Sprintf("errno %d", uint16(e))
}
