// SPDX-License-Identifier: BSD-3-Clause

// Increments counters in pipelines with go-redis. See pipelines.py for the arguments and the output.
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

func main() {
	size, _ := strconv.Atoi(os.Args[3])
	options := &redis.Options{Addr: "127.0.0.1:" + os.Args[1]}
	if os.Args[4] != "resends" {
		options.MaxRetries = -1
	}
	client := redis.NewClient(options)
	for number := 1; ; number++ {
		key := os.Args[2] + ":" + strconv.Itoa(number)
		pipeline := client.Pipeline()
		for i := 0; i < size; i++ {
			pipeline.Incr(context.Background(), key)
		}
		replies, problem := pipeline.Exec(context.Background())
		errors, first := 0, ""
		for _, reply := range replies {
			if reply.Err() != nil {
				if errors == 0 {
					first = strings.ReplaceAll(reply.Err().Error(), "\n", " ")
				}
				errors++
			}
		}
		if problem != nil && errors == 0 {
			errors, first = size, problem.Error()
		}
		fmt.Println("pipeline", key, errors, first)
		time.Sleep(10 * time.Millisecond)
	}
}
