package main

import (
	"context"
	"net"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
)

func main() {
	server := grpc.NewServer()
	grpc_health_v1.RegisterHealthServer(server, health.NewServer())
	listener := must(net.Listen("tcp", "n1:5000"))
	go func() { check(server.Serve(listener)) }()
	client := grpc_health_v1.NewHealthClient(must(grpc.NewClient("n1:5000", grpc.WithTransportCredentials(insecure.NewCredentials()))))
	answer := must(client.Check(context.Background(), new(grpc_health_v1.HealthCheckRequest)))
	if answer.GetStatus() == grpc_health_v1.HealthCheckResponse_SERVING {
		works("a client calls a server")
	}
}
