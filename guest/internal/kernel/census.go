package kernel

import (
	"fmt"
	"iter"
)

// Processes returns the live processes, oldest first. The caller must not change the slice.
func (m *Machine) Processes() []*Process { return m.processes }

// IsMain reports whether the supervisor started the process as the node's program.
func (p *Process) IsMain() bool { return p.main == p }

// CountNetworkReads returns how many reads of TCP sockets have found data since the boot.
func (m *Machine) CountNetworkReads() int { return m.net.reads }

// DescriptorClass is a set of descriptors that probably have one purpose. It is the same in all runs.
type DescriptorClass struct {
	kind string
	port uint16 // of a connection's server
}

func (c DescriptorClass) String() string {
	if c.port == 0 {
		return c.kind
	}
	return fmt.Sprintf("%s port %d", c.kind, c.port)
}

// ClassifyDescriptors yields the open descriptors in ascending order.
func (p *Process) ClassifyDescriptors() iter.Seq2[int, DescriptorClass] {
	return func(yield func(int, DescriptorClass) bool) {
		for number, d := range p.descriptors {
			if d.file != nil && !yield(number, classifyFile(d.file)) {
				return
			}
		}
	}
}

func classifyFile(f file) DescriptorClass {
	if s, ok := f.(*tcpSocket); ok && s.conn != nil {
		local, peer := s.connNames()
		if s.accepted {
			return DescriptorClass{"connections accepted on", local.Port}
		}
		return DescriptorClass{"connections to", peer.Port}
	}
	switch f.(type) {
	case *openFile:
		return DescriptorClass{kind: "files"}
	case socket:
		return DescriptorClass{kind: "sockets"}
	}
	return DescriptorClass{kind: "pipes or other descriptors"}
}

// RecordDescriptorSites has the process's next n descriptors remember the call that created them.
func (p *Process) RecordDescriptorSites(n int) { p.sitesWanted = n }

// DescriptorSite returns the Exec.CallSite of an open descriptor, or "" if it was not recorded.
func (p *Process) DescriptorSite(number int) string { return p.descriptors[number].site }

func (p *Process) maybeRecordSite(number int) {
	if p.sitesWanted > 0 && p.exec.CallSite != nil {
		p.sitesWanted--
		p.descriptors[number].site = p.exec.CallSite()
	}
}
