package clustertest

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const (
	defaultSeeds      = "1-20"
	shortSeeds        = "1-3"
	defaultShrinkRuns = 300

	// automaticSchedules lets the command choose the number of schedules from a plan's recorded failure rate.
	automaticSchedules = -1

	// maxSeeds bounds memory, since each seed's subtest waits in goroutines of its own during the sweep.
	maxSeeds = 100_000
)

// settings are the values of the environment variables. There are no flags: package simtest defines those, and a test binary that
// defined them twice would panic.
type settings struct {
	replay     string   // a plan or a directory of plans
	seeds      []uint64 // ascending and distinct; empty exactly if replay is set
	step       int      // 0 runs to the end
	shrinkRuns int
	schedules  int
}

func readSettings() (s settings, err error) {
	s.replay = os.Getenv("SEEDBED_REPLAY")
	if s.replay == "" {
		s.shrinkRuns = defaultShrinkRuns // a saved plan is shrunk only on request
		if s.seeds, err = readSeeds(); err != nil {
			return s, err
		}
	}
	if s.shrinkRuns, err = readNumber("SEEDBED_SHRINK", 0, s.shrinkRuns); err != nil {
		return s, err
	}
	if s.schedules, err = readNumber("SEEDBED_SCHEDULES", 0, automaticSchedules); err != nil {
		return s, err
	}
	if s.step, err = readNumber("SEEDBED_STEP", 1, 0); err != nil {
		return s, err
	}
	if s.step > 0 && (len(s.seeds) > 1 || isDirectory(s.replay)) {
		return s, errors.New("SEEDBED_STEP applies to a single run; also set SEEDBED_SEED, or SEEDBED_REPLAY to one file")
	}
	return s, nil
}

func readNumber(variable string, minimum, fallback int) (int, error) {
	value := os.Getenv(variable)
	if value == "" {
		return fallback, nil
	}
	n, err := strconv.Atoi(value)
	if err != nil || n < minimum {
		return 0, fmt.Errorf("%s=%q: want a number, %d or more", variable, value, minimum)
	}
	return n, nil
}

func readSeeds() ([]uint64, error) {
	if value := os.Getenv("SEEDBED_SEED"); value != "" {
		seed, err := strconv.ParseUint(value, 10, 64)
		if err != nil || seed == 0 {
			return nil, fmt.Errorf("SEEDBED_SEED=%q: want one seed, a number from 1 to 2^64-1", value)
		}
		return []uint64{seed}, nil
	}
	if value := os.Getenv("SEEDBED_SEEDS"); value != "" {
		seeds, err := parseSeeds(value)
		if err != nil {
			return nil, fmt.Errorf("SEEDBED_SEEDS=%q: %w", value, err)
		}
		return seeds, nil
	}
	if testing.Short() {
		return parseSeeds(shortSeeds)
	}
	return parseSeeds(defaultSeeds)
}

// parseSeeds expands a set such as "1-500,77" into ascending, distinct seeds.
func parseSeeds(set string) ([]uint64, error) {
	var seeds []uint64
	for _, part := range strings.Split(set, ",") {
		from, to, isRange := strings.Cut(part, "-")
		if !isRange {
			to = from
		}
		first, errFirst := strconv.ParseUint(from, 10, 64)
		last, errLast := strconv.ParseUint(to, 10, 64)
		if errFirst != nil || errLast != nil || first == 0 || last < first {
			return nil, errors.New("want positive numbers and ascending ranges, such as 1-500,77")
		}
		count := last - first + 1
		if count > uint64(maxSeeds-len(seeds)) {
			return nil, fmt.Errorf("a test runs at most %d seeds; use seedbed sweep for more", maxSeeds)
		}
		for i := uint64(0); i < count; i++ {
			seeds = append(seeds, first+i)
		}
	}
	slices.Sort(seeds)
	return slices.Compact(seeds), nil
}

// formatSeeds is the inverse of parseSeeds. Ranges keep a long sweep within the size limit of an argument.
func formatSeeds(seeds []uint64) string {
	var parts []string
	for len(seeds) > 0 {
		length := 1
		for length < len(seeds) && seeds[length] == seeds[length-1]+1 {
			length++
		}
		part := formatSeed(seeds[0])
		if length > 1 {
			part += "-" + formatSeed(seeds[length-1])
		}
		parts = append(parts, part)
		seeds = seeds[length:]
	}
	return strings.Join(parts, ",")
}

func formatSeed(seed uint64) string { return strconv.FormatUint(seed, 10) }
