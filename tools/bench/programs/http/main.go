// Command http is a key-value service with a primary and two backups, or its client.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

// The first address is the primary's.
var addresses = []string{"10.0.0.1:8080", "10.0.0.2:8080", "10.0.0.3:8080"}

type dialFunc func(ctx context.Context, network, address string) (net.Conn, error)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: http ADDRESS|client")
	}
	dial := new(net.Dialer).DialContext
	if os.Args[1] == "client" {
		if err := runClient(dial); err != nil {
			log.Fatal(err)
		}
		return
	}
	listener, err := net.Listen("tcp", os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(newServer(os.Args[1], dial).Serve(listener))
}

// runClient writes 500 values and reads each back, from the servers in turn. With replication, that makes 2,000 requests.
func runClient(dial dialFunc) error {
	time.Sleep(time.Second) // the servers start
	client := newClient(dial)
	defer client.CloseIdleConnections()
	for i := range 500 {
		key, value := "k"+strconv.Itoa(i%50), fmt.Sprintf("%0100d", i)
		if _, err := sendRequest(client, http.MethodPut, addresses[0], key, value); err != nil {
			return err
		}
		got, err := sendRequest(client, http.MethodGet, addresses[i%len(addresses)], key, "")
		if err != nil {
			return err
		}
		if got != value {
			return fmt.Errorf("%s is %q, want %q", key, got, value)
		}
	}
	return nil
}

func newClient(dial dialFunc) *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: dial}}
}

func sendRequest(client *http.Client, method, address, key, body string) (string, error) {
	request, err := http.NewRequest(method, "http://"+address+"/keys/"+key, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s %s: %s", method, request.URL, response.Status)
	}
	value, err := io.ReadAll(response.Body)
	return string(value), err
}

type store struct {
	backups []string
	client  *http.Client

	mu     sync.Mutex
	values map[string]string
}

func newServer(address string, dial dialFunc) *http.Server {
	s := &store{client: newClient(dial), values: map[string]string{}}
	if address == addresses[0] {
		s.backups = addresses[1:]
	}
	mux := http.NewServeMux()
	mux.HandleFunc("PUT /keys/{key}", s.handlePut)
	mux.HandleFunc("GET /keys/{key}", s.handleGet)
	return &http.Server{Handler: mux}
}

func (s *store) handlePut(w http.ResponseWriter, r *http.Request) {
	value, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	for _, backup := range s.backups {
		if _, err := sendRequest(s.client, http.MethodPut, backup, r.PathValue("key"), string(value)); err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.values[r.PathValue("key")] = string(value)
}

func (s *store) handleGet(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	value := s.values[r.PathValue("key")]
	s.mu.Unlock()
	_, _ = io.WriteString(w, value) // the client checks what arrives
}
