// Server is nats-server with an auditor, which prints what the monitoring endpoint /raftz shows of each Raft group's invariants.
// It takes the flags of nats-server, and uses only APIs that old releases have too.
package main

import (
	"flag"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/nats-io/nats-server/v2/server"
)

var rule = flag.String("rule", "none", "a rule of Raft to audit: votes, commits, quorums or none")

func main() {
	log.SetFlags(0)
	options, err := server.ConfigureOptions(flag.CommandLine, os.Args[1:], server.PrintServerAndExit, flag.Usage, flag.Usage)
	if err != nil {
		log.Fatal(err)
	}
	s, err := server.NewServer(options)
	if err != nil {
		log.Fatal(err)
	}
	s.SetLogger(logger{newAuditor(s)}, true, false)
	s.Start()
	s.WaitForShutdown()
}

// logger drops all debug lines but Raft's, which it also passes to the auditor.
type logger struct{ auditor *auditor }

func (logger) Noticef(format string, args ...any) { log.Printf("[INF] "+format, args...) }
func (logger) Warnf(format string, args ...any)   { log.Printf("[WRN] "+format, args...) }
func (logger) Errorf(format string, args ...any)  { log.Printf("[ERR] "+format, args...) }
func (logger) Fatalf(format string, args ...any)  { log.Fatalf("[FTL] "+format, args...) }
func (logger) Tracef(string, ...any)              {}

func (l logger) Debugf(format string, args ...any) {
	if !strings.HasPrefix(format, "RAFT [") {
		return
	}
	_, line, _ := strings.Cut(fmt.Sprintf(format, args...), " - ")
	group, message, _ := strings.Cut(line, "] ")
	log.Printf("%s [%s]", message, group)
	l.auditor.handleMessage(group, message)
}
