// Libraries puts an HTTP API in front of one of four unmodified S3 libraries. They share a program so that it is compiled once.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"net/http"
	"time"
)

const (
	bucket         = "data"
	requestTimeout = 4 * time.Second
)

var (
	library     = flag.String("library", "", "aws, minio, gocloud or litestream")
	virtualHost = flag.Bool("virtual-host", false, "aws and minio: put the bucket in the host name; minio: also put checksums in trailers")
	strict      = flag.Bool("strict", false, "litestream: assert that a caller is never refused because of its own lease")
)

// errAbsent stands for a missing key, a failed comparison or a lock that is taken.
var errAbsent = errors.New("absent")

// mux is not the default one, where some of the libraries register handlers.
var mux = http.NewServeMux()

func main() {
	flag.Parse()
	switch *library {
	case "aws":
		serveKeys(newAWSStore())
	case "minio":
		serveKeys(newMinioStore())
	case "gocloud":
		serveLogs()
	case "litestream":
		serveLocks()
	default:
		log.Fatalf("-library: %q is not aws, minio, gocloud or litestream", *library)
	}
	log.Fatal(http.ListenAndServe(":8080", mux))
}

type request struct{ key, value, old string }

func handle(pattern string, perform func(context.Context, request) (string, error)) {
	mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
		defer cancel()
		switch result, err := perform(ctx, request{r.PathValue("key"), r.PathValue("value"), r.PathValue("old")}); {
		case errors.Is(err, errAbsent):
			http.NotFound(w, r)
		case err != nil:
			log.Print(err)
			http.Error(w, err.Error(), http.StatusInternalServerError)
		default:
			fmt.Fprint(w, result)
		}
	})
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
