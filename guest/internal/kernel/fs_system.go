package kernel

import (
	"archive/zip"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/guest/internal/kernel/dns"
	"github.com/seedbed-sim/seedbed/guest/internal/linux"
	"github.com/seedbed-sim/seedbed/guest/internal/vfs"
	"github.com/seedbed-sim/seedbed/sim"
)

const (
	directoryMode = linux.S_IFDIR | 0o755
	stickyMode    = linux.S_IFDIR | linux.S_ISVTX | 0o777
	regularMode   = linux.S_IFREG | 0o644
	symlinkMode   = linux.S_IFLNK | 0o777
)

// provideSystemFiles adds what a minimal distribution has. As in a container, the files that describe the machine and its network
// replace those of Config.Root, and the others only fill its gaps.
func (fs *fileSystem) provideSystemFiles() {
	m := fs.machine
	for _, dir := range [...]string{"home", "mnt", "opt", "root", "run", "srv", "usr/bin", "var/lib", "var/log", "var/run"} {
		fs.provideDefault(dir, directoryMode, "")
	}
	for _, name := range [...]string{"tmp", "var/tmp"} {
		dir := fs.Provide(name, stickyMode, "")
		if fs.HasLayer() && dir != nil && dir.IsProvided() {
			dir.Mode = stickyMode // unpacking an image without privileges loses it
		}
	}
	fs.Provide("etc/hostname", regularMode, m.config.Name+"\n")
	fs.Provide("etc/hosts", regularMode, m.formatHosts())
	fs.Provide("etc/machine-id", regularMode, fmt.Sprintf("5eedbed0%024x\n", uint64(m.ID())))
	fs.Provide("etc/nsswitch.conf", regularMode, "passwd: files\ngroup: files\nhosts: files dns\n")
	fs.Provide("etc/resolv.conf", regularMode, "nameserver 127.0.0.53\n")

	fs.provideDefault("etc/group", regularMode, "root:x:0:\nnogroup:x:65534:\n")
	fs.provideDefault("etc/os-release", regularMode, "NAME=\"seedbed\"\nID=seedbed\nPRETTY_NAME=\"seedbed\"\n")
	fs.provideDefault("etc/passwd", regularMode, users)
	fs.provideDefault("etc/protocols", regularMode, protocols)
	fs.provideDefault("etc/services", regularMode, services)
	fs.provideCertificates()
	if m.config.TimeZones == "" {
		return
	}
	zones := fs.provideDefault(timeZoneDirectory, directoryMode, "")
	if zones != nil {
		zones.Populate = func(*vfs.Node) { fs.provideTimeZones() }
	}
}

// provideDefault is Provide, but returns nil if Config.Root has the file.
func (fs *fileSystem) provideDefault(name string, mode uint32, text string) *vfs.Node {
	if fs.HasLayer() {
		n, err := fs.Lookup(fs.Root, name, vfs.NoFollow)
		if err == nil && n.IsInLayer() {
			return nil
		}
	}
	return fs.Provide(name, mode, text)
}

const (
	users     = "root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/nonexistent:/usr/sbin/nologin\n"
	protocols = "ip 0 IP\nicmp 1 ICMP\nigmp 2 IGMP\ntcp 6 TCP\nudp 17 UDP\nipv6-icmp 58 IPv6-ICMP\n"
)

const services = `ftp 21/tcp
ssh 22/tcp
telnet 23/tcp
smtp 25/tcp mail
domain 53/tcp
domain 53/udp
http 80/tcp www
pop3 110/tcp
ntp 123/udp
imap2 143/tcp imap
snmp 161/udp
ldap 389/tcp
https 443/tcp
https 443/udp
syslog 514/udp
submission 587/tcp
mysql 3306/tcp
postgresql 5432/tcp postgres
amqp 5672/tcp
redis 6379/tcp
http-alt 8080/tcp webcache
`

