// With an argument, this program computes for ever.
package main

import (
	"os"
	"time"
)

func main() {
	for len(os.Args) > 1 {
	}
	time.Sleep(time.Hour)
}
