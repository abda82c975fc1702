package sim

import (
	"io"
	"runtime"
	"slices"
	"sync"
)

// RandReader returns a source of random bytes for libraries that have no Env, and draw from a variable of the process instead:
//
//	func init() { rand.Reader = sim.RandReader(rand.Reader) } // of crypto/rand
//
// What a handler draws comes from its node's Env.Rand, also where several worlds run at once. So a seed repeats it. Whoever is no
// part of a world gets what otherwise has. Call it while the program begins.
func RandReader(otherwise io.Reader) io.Reader {
	if !numbered {
		learnDigits()
		numbered = true
	}
	return randReader{otherwise}
}

type randReader struct{ otherwise io.Reader }

func (r randReader) Read(p []byte) (int, error) {
	w := worldHere()
	if w == nil {
		return r.otherwise.Read(p)
	}
	random := w.running.Rand()
	for i := range p {
		p[i] = byte(random.Uint32())
	}
	return len(p), nil
}

// A library cannot say which node it draws for, so the reader must find out which world it is in. All that a world does is on one
// goroutine, and bodies of Spawn are on one each. Go has no names for goroutines, but it tells a function by whom it was called. So
// each of these goroutines has a number, and the number is on its stack: for each binary digit a frame of zero or of one.
var (
	numbered bool       // worlds have numbers: there is a reader that asks
	digits   [2]uintptr // where zero and one are when others run for them

	numbersLock sync.Mutex //seedbed:ok sync worlds share the numbers, and nothing that they do depends on them
	numbers     []*World   // by number less one; nil: it is free
)

// enter runs f, which is a part of the world's run or a handler, where worldHere finds that out.
func (w *World) enter(f func()) {
	if !numbered || w.entered {
		f()
		return
	}
	w.entered = true
	defer func() { w.entered = false }()
	w.number(f)
}

// number runs f, which works for the world on this goroutine, below a number of its own.
func (w *World) number(f func()) {
	if !numbered {
		f()
		return
	}
	numbersLock.Lock() //seedbed:ok sync as above
	i := slices.Index(numbers, nil)
	if i < 0 {
		i = len(numbers)
		numbers = append(numbers, nil)
	}
	numbers[i] = w
	numbersLock.Unlock() //seedbed:ok sync as above
	defer func() {
		numbersLock.Lock()         //seedbed:ok sync as above
		defer numbersLock.Unlock() //seedbed:ok sync as above
		numbers[i] = nil
	}()
	encodeInStack(i+1, f)
}

// encodeInStack runs f below the digits of a number, the highest next to it. These three are not inlined, so that each digit is a frame, and
// the frame behind it is spell's.
//
//go:noinline
func encodeInStack(number int, f func()) {
	switch {
	case number == 0:
		f()
	case number%2 == 0:
		zero(number/2, f)
	default:
		one(number/2, f)
	}
}

//go:noinline
func zero(rest int, f func()) { encodeInStack(rest, f) }

//go:noinline
func one(rest int, f func()) { encodeInStack(rest, f) }

// learnDigits finds out what callers see of zero and one: 2 is a one below a zero.
func learnDigits() {
	encodeInStack(2, func() {
		var callers [6]uintptr         // Callers, this function, spell, one, spell, zero
		runtime.Callers(0, callers[:]) //seedbed:ok environment it says where code is, which is compared with itself alone
		digits = [2]uintptr{callers[5], callers[3]}
	})
}

// worldHere is the world that the caller works for, or nil.
func worldHere() *World {
	callers := make([]uintptr, 64)
	n := runtime.Callers(0, callers) //seedbed:ok environment as above
	for n == len(callers) {
		callers = make([]uintptr, 2*n)
		n = runtime.Callers(0, callers) //seedbed:ok environment as above
	}
	number := 0
	isDigit := func(caller uintptr) bool { return slices.Contains(digits[:], caller) }
	for i := slices.IndexFunc(callers[:n], isDigit); i >= 0 && i < n && isDigit(callers[i]); i += 2 {
		number = 2*number + slices.Index(digits[:], callers[i])
	}
	if number == 0 {
		return nil
	}
	numbersLock.Lock()         //seedbed:ok sync as above
	defer numbersLock.Unlock() //seedbed:ok sync as above
	return numbers[number-1]
}
