// Package rapidseed fixes the seed of this project's property tests, which import it for that side effect. The flag -rapid.seed and
// the variable RAPID_SEED still select another seed, or a fresh one with 0.
//
// Only test files may import it: through a public package, it would also fix the seed of users' tests.
package rapidseed

import (
	"flag"
	"os"

	_ "pgregory.net/rapid" // defines the flag
)

const fixedSeed = "1"

func init() {
	if _, given := os.LookupEnv("RAPID_SEED"); given {
		return
	}
	if err := flag.Set("rapid.seed", fixedSeed); err != nil {
		panic(err)
	}
}
