package main

import "fmt"

// A value is split over several Pebble keys, so that range deletions and iterators cover more than one, and a table
// boundary can fall inside a value. A missing or stale part yields a value that no client wrote.
const partsPerValue = 3

func partKey(key string, part int) []byte { return fmt.Appendf(nil, "%s/%d", key, part) }

func partValue(value string, part int) []byte {
	return []byte(value[len(value)*part/partsPerValue : len(value)*(part+1)/partsPerValue])
}

// keySpan returns the half-open range that holds the parts of a key.
func keySpan(key string) (start, end []byte) { return partKey(key, 0), partKey(key, partsPerValue) }
