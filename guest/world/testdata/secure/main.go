// Secure stores an object in S3, queries Kafka and greets the group web, over TLS with the node's default roots and its own certificate.
package main

import (
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"time"
)

func main() {
	own, err := tls.LoadX509KeyPair("/etc/ssl/seedbed/tls.crt", "/etc/ssl/seedbed/tls.key")
	if err != nil {
		log.Fatal(err)
	}
	config := &tls.Config{Certificates: []tls.Certificate{own}, ClientAuth: tls.RequireAndVerifyClientCert}
	client := &http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{TLSClientConfig: config.Clone()}}
	server := &http.Server{TLSConfig: config, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, "hello ", r.TLS.PeerCertificates[0].Subject.CommonName)
	})}
	go func() { log.Fatal(server.ListenAndServeTLS("", "")) }()

	call := func(method, url, body string) string {
		request, _ := http.NewRequest(method, url, strings.NewReader(body))
		response, err := client.Do(request)
		if err != nil {
			return err.Error()
		}
		defer response.Body.Close()
		text, _ := io.ReadAll(response.Body)
		return string(text)
	}
	time.Sleep(time.Second)
	data := strings.Repeat("several records ", 5000)
	call("PUT", os.Getenv("AWS_ENDPOINT_URL")+"/logs/a", data)
	fmt.Println("stored:", call("GET", "https://logs.s3:9000/a", "") == data)
	fmt.Println(call("GET", "https://web", ""))
	call("GET", "http://s3:9000", "")
	fmt.Println("alias:", call("GET", "https://minio:9000/logs/a", "") == data)
	for _, host := range []string{"kafka", "kafka1", "queue"} {
		fmt.Println(host, "answers", requestVersions(host))
	}
	time.Sleep(time.Hour)
}

// requestVersions sends ApiVersions with the correlation ID 7, and returns that of the response.
func requestVersions(host string) int32 {
	conn, err := tls.Dial("tcp", host+":9092", nil)
	if err != nil {
		log.Fatal(err)
	}
	defer conn.Close()
	conn.Write([]byte{0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 7, 0, 0})
	var header struct{ Size, CorrelationID int32 }
	if err := binary.Read(conn, binary.BigEndian, &header); err != nil {
		log.Fatal(err)
	}
	return header.CorrelationID
}
