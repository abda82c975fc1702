package rootfs

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// System returns the host's programs and libraries, and the public configuration that they need. It has nothing of the host's users,
// identity, time zone or network.
func System() *Root { return system() }

var system = sync.OnceValue(func() *Root { return newSystem("/") })

func newSystem(hostPath string) *Root {
	s := &source{systemOnly: true}
	r := &Root{top: emptyDirectory{}, sources: []*source{s}}
	top, err := s.openTop(hostPath)
	if err != nil {
		_ = s.recordFailure(err)
		return r
	}
	r.top = graftFile(top, []string{"etc", "passwd"}, formatUsers(filepath.Join(hostPath, "etc", "passwd")))
	r.top = graftFile(r.top, []string{"etc", "group"}, formatGroups(filepath.Join(hostPath, "etc", "group")))
	return r
}

// systemPatterns match the trees that System shows. Most of those in etc are targets of symbolic links in usr.
var systemPatterns = strings.Fields(`
	usr bin sbin lib lib32 lib64 libx32 libexec
	etc/ld.so.cache etc/ld.so.conf etc/ld.so.conf.d etc/ld-musl-*.path etc/alternatives
	etc/ssl/certs etc/ssl/cert.pem etc/ssl/openssl.cnf etc/ca-certificates/extracted etc/crypto-policies
	etc/pki/ca-trust etc/pki/java etc/pki/tls/certs etc/pki/tls/cert.pem etc/pki/tls/openssl.cnf
	etc/java etc/java-* etc/python3 etc/python3.* etc/fonts etc/terminfo
	etc/locale.alias etc/magic etc/mime.types etc/protocols etc/services etc/shells`)

// privatePaths lie in those trees, but hold homes or local configuration.
var privatePaths = []string{"usr/home", "usr/etc", "usr/local/etc", "usr/local/home", "usr/local/var"}

// isSystemPath reports whether a path lies in a tree of systemPatterns, or leads to one. Its parent is known to.
func isSystemPath(relative string) bool {
	return !slices.Contains(privatePaths, relative) && slices.ContainsFunc(systemPatterns, func(pattern string) bool {
		return matchesCommonElements(pattern, relative)
	})
}

func matchesCommonElements(pattern, relative string) bool {
	for pattern != "" && relative != "" {
		var wanted, name string
		wanted, pattern, _ = strings.Cut(pattern, "/")
		name, relative, _ = strings.Cut(relative, "/")
		if matches, _ := path.Match(wanted, name); !matches { // the patterns are valid
			return false
		}
	}
	return true
}

// Fields of a line of passwd. The first three are also those of group.
const (
	nameField = iota
	_         // the password
	idField
	groupField
	_ // the full name
	homeField
	shellField
)

// maxSystemID is the last ID that distributions give to the accounts of packages.
const maxSystemID = 999

// readSystemAccounts returns the lines of passwd or group that reach lastField and belong to packages.
func readSystemAccounts(hostPath string, lastField int) (accounts [][]string) {
	text, _ := os.ReadFile(hostPath) // a host without the file has no such accounts
	for line := range strings.Lines(string(text)) {
		fields := strings.Split(strings.TrimSpace(line), ":")
		if len(fields) <= lastField || fields[nameField] == "nobody" || fields[nameField] == "nogroup" {
			continue
		}
		id, err := strconv.Atoi(fields[idField])
		if err == nil && id > 0 && id <= maxSystemID {
			accounts = append(accounts, fields)
		}
	}
	return accounts
}

func formatUsers(hostPath string) textFile {
	var b strings.Builder
	for _, a := range readSystemAccounts(hostPath, shellField) {
		fmt.Fprintf(&b, "%s:x:%s:%s::%s:%s\n", a[nameField], a[idField], a[groupField], a[homeField], a[shellField])
	}
	return textFile("root:x:0:0:root:/root:/bin/sh\n" + b.String() + "nobody:x:65534:65534:nobody:/nonexistent:/usr/sbin/nologin\n")
}

// formatGroups leaves out the members, which name the host's users.
func formatGroups(hostPath string) textFile {
	var b strings.Builder
	for _, a := range readSystemAccounts(hostPath, idField) {
		fmt.Fprintf(&b, "%s:x:%s:\n", a[nameField], a[idField])
	}
	return textFile("root:x:0:\n" + b.String() + "nogroup:x:65534:\n")
}
