// Command kernel is CPU-bound work: JSON, maps, CRC-32C and SHA-256. "kernel idle" only sleeps, since a cluster needs a node.
package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"log"
	"os"
	"slices"
	"strconv"
	"time"
)

const (
	rounds   = 30
	checksum = 6439735899734 // of all results, on any platform
)

func main() {
	for slices.Contains(os.Args[1:], "idle") {
		time.Sleep(time.Hour)
	}
	if err := computeRounds(); err != nil {
		log.Fatal(err)
	}
}

func computeRounds() error {
	block := make([]byte, 4096)
	for i := range block {
		block[i] = byte(i * 7)
	}
	var sum uint64
	for round := range rounds {
		records, err := roundTripRecords(round, 100)
		if err != nil {
			return err
		}
		sum += records + updateMap(round, 4000) + hashBlock(block, 100)
	}
	if sum != checksum {
		return fmt.Errorf("the checksum is %d, want %d", sum, uint64(checksum))
	}
	return nil
}

type record struct {
	ID    int               `json:"id"`
	Name  string            `json:"name"`
	Tags  []string          `json:"tags"`
	Attrs map[string]string `json:"attrs"`
	Score float64           `json:"score"`
}

func roundTripRecords(round, count int) (sum uint64, err error) {
	for i := range count {
		encoded, err := json.Marshal(record{
			ID: round + i, Name: "name-" + strconv.Itoa(i), Tags: []string{"alpha", "beta", "gamma"},
			Attrs: map[string]string{"zone": "eu-1", "rack": "r17", "kind": "disk"}, Score: float64(i) / 3,
		})
		if err != nil {
			return 0, err
		}
		var decoded record
		if err := json.Unmarshal(encoded, &decoded); err != nil {
			return 0, err
		}
		sum += uint64(decoded.ID + len(encoded))
	}
	return sum, nil
}

func updateMap(round, count int) (sum uint64) {
	totals := map[string]int{}
	for i := range count {
		totals["k"+strconv.Itoa((i*31+round)%(count/2))] += i
	}
	for _, total := range totals {
		sum += uint64(total)
	}
	return sum
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func hashBlock(block []byte, count int) (sum uint64) {
	for range count {
		block[0]++
		sum += uint64(crc32.Checksum(block, castagnoli)) + uint64(sha256.Sum256(block)[0])
	}
	return sum
}
