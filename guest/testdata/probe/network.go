package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"time"
)

func init() {
	deeds["datagrams"] = answerDatagrams
	deeds["ask"] = askByDatagram
	deeds["sizes"] = sendSizes
	deeds["connected"] = useConnected
	deeds["families"] = listenByFamily
	deeds["unix"] = useUnixSocket
}

// answerDatagrams sends each datagram back that comes to an address, with who has sent it.
func answerDatagrams(address string) {
	c, err := net.ListenPacket("udp", address)
	if err != nil {
		panic(err)
	}
	go func() {
		b := make([]byte, 64)
		for {
			n, from, err := c.ReadFrom(b)
			if err != nil {
				panic(err)
			}
			host, _, _ := net.SplitHostPort(from.String())
			c.WriteTo(fmt.Appendf(nil, "%s from %s", b[:n], host), from)
		}
	}()
}

// askByDatagram prints what answers, or that nobody has within a second.
func askByDatagram(address string) {
	to, err := net.ResolveUDPAddr("udp", address)
	if err != nil {
		panic(err)
	}
	c, err := net.ListenUDP("udp", nil)
	if err != nil {
		panic(err)
	}
	defer c.Close()
	_, err = c.WriteToUDP([]byte("hello"), to)
	c.SetReadDeadline(time.Now().Add(time.Second))
	b := make([]byte, 64)
	n, _, _, from, readErr := c.ReadMsgUDP(b, nil)
	fmt.Println("asked", reason(errors.Join(err, readErr)), string(b[:max(n, 0)]), readErr != nil || from.String() == to.String())
}

// sendSizes sends datagrams to itself, some larger than is read, or than there may be.
func sendSizes(string) {
	c, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		panic(err)
	}
	defer c.Close()
	b := make([]byte, 3)
	for _, size := range []int{0, 2, 5, 65507, 65508} {
		_, err := c.WriteTo(make([]byte, size), c.LocalAddr())
		if err != nil {
			fmt.Println(size, reason(err))
			continue
		}
		n, from, err := c.ReadFrom(b)
		fmt.Println(size, "read", n, from.String() == c.LocalAddr().String(), reason(err))
	}
}

// useConnected talks to one address, where nobody may be.
func useConnected(address string) {
	c, err := net.Dial("udp", address)
	if err != nil {
		panic(err)
	}
	defer c.Close()
	local, _, _ := net.SplitHostPort(c.LocalAddr().String())
	c.SetDeadline(time.Now().Add(time.Second))
	_, err = io.WriteString(c, "hi")
	b := make([]byte, 64)
	n, readErr := c.Read(b)
	fmt.Println("from", local, "to", c.RemoteAddr(), reason(errors.Join(err, readErr)), string(b[:n]))
}

// listenByFamily has a listener for each kind of address at one port, and one port for both.
func listenByFamily(address string) {
	for _, network := range []string{"tcp4", "tcp6"} {
		l, err := net.Listen(network, ":7001")
		if err != nil {
			panic(err)
		}
		go func() {
			for {
				c, err := l.Accept()
				if err != nil {
					panic(err)
				}
				host, _, _ := net.SplitHostPort(c.RemoteAddr().String())
				fmt.Fprint(c, network, " from ", host)
				c.Close()
			}
		}()
	}
	_, err := net.Listen("tcp", ":7001")
	fmt.Println("both", reason(err))
	for _, host := range strings.Split(address, ",") {
		c, err := net.Dial("tcp", net.JoinHostPort(host, "7001"))
		if err != nil {
			panic(err)
		}
		said, err := io.ReadAll(c)
		fmt.Println(string(said), "to", c.RemoteAddr(), reason(err))
	}
}

// useUnixSocket talks to itself, and takes the place of a program that has not removed its socket.
func useUnixSocket(path string) {
	info, err := os.Stat(path)
	fmt.Println("there", err == nil && info.Mode()&os.ModeSocket != 0)
	_, err = net.Dial("unix", path)
	fmt.Println("dialled", reason(err))
	if _, err = net.Listen("unix", path); err != nil {
		fmt.Println("listens", reason(err))
		os.Remove(path)
	}
	os.Remove(path)
	l, err := net.Listen("unix", path)
	if err != nil {
		panic(err)
	}
	go func() {
		c, err := l.Accept()
		if err != nil {
			panic(err)
		}
		io.Copy(c, c)
		c.Close()
	}()
	c, err := net.Dial("unix", path)
	if err != nil {
		panic(err)
	}
	io.WriteString(c, "hello")
	c.(*net.UnixConn).CloseWrite()
	echo, err := io.ReadAll(c)
	fmt.Println(string(echo), "by", c.RemoteAddr(), reason(err))
}
