package preemptplan

import "slices"

// Oracle runs a schedule, records its switches in the log, and reports whether the failure occurs.
type Oracle func(s *Schedule, log *Log) bool

// Shrink reduces a failing schedule to a short list of switches, in at most so many runs. It returns nil if the failure
// needs no preemption, and s if it finds no list of up to MaxListed switches.
func Shrink(s *Schedule, runs int, fails Oracle) *Schedule {
	r := &shrinker{base: *s, runsLeft: runs, fails: fails}
	if _, failed := r.run(nil); failed {
		return nil
	}
	var failed bool
	if r.best, failed = r.run(s); !failed {
		return s
	}
	r.trimEnds()
	r.trySingles()
	for len(r.best) > fewSwitches && r.resample(fewSwitches, len(r.best)) {
		r.trimEnds()
		r.trySingles()
	}
	r.dropChunks()
	if len(r.best) > MaxListed {
		return s
	}
	r.localize()
	r.dropHolds()
	return r.scheduleOf(r.best)
}

// fewSwitches are enough for nearly all concurrency bugs.
const fewSwitches = 3

type shrinker struct {
	base     Schedule
	best     []Switch // known to fail
	runsLeft int
	fails    Oracle
}

func (r *shrinker) run(s *Schedule) (made []Switch, failed bool) {
	if r.runsLeft <= 0 {
		return nil, false
	}
	r.runsLeft--
	var log Log
	if !r.fails(s, &log) {
		return nil, false
	}
	return log.Switches(), true
}

func (r *shrinker) scheduleOf(switches []Switch) *Schedule {
	s := r.base
	s.Switches = switches
	return &s
}

// trySwitches adopts a list if it fails, without the switches that its run did not reach.
func (r *shrinker) trySwitches(switches []Switch) bool {
	if len(switches) == 0 {
		return false
	}
	made, failed := r.run(r.scheduleOf(switches))
	if failed {
		r.best = made
	}
	return failed
}

// trimEnds bisects for the shortest failing prefix, and then keeps only its end if that is enough. A prefix repeats
// the run up to its last switch, so bisection works even where any other change sends the run elsewhere.
func (r *shrinker) trimEnds() {
	for passing := 0; passing+1 < len(r.best); {
		if middle := (passing + len(r.best)) / 2; !r.trySwitches(r.best[:middle]) {
			passing = middle
		}
	}
	for keep := 2; keep < len(r.best); keep *= 4 {
		r.trySwitches(r.best[len(r.best)-keep:])
	}
}

// trySingles tries each of the last switches alone, which lets all other goroutines overtake the preempted one.
func (r *shrinker) trySingles() {
	const most = 8
	for back := 1; back <= min(most, len(r.best)) && len(r.best) > 1; back++ {
		r.trySwitches([]Switch{r.best[len(r.best)-back]})
	}
}

// resample looks for another failing run with fewer than limit switches, in the functions of the last few. It gets rid
// of switches that the failure needs only because they shift the timing or the random draws.
func (r *shrinker) resample(few, limit int) bool {
	const attempts = 24
	for i := range min(attempts, r.runsLeft/2) {
		last := min(1+i%few, len(r.best))
		s := r.base.focusOn(r.best[len(r.best)-last:])
		s.Salt, s.Period = r.runsLeft, s.Period<<(i%4)
		if made, failed := r.run(s); failed && len(made) < limit {
			r.best = made
			return true
		}
	}
	return false
}

// localize prefers a list whose switches are all in the function of the last one, unless it is longer.
func (r *shrinker) localize() {
	known := r.best
	if len(r.base.focusOn(known).Within) < 2 || !r.resample(1, MaxListed) {
		return
	}
	if r.dropChunks(); len(r.best) > len(known) {
		r.best = known
	}
}

// dropChunks is delta debugging. It repeats its last pass until no single switch can go.
func (r *shrinker) dropChunks() {
	for size := len(r.best) / 2; size > 0; {
		before := len(r.best)
		for from := 0; from < len(r.best) && r.runsLeft > 0; {
			if !r.trySwitches(slices.Concat(r.best[:from], r.best[min(from+size, len(r.best)):])) {
				from += size
			}
		}
		if size > 1 || len(r.best) == before {
			size = min(size, len(r.best)) / 2
		}
	}
}

// dropHolds keeps a hold only if the failure depends on the passing of time.
func (r *shrinker) dropHolds() {
	for i := 0; i < len(r.best); i++ {
		if r.best[i].Hold > 0 {
			without := slices.Clone(r.best)
			without[i].Hold = 0
			r.trySwitches(without)
		}
	}
}
