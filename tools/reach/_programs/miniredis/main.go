package main

import (
	"context"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
)

func main() {
	check(miniredis.NewMiniRedis().StartAddr("n1:6379"))
	client := redis.NewClient(&redis.Options{Addr: "n1:6379"})
	ctx := context.Background()
	check(client.Set(ctx, "key", "value", 0).Err())
	if must(client.Get(ctx, "key").Result()) == "value" {
		works("a go-redis client sets and gets a value")
	}
}
