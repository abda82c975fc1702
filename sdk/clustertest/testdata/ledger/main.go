// Command ledger appends payments to a ledger, and a receipt for each to another file. Its bug: it syncs only the receipts.
package main

import (
	"log"
	"os"
	"time"

	"github.com/seedbed-sim/seedbed/sdk"
)

const syncLedger = false

func main() {
	ledger, payments := openLog("/ledger")
	receipts, confirmed := openLog("/receipts")
	sdk.Sometimes(confirmed > 0, "a restart finds receipts", nil)
	sdk.Always(payments >= confirmed, "each receipt has a payment", map[string]any{"payments": payments, "receipts": confirmed})
	for {
		appendRecord(ledger, syncLedger)
		appendRecord(receipts, true)
		time.Sleep(100 * time.Millisecond)
	}
}

// openLog durably creates a file of one-byte records, and counts them.
func openLog(name string) (*os.File, int64) {
	file, err := os.OpenFile(name, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	check(err)
	dir, err := os.Open("/")
	check(err)
	defer dir.Close()
	check(dir.Sync())
	info, err := file.Stat()
	check(err)
	return file, info.Size()
}

func appendRecord(file *os.File, sync bool) {
	_, err := file.WriteString("x")
	check(err)
	if sync {
		check(file.Sync())
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
