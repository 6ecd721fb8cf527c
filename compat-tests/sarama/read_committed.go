package main

import (
	"fmt"
	"strconv"
	"sync"

	"github.com/IBM/sarama"
)

// readCommitted prints the committed records of a topic, until each partition has had one with lastKey.
func readCommitted(bootstrap, topic, partitions, lastKey string) {
	count, _ := strconv.Atoi(partitions)
	config := sarama.NewConfig()
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	consumer, err := sarama.NewConsumer([]string{bootstrap}, config)
	if err != nil {
		panic(err)
	}
	var unfinished sync.WaitGroup
	for partition := range int32(count) {
		reader, err := consumer.ConsumePartition(topic, partition, sarama.OffsetOldest)
		if err != nil {
			panic(err)
		}
		unfinished.Add(1)
		go func() {
			for message := range reader.Messages() {
				fmt.Println("record", topic, partition, message.Offset)
				if string(message.Key) == lastKey {
					unfinished.Done()
				}
			}
		}()
	}
	unfinished.Wait()
}
