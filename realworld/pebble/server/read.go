package main

import (
	"errors"
	"fmt"
	"os"
)

// Get relies on the server's lock of the key: its parts do not change meanwhile.
func (d *database) Get(key string) (value string, found bool, err error) {
	switch {
	case *feature == "checkpoints" && drawPercent(5):
		value, err = d.readFromCheckpoint(key)
	case drawPercent(25):
		snapshot := d.db.NewSnapshot()
		value, err = readValue(snapshot, key)
		err = errors.Join(err, snapshot.Close())
	default:
		value, err = readValue(d.db, key)
	}
	return value, value != "", err
}

func (d *database) readFromCheckpoint(key string) (string, error) {
	dir := d.newScratchPath()
	if err := d.db.Checkpoint(dir); err != nil {
		return "", fmt.Errorf("create checkpoint: %w", err)
	}
	checkpoint, err := openCheckpoint(dir)
	if err != nil {
		return "", fmt.Errorf("open checkpoint: %w", err)
	}
	value, err := readValue(checkpoint, key)
	return value, errors.Join(err, checkpoint.Close(), os.RemoveAll(dir))
}

func readValue(r pebbleReader, key string) (string, error) {
	switch {
	case *feature == "rangekeys" && drawPercent(50):
		return readRangeKey(r, key)
	case drawPercent(50):
		return getParts(r, key)
	default:
		start, end := keySpan(key)
		return scanValues(r, start, end)
	}
}

func getParts(r pebbleReader, key string) (value string, err error) {
	for part := range partsPerValue {
		data, closer, err := r.Get(partKey(key, part))
		if errors.Is(err, errNotFound) {
			continue
		}
		if err != nil {
			return "", err
		}
		value += string(data)
		if err := closer.Close(); err != nil {
			return "", err
		}
	}
	return value, nil
}

// scanValues concatenates the values of a range in key order, iterating in either direction.
func scanValues(r pebbleReader, start, end []byte) (values string, err error) {
	iter, err := r.NewIter(&iterOptions{LowerBound: start, UpperBound: end})
	if err != nil {
		return "", err
	}
	if drawPercent(50) {
		for iter.First(); iter.Valid(); iter.Next() {
			values += string(iter.Value())
		}
	} else {
		for iter.Last(); iter.Valid(); iter.Prev() {
			values = string(iter.Value()) + values
		}
	}
	return values, iter.Close()
}

// readRangeKey reads the copy of a value that a range key holds. Pebble must join its fragments into one.
func readRangeKey(r pebbleReader, key string) (value string, err error) {
	start, end := keySpan(key)
	iter, err := r.NewIter(&iterOptions{LowerBound: start, UpperBound: end, KeyTypes: rangeKeysOnly})
	if err != nil {
		return "", err
	}
	for iter.First(); iter.Valid(); iter.Next() {
		for _, rangeKey := range iter.RangeKeys() {
			value += string(rangeKey.Value)
		}
	}
	return value, iter.Close()
}
