package build

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// stamp identifies a version of a file without reading it.
type stamp struct {
	inode    uint64
	size     int64
	modified time.Time
	changed  time.Time // ctime, which tools that preserve the modification time cannot set back
}

func (s stamp) String() string {
	return fmt.Sprint(s.inode, s.size, s.modified.UnixNano(), s.changed.UnixNano())
}

// predates reports whether the file was certainly last changed before t.
func (s stamp) predates(t time.Time) bool {
	if s.changed.Nanosecond() == 0 { // the file system rounds down, FAT to even seconds
		t = t.Add(-2 * time.Second)
	}
	return s.changed.Before(t)
}

// input is a set of files that a build depends on.
type input struct {
	Kind    inputKind
	Path    string
	Pattern string `json:",omitempty"`
}

type inputKind string

const (
	fileInput    inputKind = "file"    // may be absent
	packageInput inputKind = "package" // the source files in a directory, without tests
	testsInput   inputKind = "tests"   // the same with tests
	embedInput   inputKind = "embed"   // the trees in a directory that Pattern matches
)

// sourceExtensions are those that the go command considers in a package. Logs and findings beside them must not cause a build.
var sourceExtensions = strings.Fields(".go .s .S .sx .h .hh .hpp .hxx .c .cc .cpp .cxx .m .f .F .for .f90 .swig .swigcxx .syso .pgo")

var errUnsettled = errors.New("an input has changed during the build")

// fingerprint hashes the names and stamps of the input's files. It fails if one of them does not predate the build's start: the go
// command may have read another version.
func (in input) fingerprint(start time.Time) (string, error) {
	files, err := in.listFiles()
	if err != nil {
		return "", err
	}
	hash := sha256.New()
	for _, file := range files {
		switch s, err := readStamp(file); {
		case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR):
		case err != nil:
			return "", err
		case !s.predates(start):
			return "", errUnsettled
		default:
			fmt.Fprintln(hash, file, s)
		}
	}
	return fmt.Sprintf("%x", hash.Sum(nil)[:16]), nil
}

func (in input) listFiles() ([]string, error) {
	switch in.Kind {
	case fileInput:
		return []string{in.Path}, nil
	case embedInput:
		return listEmbedded(in.Path, in.Pattern)
	default:
		return listSources(in.Path, in.Kind == testsInput)
	}
}

func listSources(dir string, withTests bool) (files []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if slices.Contains(sourceExtensions, filepath.Ext(e.Name())) && (withTests || !strings.HasSuffix(e.Name(), "_test.go")) {
			files = append(files, filepath.Join(dir, e.Name()))
		}
	}
	return files, err
}

// listEmbedded includes hidden files and directories themselves, which at worst causes a needless build.
func listEmbedded(dir, pattern string) (files []string, err error) {
	tree := os.DirFS(dir)
	roots, err := fs.Glob(tree, strings.TrimPrefix(pattern, "all:"))
	for _, root := range roots {
		err = errors.Join(err, fs.WalkDir(tree, root, func(name string, _ fs.DirEntry, err error) error {
			files = append(files, filepath.Join(dir, name))
			return err
		}))
	}
	return files, err
}
