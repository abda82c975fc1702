package scenarios

import (
	"io"
	"time"

	"github.com/seedbed-sim/seedbed/harness"
	"github.com/seedbed-sim/seedbed/scenarios/disk"
	"github.com/seedbed-sim/seedbed/scenarios/olep"
)

// Aliases of types that have moved.
//
// Deprecated: Use the types in packages harness, scenarios/disk and scenarios/olep.
type (
	Change        = harness.Change
	Contents      = harness.Contents
	Count         = harness.Count
	Covered       = harness.Covered
	Distribution  = harness.Distribution
	Divergence    = harness.Divergence
	Excuse        = harness.Excuse
	Failure       = harness.Failure
	Finding       = harness.Finding
	Floor         = harness.Floor
	Options       = harness.Options
	Pair          = harness.Pair
	Progress      = harness.Progress
	Registry      = harness.Registry
	Result        = harness.Result
	Run           = harness.Run
	Scenario      = harness.Scenario
	ShrinkOptions = harness.ShrinkOptions
	Shrunk        = harness.Shrunk
	SweepOptions  = harness.SweepOptions
	Tally         = harness.Tally
	View          = harness.View
	Watch         = harness.Watch
	Watchdog      = harness.Watchdog

	JournalAnswer  = disk.JournalAnswer
	JournalFailed  = disk.JournalFailed
	JournalOp      = disk.JournalOp
	JournalOpened  = disk.JournalOpened
	JournalRequest = disk.JournalRequest
	JournalSaw     = disk.JournalSaw
	JournalSynced  = disk.JournalSynced
	JournalTrimmed = disk.JournalTrimmed
	JournalWaits   = disk.JournalWaits
	JournalWrote   = disk.JournalWrote

	OlepOp = olep.Op
)

// Deprecated: Use the constants in package harness.
const (
	DefaultShrinkRuns = harness.DefaultShrinkRuns
	EarlyRuns         = harness.EarlyRuns
	MaxSeeds          = harness.MaxSeeds
	MinSeeds          = harness.MinSeeds
	StuckAfter        = harness.StuckAfter
)

// Deprecated: Use [harness.NewRegistry].
func NewRegistry(list ...*Scenario) *Registry { return harness.NewRegistry(list...) }

// Deprecated: Use [harness.FindView].
func FindView(views []View, name string) (*View, error) { return harness.FindView(views, name) }

// Deprecated: Use [harness.ExitWatchdog].
func ExitWatchdog(w io.Writer) *Watchdog { return harness.ExitWatchdog(w) }

// Deprecated: Use [harness.NewWatchdog].
func NewWatchdog(limit time.Duration, bark func(report string)) *Watchdog {
	return harness.NewWatchdog(limit, bark)
}

// Deprecated: Use [harness.PlanFiles].
func PlanFiles(dir string) ([]string, error) { return harness.PlanFiles(dir) }

// Deprecated: Use [harness.ReadPlanFile].
func ReadPlanFile(file string) ([]byte, error) { return harness.ReadPlanFile(file) }

// Deprecated: Use [harness.Printable].
func Printable(text string) string { return harness.Printable(text) }

// Deprecated: Use [harness.ThisBuild].
func ThisBuild() string { return harness.ThisBuild() }
