package main

import (
	"bufio"
	"fmt"
	"net"

	"github.com/tidwall/redcon"
)

func main() {
	values := map[string]string{}
	started := make(chan error)
	server := redcon.NewServer("n1:6379", func(c redcon.Conn, command redcon.Command) {
		switch string(command.Args[0]) {
		case "SET":
			values[string(command.Args[1])] = string(command.Args[2])
			c.WriteString("OK")
		case "GET":
			c.WriteBulkString(values[string(command.Args[1])])
		}
	}, nil, nil)
	go server.ListenServeAndSignal(started)
	check(<-started)
	connection := must(net.Dial("tcp", "n1:6379"))
	fmt.Fprint(connection, "SET key value\r\nGET key\r\n")
	answers := bufio.NewReader(connection)
	for _, want := range []string{"+OK\r\n", "$5\r\n", "value\r\n"} {
		if answer := must(answers.ReadString('\n')); answer != want {
			panic(answer)
		}
	}
	works("a client sets and gets a value")
}
