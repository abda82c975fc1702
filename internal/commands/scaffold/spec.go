package scaffold

import (
	"cmp"
	"fmt"
	"go/ast"
	"io"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/seedbed-sim/seedbed/internal/base/collect"
	"github.com/seedbed-sim/seedbed/internal/frontend/cmdline"
)

// program is what the source of a main package reveals. The template of the spec reads its fields.
type program struct {
	importPath    string
	dir           string
	NeedsCgo      bool
	NeedsClient   bool   // it serves a protocol other than HTTP
	Path          string // relative to the spec
	IsServer      bool
	Flags         []string
	takesOperands bool // it counts the arguments after its flags

	Port     int    // 0 if unknown
	Args     string // that make it listen on all interfaces
	Loopback bool   // it listens on loopback only, and no flag changes that

	Routes     []string
	Operations []string // lines of clients.operations
	Services   []string // lines of services
	Forward    []string // entries of forward

	IsMaelstrom bool
	Workload    string
}

// HasClients reports whether enough is known for clients to work.
func (p *program) HasClients() bool { return p.Port != 0 && !p.Loopback && len(p.Operations) > 0 }

const specFile = "seedbed.yaml"

func writeSpec(dir string, p *program, out io.Writer) (next string, err error) {
	file := filepath.Join(dir, specFile)
	next = "seedbed sweep " + cmdline.Quote(file)
	if err := checkAbsent(file); err != nil {
		return "", fmt.Errorf("%w; run it with %q, or write a model with --model", err, next)
	}
	switch {
	case p.Workload != "":
		fmt.Fprintf(out, "%s is a Maelstrom node for the workload %s\n", p.importPath, p.Workload)
	case p.HasClients():
		fmt.Fprintf(out, "%s serves a key-value API over HTTP on port %d\n", p.importPath, p.Port)
	default:
		fmt.Fprintf(out, "%s has no API that init recognizes: until you add clients, a sweep checks only that it survives faults\n", p.importPath)
	}
	if p.takesOperands {
		fmt.Fprintln(out, "it reads arguments after its flags: add any that it requires to args")
	}
	if err := createFile(file, "seedbed.yaml.tmpl", p, out); err != nil {
		return "", err
	}
	return next, writeClient(dir, p, out)
}

var cgoLibraries = regexp.MustCompile(`^github\.com/(confluentinc/confluent-kafka-go|mattn/go-sqlite3|linxGnu/grocksdb)\b`)

func (m *module) analyzeProgram(main goPackage) (*program, error) {
	s, err := m.parseSource(main)
	if err != nil {
		return nil, err
	}
	p := &program{importPath: main.ImportPath, dir: main.Dir, Path: m.locatePackage(main), takesOperands: s.mainWords["NArg"]}
	p.Services = s.describeServices(main.Deps)
	p.Forward = s.describeForwards(main.Deps)
	p.NeedsCgo = slices.ContainsFunc(main.Deps, cgoLibraries.MatchString)
	p.IsMaelstrom = s.words[`"init_ok"`] || slices.Contains(main.Deps, "github.com/jepsen-io/maelstrom/demo/go")
	for _, call := range s.calls {
		if name, _, ok := splitFlagCall(call); ok && !slices.Contains(p.Flags, "--"+name) {
			p.Flags = append(p.Flags, "--"+name)
		}
	}
	if p.IsMaelstrom {
		// A library in the module may speak of workloads that this program does not implement.
		p.IsServer, p.Workload = true, cmp.Or(findWorkload(s.mainWords), findWorkload(s.words))
		return p, nil
	}
	routes := s.findRoutes()
	p.Routes = collect.Map(routes, func(r route) string { return strings.TrimSpace(r.method + " " + r.path) })
	p.Operations = s.findOperations(routes)
	addresses, listens := s.findAddresses()
	if p.IsServer = listens || len(routes) > 0; p.IsServer {
		p.setAddress(addresses)
		p.NeedsClient = !p.HasClients() && (len(routes) == 0 || s.words["grpc"])
	}
	return p, nil
}

// findWorkload recognizes a Maelstrom workload by a message type or field. Solutions to the harder workloads often use the
// vocabulary of the easier ones among themselves, so the harder ones come first.
func findWorkload(words map[string]bool) string {
	if words[`"txn"`] && words[`"append"`] {
		return "txn-list-append"
	}
	for _, w := range []struct{ word, workload string }{
		{"txn", "txn-rw-register"}, {"commit_offsets", "kafka"}, {"delta", "g-counter"}, {"element", "g-set"}, {"cas", "lin-kv"},
		{"broadcast", "broadcast"}, {"generate", "unique-ids"}, {"echo", "echo"},
	} {
		if hasAny(words, `"`+w.word+`"`, `"`+w.word+`_ok"`) {
			return w.workload
		}
	}
	return ""
}

// addressFlag matches the name or the description of a flag that sets the address for clients.
var addressFlag = regexp.MustCompile(`(?i)^(http|api|listen|bind|addr|address|port|[-_.])+$|\bhttp\b.* (address|port)\b`)

// findAddresses returns the candidates for the address that clients connect to, the most likely first, and whether the program
// listens at all.
func (s *source) findAddresses() (addresses []value, listens bool) {
	var http, other, flags []value
	for _, call := range s.calls {
		name, _, isFlag := splitFlagCall(call)
		if isFlag && (addressFlag.MatchString(name) || addressFlag.MatchString(literalOf(call.Args[len(call.Args)-1]))) {
			v := s.evaluate(call)
			if !strings.Contains(v.text, ":") {
				v = value{text: ":" + v.text}
			}
			flags = append(flags, v)
		}
		switch name = nameOf(call.Fun); {
		case name == "ListenAndServe":
			listens = true
			http = append(http, s.evaluate(append(slices.Clip(call.Args), ast.NewIdent("Addr"))[0])) // or http.Server.Addr
		case (strings.HasPrefix(name, "Listen") || name == "Run" || name == "Start") && len(call.Args) > 0: // as in gin and echo
			v := s.evaluate(call.Args[len(call.Args)-1])
			_, port := splitAddress(v.text)
			listens = listens || port != 0 || strings.HasPrefix(name, "Listen")
			other = append(other, v)
		}
	}
	// A program that serves HTTP uses its other listeners for other protocols.
	if len(http) > 0 {
		other = nil
	}
	return slices.Concat(http, other, flags), listens
}

func (p *program) setAddress(candidates []value) {
	for _, v := range candidates {
		host, port := splitAddress(v.text)
		if port == 0 {
			continue
		}
		p.Port, p.Loopback = port, host == "localhost" || net.ParseIP(host).IsLoopback()
		if p.Loopback && v.flag != "" {
			p.Args, p.Loopback = fmt.Sprintf("--%s=:%d", v.flag, port), false
		}
		return
	}
}

// splitAddress returns port 0 for a string that is no address.
func splitAddress(address string) (host string, port int) {
	host, text, _ := net.SplitHostPort(address)
	if n, err := strconv.ParseUint(text, 10, 16); err == nil {
		port = int(n)
	}
	return host, port
}

// ExamplePort is the port for the commented example.
func (p *program) ExamplePort() int { return cmp.Or(p.Port, 8080) }
