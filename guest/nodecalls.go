package guest

import (
	"github.com/seedbed-sim/seedbed/guest/files"
	"github.com/seedbed-sim/seedbed/guest/wasi"
	"github.com/seedbed-sim/seedbed/sim"
)

// nodeCalls are those for which WASI has none. What package guest/build adds to the standard library makes them.
var nodeCalls = []definition{
	{breatheCall, "", breathes},
	{"net_listen", "IIII", listen},
	{"net_dial", "III", dial},
	{"net_connected", "I", func(c call) error {
		s, err := c.connection(0)
		if err != nil {
			return err
		}
		if err = s.Connected(); err == nil {
			c.noteContact(s.Remote().Node)
		}
		return err
	}},
	{"net_addrs", "II", addresses},
	{"udp_open", "IIII", openDatagrams},
	{"udp_connect", "III", connectDatagrams},
	{"udp_send", "IIIII", sendDatagram},
	{"udp_receive", "IIII", receiveDatagram},
	{"unix_listen", "IIII", listenUnix},
	{"unix_dial", "IIII", dialUnix},
	{"mmap", "ILIII", mapFile},
	{"munmap", "I", unmapFile},
	{"msync_start", "II", func(c call) error {
		m := c.findMapping(c.uint32Arg(0))
		if m == nil {
			return wasi.ENOMEM
		}
		c.put32(1, c.addDescriptor(c.beginSync(m.file)))
		return nil
	}},
	{"flock", "II", func(c call) error {
		f, err := c.fileArg(0)
		if err != nil {
			return err
		}
		const withoutWaiting = 4
		return f.file.Lock(files.Lock(c.uint32Arg(1) &^ withoutWaiting))
	}},
	{"sync_start", "II", func(c call) error {
		f, err := c.fileArg(0)
		if err != nil {
			return err
		}
		c.put32(1, c.addDescriptor(c.beginSync(f.file)))
		return nil
	}},
	{"sync_end", "I", func(c call) error {
		d, err := c.descriptor(c.uint32Arg(0))
		if err != nil {
			return err
		}
		s, syncs := d.(*syncing)
		if !syncs {
			return wasi.EBADF
		}
		c.descriptors[c.uint32Arg(0)] = nil
		return s.end()
	}},
	{"signal_open", "I", func(c call) error {
		c.put32(0, c.addDescriptor(signals{process: c.process}))
		return nil
	}},
	{"signal_watch", "II", func(c call) error {
		c.looked = true
		c.handled[c.uint32Arg(0)] = c.uint32Arg(1)
		return nil
	}},
	{"hostname", "III", func(c call) error {
		c.put32(2, uint32(copy(c.bytes(0), c.name)))
		return nil
	}},
}

// beginSync begins an fsync.
func (g *process) beginSync(f *files.File) *syncing {
	g.issued++
	s := &syncing{machine: g.machine, file: f, timer: sim.Timer{Name: "fsync", Key: g.issued}}
	g.syncs[s.timer] = s
	if s.lies = g.options.LyingSync; s.lies {
		g.SetTimer(s.timer, 0)
	} else {
		f.StartSync(s.timer)
	}
	return s
}

func (s *syncing) end() error {
	s.close()
	if s.lies {
		return nil
	}
	return s.file.SyncResult(s.timer)
}
