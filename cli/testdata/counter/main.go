// Command counter counts seconds in a local variable. With an argument, it has a data race.
package main

import (
	"os"
	"time"
)

var latest int

func main() {
	if len(os.Args) > 1 {
		go func() { latest = -1 }()
	}
	for seconds := 0; ; seconds++ {
		latest = seconds
		time.Sleep(time.Second)
	}
}
