package main

import (
	"context"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
)

func main() {
	config := embed.NewConfig()
	config.Dir = "data"
	config.QuotaBackendBytes = 64 << 20 // it maps so much memory
	server := must(embed.StartEtcd(config))
	<-server.Server.ReadyNotify()
	client := must(clientv3.New(clientv3.Config{Endpoints: []string{embed.DefaultAdvertiseClientURLs}}))
	must(client.Put(context.Background(), "key", "value"))
	if got := must(client.Get(context.Background(), "key")); len(got.Kvs) == 1 && string(got.Kvs[0].Value) == "value" {
		works("a client puts and gets a value")
	}
}
