package sdk

import (
	"crypto/rand"
	"encoding/binary"
	"math/bits"
	"sync"
)

// Simulated reports whether the program runs in the simulator.
func Simulated() bool { return simulator != nil }

// Intn returns a number in [0, n), and panics unless n is positive. In the simulator the run's seed decides it; elsewhere it is random.
func Intn(n int) int {
	if n <= 0 {
		panic("sdk: Intn needs a positive bound")
	}
	// The simulator seeds crypto/rand, and unlike math/rand the program cannot reseed it.
	var b [8]byte
	if _, err := rand.Read(b[:]); err != nil {
		panic("sdk: " + err.Error())
	}
	scaled, _ := bits.Mul64(binary.LittleEndian.Uint64(b[:]), uint64(n))
	return int(scaled)
}

// Choose returns one of the options, as Intn selects it.
func Choose[T any](first T, others ...T) T {
	if i := Intn(1 + len(others)); i > 0 {
		return others[i-1]
	}
	return first
}

// enabledSites holds for each name of Buggify whether this process has it enabled.
var enabledSites sync.Map

// Buggify reports whether to take a legal but rare path, such as a flush after each write or an early timeout. It is always false
// outside the simulator. There, each start of the program enables half of the names, and an enabled name is true in a quarter of its calls.
func Buggify(name string) bool {
	if simulator == nil {
		return false
	}
	enabled, known := enabledSites.Load(name)
	if !known {
		enabled, _ = enabledSites.LoadOrStore(name, Intn(2) == 0)
	}
	return enabled.(bool) && Intn(4) == 0
}
