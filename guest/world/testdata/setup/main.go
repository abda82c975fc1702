// Command setup serves a constant, and calls SetupComplete after the time in its argument, if it has one.
package main

import (
	"log"
	"net/http"
	"os"
	"time"

	"github.com/antithesishq/antithesis-sdk-go/lifecycle"
)

func main() {
	if len(os.Args) > 1 {
		delay, err := time.ParseDuration(os.Args[1])
		if err != nil {
			log.Fatal(err)
		}
		time.AfterFunc(delay, func() { lifecycle.SetupComplete(nil) })
	}
	log.Fatal(http.ListenAndServe(":80", http.NotFoundHandler()))
}
