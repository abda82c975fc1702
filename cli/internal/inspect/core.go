package inspect

import (
	"debug/buildinfo"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
	"github.com/seedbed-sim/seedbed/internal/inspect/stacks"
)

type coreJSON struct {
	stacks.Core
	Node     string   `json:"node"`
	Debugger []string `json:"debugger"` // the command that opens it
}

// writeCore dumps a process of the chosen node. The default is the node of the violation, or else the first with such a process.
func (q *stackQuery) writeCore(file string) error {
	shot, err := stacks.Capture(q.Scenario, q.Plan, q.limit)
	if err != nil {
		return err
	}
	if err := q.checkLimit(shot); err != nil {
		return err
	}
	programs := collect.Filter(shot.Programs, func(p stacks.Program) bool { return q.wantsNode(p.Name) })
	if i := slices.IndexFunc(programs, func(p stacks.Program) bool { return p.Node == shot.Result.Node }); i > 0 {
		programs[0], programs[i] = programs[i], programs[0]
	}
	for _, p := range programs {
		core, err := stacks.WriteCore(q.Scenario, q.Plan, q.limit, stacks.CoreRequest{File: file, Node: p.Node, Pattern: q.pattern})
		if errors.Is(err, stacks.ErrNoProcess) {
			continue
		}
		if err != nil {
			return fmt.Errorf("--core: %w", err)
		}
		return q.printCore(shot.Moment, coreJSON{core, p.Name, chooseDebugger(core)})
	}
	if q.pattern != nil {
		return errors.New("--core: no native thread matches --grep; omit both flags to list the threads")
	}
	return errors.New("--core: no native process has started by then; choose a later step or another node, or give a Go program native: true")
}

func (q *stackQuery) printCore(limit stacks.Moment, core coreJSON) error {
	text := fmt.Sprintf("wrote %s: %s on %s", core.File, core.Process, core.Node)
	if core.Step < limit.Step {
		text += fmt.Sprintf(", as it ended at %s", core.At)
	} else {
		core.Moment = limit
	}
	text += "\nopen it with: " + strings.Join(collect.Map(core.Debugger, cmdline.Quote), " ") + "\n"
	return q.printStacks(stacksJSON{Moment: &limit, Core: &core}, []string{text})
}

func chooseDebugger(core stacks.Core) []string {
	if _, err := buildinfo.ReadFile(core.Executable); err == nil {
		return []string{"dlv", "core", core.Executable, core.File}
	}
	if core.Root != "" {
		return []string{"gdb", "-iex", "set sysroot " + core.Root, core.Executable, core.File}
	}
	return []string{"gdb", core.Executable, core.File}
}
