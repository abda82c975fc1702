package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/seedbed-sim/seedbed/sim"
)

// overheadTopic compares the CPU time and the memory of a seed with those of a native run.
func overheadTopic(programs ...program) topic {
	t := topic{name: "overhead"}
	for _, p := range programs {
		t.probes = append(t.probes, p.prepareOverhead)
		t.figures = append(t.figures,
			figure{name: p.title + ", one seed", metric: p.name + " seed", unit: cpuMs,
				baseline: baseline{"native", p.name + " native seed"}},
			figure{name: p.title + ", with preemption", metric: p.name + " preempted seed", unit: cpuMs,
				baseline: baseline{"without", p.name + " seed"}},
			figure{name: p.title + ", peak memory", metric: p.name + " memory", unit: megabytes,
				baseline: baseline{"native", p.name + " native memory"}},
		)
	}
	return t
}

// overheadProbe measures one program. To exclude start-up, it subtracts the CPU time of a process with one run from that of a
// process with many.
type overheadProbe struct {
	program
	workspace
	nativeTest               string
	single, plain, preempted corpus
}

func (p program) prepareOverhead(ctx context.Context, b *bench) (func(sample) error, error) {
	binaries, err := b.listBinaries(ctx)
	if err != nil {
		return nil, err
	}
	o := overheadProbe{program: p, nativeTest: filepath.Join(b.dir, p.name+".native")}
	o.dir = filepath.Join(programsDir, p.name)
	if err := o.buildInputs(ctx, b); err != nil {
		return nil, err
	}
	for _, seedbed := range binaries { // fills the cache
		if _, err := o.runGuests(ctx, seedbed, o.single); err != nil {
			return nil, err
		}
	}
	o.env = []string{"GOMAXPROCS=1"} // idle threads would add the time that they spin
	return func(into sample) error {
		for _, seedbed := range binaries {
			if err := o.measureGuests(ctx, seedbed, into); err != nil {
				return err
			}
		}
		return o.measureNative(ctx, into)
	}, nil
}

func (o *overheadProbe) buildInputs(ctx context.Context, b *bench) (err error) {
	if o.single, err = b.writeCorpus(o.program, 1, 0); err != nil {
		return err
	}
	if o.plain, err = b.writeCorpus(o.program, 1+b.runs, 0); err != nil {
		return err
	}
	if o.preempted, err = b.writeCorpus(o.program, 1+b.runs, sim.Million); err != nil {
		return err
	}
	_, _, err = o.measureCommand(ctx, "go", "test", "-vet=off", "-c", "-o", o.nativeTest)
	return err
}

func (o *overheadProbe) measureGuests(ctx context.Context, seedbed binary, into sample) error {
	single, err := o.runGuests(ctx, seedbed, o.single)
	if err != nil {
		return err
	}
	preempted, err := o.runGuests(ctx, seedbed, o.preempted)
	if err != nil {
		return err
	}
	plain, err := o.runGuests(ctx, seedbed, o.plain)
	if err != nil {
		return err
	}
	name := seedbed.prefix + o.name
	into.addUsage(name, single)
	return errors.Join(o.addSeedCost(into, name, single, plain), o.addSeedCost(into, name+" preempted", single, preempted))
}

func (o *overheadProbe) measureNative(ctx context.Context, into sample) error {
	single, err := o.runNative(ctx, 1, o.nativeTest)
	if err != nil {
		return err
	}
	many, err := o.runNative(ctx, o.plain.size, o.nativeTest)
	if err != nil {
		return err
	}
	into.addUsage(o.name+" native", single)
	return o.addSeedCost(into, o.name+" native", single, many)
}

func (o *overheadProbe) addSeedCost(into sample, name string, single, many usage) error {
	if many.cpu <= single.cpu {
		return fmt.Errorf("%s: %d runs took no longer than one; raise -runs", name, o.plain.size)
	}
	into[name+" seed"] = float64(many.cpu-single.cpu) / float64(o.plain.size-1)
	return nil
}
