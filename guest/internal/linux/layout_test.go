//go:build linux && amd64

package linux

import (
	"encoding/binary"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLayoutsHaveLinuxSizes(t *testing.T) {
	for structure, size := range map[any]int{
		Rlimit{}: RlimitSize, Rusage{}: RusageSize, Sigaction{}: SigactionSize, SignalfdSiginfo{}: SignalfdSiginfoSize,
		Sysinfo{}: SysinfoSize, Tms{}: TmsSize, Ucred{}: UcredSize, Ifreq{}: IfreqSize, Ifconf{}: IfconfSize, TCPInfo{}: 232,
		Nlmsghdr{}: NlmsghdrSize, Rtmsg{}: syscall.SizeofRtMsg, Ifinfomsg{}: syscall.SizeofIfInfomsg,
	} {
		assert.Equal(t, size, binary.Size(structure), "%T", structure)
	}
}

func TestFieldsAfterPaddingAgreeWithPackageSyscall(t *testing.T) {
	info, _ := Decode[syscall.TCPInfo](Append(nil, TCPInfo{Retransmits: 1, RTO: 2, Sacked: 3, RTT: 4, CongestionWindow: 5, TotalRetransmits: 6}))
	assert.Equal(t, syscall.TCPInfo{Retransmits: 1, Rto: 2, Sacked: 3, Rtt: 4, Snd_cwnd: 5, Total_retrans: 6}, info)
	system, _ := Decode[syscall.Sysinfo_t](Append(nil, Sysinfo{FreeRAM: 1, Processes: 2, UnitBytes: 3}))
	assert.Equal(t, syscall.Sysinfo_t{Freeram: 1, Procs: 2, Unit: 3}, system)
}
