// Writes through the Sentinels on the given ports; see main.py.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/redis/go-redis/v9"
)

func main() {
	options := &redis.FailoverOptions{MasterName: "mymaster"}
	for _, port := range os.Args[1:] {
		options.SentinelAddrs = append(options.SentinelAddrs, "127.0.0.1:"+port)
	}
	client := redis.NewFailoverClient(options)
	for {
		if client.Set(context.Background(), "go-redis", 1, 0).Err() == nil {
			fmt.Println("ok")
		} else {
			fmt.Println("failed")
		}
		time.Sleep(10 * time.Millisecond)
	}
}
