package main

import (
	"context"
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"
)

// readCommitted prints the committed records of a topic, until each partition has had one with lastKey.
func readCommitted(bootstrap, topic, partitions, lastKey string) {
	unfinished, _ := strconv.Atoi(partitions)
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrap), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		panic(err)
	}
	defer client.Close()
	for unfinished > 0 {
		fetches := client.PollFetches(context.Background())
		if err := fetches.Err(); err != nil {
			panic(err)
		}
		for _, record := range fetches.Records() {
			fmt.Println("record", topic, record.Partition, record.Offset)
			if string(record.Key) == lastKey {
				unfinished--
			}
		}
	}
}
