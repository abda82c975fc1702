package symptom

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/seedbed-sim/seedbed/guest"
	"github.com/seedbed-sim/seedbed/internal/inspect/unwind"
)

func newLog(lines ...string) *PanicLog {
	var l PanicLog
	for _, line := range lines {
		l.Add(line)
	}
	return &l
}

func TestAnAbortHasItsReasonAndAStableSymptom(t *testing.T) {
	const reason = "2026-01-01 00:00:04.201 UTC [109] PANIC:  could not fdatasync file"
	abort := func(pid int, offset uint64, caller string) *Panic {
		return newLog(reason, "2026-01-01 00:00:04.201 UTC [109] STATEMENT:  COMMIT").TakeCrash(unwind.Died{
			Command: "postgres", PID: pid, Signal: "SIGABRT", Stack: unwind.Stack{
				{Module: "/lib/libc.so.6", Offset: offset},
				{Module: "/bin/postgres", Offset: offset, Function: "errfinish"},
				{Offset: offset}, // generated code
				{Module: "/bin/postgres", Offset: offset, Function: caller},
			},
		})
	}
	p := abort(109, 0x10, "XLogFlush")
	assert.Equal(t, "postgres (pid 109) dies of SIGABRT after printing: "+reason, p.Message)
	assert.Equal(t, "SIGABRT in errfinish", p.Summary())
	assert.Equal(t, p.Diagnosis().Symptom, abort(230, 0x20, "XLogFlush").Diagnosis().Symptom)
	assert.NotEqual(t, p.Diagnosis().Symptom, abort(109, 0x10, "StartupXLOG").Diagnosis().Symptom)
}

func TestASignalInCgoIsAPanic(t *testing.T) {
	log := newLog("SIGSEGV: segmentation violation", "signal arrived during cgo execution", "",
		"goroutine 1 gp=0x1 m=0 mp=0x2 [syscall]:", "main._Cfunc_boom()", "\t_cgo_gotypes.go:46 +0x3a fp=0x3 sp=0x4 pc=0x5")
	p := log.TakePanic(guest.Ended{Code: 2})
	require.NotNil(t, p)
	assert.Contains(t, p.Diagnosis().Symptom, "panic in main._Cfunc_boom")
	assert.False(t, p.MayReportDiskError())
}