func (m *Machine) formatHosts() string {
	var hosts strings.Builder
	fmt.Fprintf(&hosts, "127.0.0.1 localhost\n%s %s\n", m.net.host.IPv4().Format4(), m.config.Name)
	usesDNS := sim.SharedOf[dns.Zone](m.Proc).ReplacesHosts && !m.hasOwnResolver()
	add := func(id sim.NodeID, name string) {
		if !usesDNS || !dns.IsDomainName(name) {
			fmt.Fprintf(&hosts, "%s %s\n", m.net.host.Addresses.Current(id, true).Format4(), name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(m.config.Hosts)) {
		if name != m.config.Name {
			add(m.config.Hosts[name], name)
		}
	}
	for _, alias := range slices.Sorted(maps.Keys(m.config.Aliases)) {
		if strings.HasPrefix(alias, dns.WildcardPrefix) {
			continue
		}
		for _, id := range m.config.Aliases[alias] {
			add(id, alias)
		}
	}
	return hosts.String()
}

// hasOwnResolver reports whether Config.Files may direct lookups away from the machine's name server.
func (m *Machine) hasOwnResolver() bool {
	return slices.ContainsFunc([]string{"etc/resolv.conf", "etc/nsswitch.conf"}, func(name string) bool {
		_, replaced := m.config.Files[name]
		return replaced
	})
}

const timeZoneDirectory = "usr/share/zoneinfo"

// provideTimeZones adds the files of Config.TimeZones. They share its memory, since Go's archive is not compressed.
func (fs *fileSystem) provideTimeZones() {
	archive := fs.machine.config.TimeZones
	reader, err := zip.NewReader(strings.NewReader(archive), int64(len(archive)))
	if err != nil {
		return // the program finds no zones
	}
	for _, f := range reader.File {
		path := timeZoneDirectory + "/" + f.Name
		if _, provided := fs.machine.config.Files[path]; provided || f.Method != zip.Store || f.Mode().IsDir() {
			continue
		}
		off, err := f.DataOffset()
		if err == nil && uint64(off)+f.UncompressedSize64 <= uint64(len(archive)) {
			fs.Provide(path, regularMode, archive[off:][:f.UncompressedSize64])
		}
	}
}

// Numbers of character devices.
const (
	nullDevice    = 1<<8 | 3
	zeroDevice    = 1<<8 | 5
	fullDevice    = 1<<8 | 7
	randomDevice  = 1<<8 | 8
	urandomDevice = 1<<8 | 9
	ttyDevice     = 5 << 8 // cannot be opened: a process has no terminal
)

func isKnownDevice(device uint64) bool {
	return slices.Contains([]uint64{nullDevice, zeroDevice, fullDevice, randomDevice, urandomDevice}, device)
}

// mountDevices adds /dev. It is filled at its first use, which many boots never reach.
func (fs *fileSystem) mountDevices() {
	dev := fs.NewMount(vfs.Memory, 0o755)
	fs.Root.Attach("dev", dev)
	dev.Populate = func(dir *vfs.Node) {
		for _, device := range [...]struct {
			name   string
			number uint64
		}{
			{"null", nullDevice}, {"zero", zeroDevice}, {"full", fullDevice},
			{"random", randomDevice}, {"urandom", urandomDevice}, {"tty", ttyDevice},
		} {
			dir.Add(device.name, linux.S_IFCHR|0o666, "").Device = device.number
		}
		dir.Add("fd", symlinkMode, "/proc/self/fd")
		for number, name := range [...]string{"stdin", "stdout", "stderr"} {
			dir.Add(name, symlinkMode, fmt.Sprint("/proc/self/fd/", number))
		}
		dir.Attach("shm", fs.sharedMemory())
	}
}

// sharedMemory returns the root of /dev/shm.
func (fs *fileSystem) sharedMemory() *vfs.Node {
	if fs.shm == nil {
		fs.shm = fs.NewMount(vfs.Memory, linux.S_ISVTX|0o777)
	}
	return fs.shm
}

func (m *Machine) readDevice(device uint64, b []byte) int {
	switch device {
	case nullDevice:
		return 0
	case randomDevice, urandomDevice:
		return m.FillRandom(b)
	}
	clear(b)
	return len(b)
}

func writeDevice(device uint64, b []byte) (int, error) {
	if device == fullDevice {
		return 0, linux.ENOSPC
	}
	return len(b), nil
}
