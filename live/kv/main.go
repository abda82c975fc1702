// Command kv runs the key-value store of models/raft for real: each member is a process, with files and TCP.
//
//	kv try                    three members and many clients; members are killed meanwhile, and what clients have seen is judged
//	kv serve -id 1            one of three members
//	kv put colour green       asks members
//	kv get colour
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"

	"github.com/seedbed-sim/seedbed/models/replicated"
	"github.com/seedbed-sim/seedbed/sim"
)

func main() {
	ctx, end := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, os.Args[1:], os.Stdout)
	end()
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "kv:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, out io.Writer) error {
	if len(args) == 0 {
		return errors.New("name a command: try, serve, put or get; each has -help")
	}
	command := args[0]
	flags := flag.NewFlagSet("kv "+command, flag.ContinueOnError)
	switch command {
	case "try":
		return try(ctx, flags, args[1:], out)
	case "serve":
		return serve(ctx, flags, args[1:])
	case "put", "get":
		return sendRequest(ctx, flags, args, out)
	}
	return fmt.Errorf("unknown command %q; the commands are try, serve, put and get", command)
}

func membersFlag(flags *flag.FlagSet) *string {
	return flags.String("members", "127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003", "the addresses of all members, in the same order on each")
}

// parseArguments are what stands behind the flags: n words.
func parseArguments(flags *flag.FlagSet, args []string, n int) ([]string, error) {
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if flags.NArg() != n {
		return nil, fmt.Errorf("%s takes %d arguments after its flags, not %q", flags.Name(), n, flags.Args())
	}
	return flags.Args(), nil
}

func serve(ctx context.Context, flags *flag.FlagSet, args []string) error {
	id := flags.Int("id", 0, "this member's position in the list of members, from 1")
	members := membersFlag(flags)
	folder := flags.String("folder", "data", "the data directory, in which each member has a subdirectory")
	attached := flags.Bool("attached", false, "exit when standard input is closed")
	if _, err := parseArguments(flags, args, 0); err != nil {
		return err
	}
	c := newCluster(*members)
	if *id < 1 || *id > len(c.members) {
		return fmt.Errorf("-id is %d; it should be from 1 to %d, the number of members", *id, len(c.members))
	}
	if *attached {
		var end context.CancelFunc
		ctx, end = context.WithCancel(ctx)
		go func() {
			defer end()
			_, _ = io.Copy(io.Discard, os.Stdin)
		}()
	}
	return c.runMember(ctx, sim.NodeID(*id), *folder)
}

func sendRequest(ctx context.Context, flags *flag.FlagSet, args []string, out io.Writer) error {
	members := membersFlag(flags)
	op, n := replicated.KVOp{Kind: replicated.KVGet}, 1
	if args[0] == "put" {
		op.Kind, n = replicated.KVPut, 2
	}
	words, err := parseArguments(flags, args[1:], n)
	if err != nil {
		return err
	}
	op.Key, op.Value = words[0], strings.Join(words[1:], "")
	result, err := newCluster(*members).runOperation(ctx, op)
	switch {
	case err != nil:
		return err
	case !result.OK:
		return fmt.Errorf("there is no %s", op.Key)
	case op.Kind == replicated.KVGet:
		fmt.Fprintln(out, result.Value)
	}
	return nil
}
