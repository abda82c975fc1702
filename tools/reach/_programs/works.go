package main

import (
	"fmt"
	"log"
	"os"
)

// works says what has been seen to work, for the table, and ends the program.
func works(what string) {
	fmt.Println("works:", what)
	os.Exit(0)
}

// check ends the program with an error if there is one.
func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// must returns a value that came without an error.
func must[T any](value T, err error) T {
	check(err)
	return value
}
