package main

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/seedbed-sim/seedbed/sdk"
)

// ledger is what the bank remembers: a file for each charge and each notice.
type ledger struct{ folder string }

// isFraud is the bank's risk model.
func isFraud(payment string) bool { return strings.HasSuffix(payment, "7") }

// openLedger serves the bank: GET /risks/ID, POST /charges/ID, POST /notices/ID and GET /statements/ACCOUNT. The ID of a payment is its
// account, a dash and a reference.
func openLedger(folder string) http.Handler {
	l := ledger{folder}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /risks/{payment}", func(w http.ResponseWriter, r *http.Request) {
		if isFraud(r.PathValue("payment")) {
			fmt.Fprint(w, "fraud")
			return
		}
		fmt.Fprint(w, "none")
	})
	mux.HandleFunc("POST /charges/{payment}", func(w http.ResponseWriter, r *http.Request) {
		payment := r.PathValue("payment")
		sdk.Always(!isFraud(payment), "fraud is never charged", map[string]any{"payment": payment})
		l.record(w, r, "charge "+payment)
	})
	mux.HandleFunc("POST /notices/{payment}", func(w http.ResponseWriter, r *http.Request) {
		payment := r.PathValue("payment")
		sdk.Always(isFraud(payment) || len(l.find("charge "+payment+" ")) > 0, "a notice follows its charge", map[string]any{"payment": payment})
		l.record(w, r, "notice "+payment)
	})
	// A statement has the reference of each payment whose customer was notified: once for each charge, or once if it was refused.
	mux.HandleFunc("GET /statements/{account}", func(w http.ResponseWriter, r *http.Request) {
		account := r.PathValue("account")
		for _, notice := range l.find("notice " + account + "-") {
			payment := strings.Fields(notice)[1]
			for range max(1, len(l.find("charge "+payment+" "))) {
				fmt.Fprint(w, strings.TrimPrefix(payment, account+"-"), " ")
			}
		}
	})
	return mux
}

// record writes an entry once for each idempotency key, and every time if the request has none.
func (l ledger) record(w http.ResponseWriter, r *http.Request, entry string) {
	if err := l.write(entry + " " + cmp.Or(r.Header.Get("Idempotency-Key"), rand.Text())); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

// find returns the lines that have a prefix.
func (l ledger) find(prefix string) (lines []string) {
	entries, err := os.ReadDir(l.folder)
	if err != nil {
		log.Fatal(err)
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), prefix) {
			lines = append(lines, e.Name())
		}
	}
	return lines
}

// write returns once the line outlasts a crash. To write it again changes nothing.
func (l ledger) write(line string) error {
	f, err := os.Create(filepath.Join(l.folder, line))
	if err != nil {
		return err
	}
	folder, err := os.Open(l.folder)
	if err != nil {
		return errors.Join(err, f.Close())
	}
	return errors.Join(f.Close(), folder.Sync(), folder.Close())
}
