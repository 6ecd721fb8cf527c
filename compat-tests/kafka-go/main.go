// Cases for segmentio/kafka-go: client BOOTSTRAP TOPIC_PREFIX.
//
// Prints "ok NAME" or "not ok NAME: REASON" for each case and "end" last; the runner counts.
// "client read BOOTSTRAP TOPIC" prints the offsets and keys of partition 0 instead.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/segmentio/kafka-go"
)

func main() {
	if os.Args[1] == "read" {
		printKeys(os.Args[2], os.Args[3])
		return
	}
	for _, codec := range []kafka.Compression{0, kafka.Gzip, kafka.Snappy, kafka.Lz4, kafka.Zstd} {
		name := codec.String() + " records are read in order, and a group resumes after its commit"
		if err := roundTrip(os.Args[1], os.Args[2]+"-"+codec.String(), codec); err != nil {
			fmt.Printf("not ok %s: %q\n", name, err)
		} else {
			fmt.Printf("ok %s\n", name)
		}
	}
	name := "a single fetch waits for its record beside a group"
	if err := singleFetches(os.Args[1], os.Args[2]+"-single"); err != nil {
		fmt.Printf("not ok %s: %q\n", name, err)
	} else {
		fmt.Printf("ok %s\n", name)
	}
	fmt.Println("end")
}

// Conn.ReadMessage fails if the broker ends its long poll early. This one starts with the group's Reader, and sends the same requests.
func singleFetch(bootstrap, topic string, delay time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Second)
	defer cancel()
	client := &kafka.Client{Addr: kafka.TCP(bootstrap), Transport: &kafka.Transport{}}
	topics := []kafka.TopicConfig{{Topic: topic, NumPartitions: 1, ReplicationFactor: 1}}
	if _, err := client.CreateTopics(ctx, &kafka.CreateTopicsRequest{Topics: topics}); err != nil {
		return err
	}
	writer := &kafka.Writer{Addr: client.Addr, Transport: client.Transport, Topic: topic, BatchSize: 1, RequiredAcks: kafka.RequireAll}
	defer writer.Close()
	if err := writer.WriteMessages(ctx, kafka.Message{Value: []byte("first")}); err != nil {
		return err
	}
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: []string{bootstrap}, Topic: topic, GroupID: topic})
	defer reader.Close()
	// Close waits for the Reader's poll, which a further record ends.
	defer func() {
		time.AfterFunc(200*time.Millisecond, func() { writer.WriteMessages(ctx, kafka.Message{Value: []byte("last")}) })
	}()
	go func() {
		if _, err := reader.ReadMessage(ctx); err == nil {
			time.Sleep(500 * time.Millisecond)
			writer.WriteMessages(ctx, kafka.Message{Value: []byte("second")})
		}
	}()
	time.Sleep(delay)
	conn, err := kafka.DialLeader(ctx, "tcp", bootstrap, topic, 0)
	if err != nil {
		return err
	}
	defer conn.Close()
	first, _, err := conn.ReadOffsets()
	if err != nil {
		return err
	}
	if _, err := conn.Seek(first, kafka.SeekAbsolute); err != nil {
		return err
	}
	for _, expected := range []string{"first", "second"} {
		conn.SetReadDeadline(time.Now().Add(10 * time.Second))
		if record, err := conn.ReadMessage(1e6); err != nil || string(record.Value) != expected {
			return fmt.Errorf("read %q instead of %q: %v", record.Value, expected, err)
		}
	}
	return nil
}

func singleFetches(bootstrap, prefix string) error {
	failures := make([]error, 30)
	var running sync.WaitGroup
	for index := range failures {
		running.Go(func() {
			failures[index] = singleFetch(bootstrap, fmt.Sprint(prefix, index), time.Duration(index)*4*time.Millisecond)
		})
	}
	running.Wait()
	return errors.Join(failures...)
}

func printKeys(bootstrap, topic string) {
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Second)
	defer cancel()
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: []string{bootstrap}, Topic: topic, MaxWait: time.Second})
	defer reader.Close()
	for {
		message, err := reader.ReadMessage(ctx)
		if err != nil {
			panic(err)
		}
		fmt.Printf("%d %s\n", message.Offset, message.Key)
		if message.Offset+1 == message.HighWaterMark {
			return
		}
	}
}

func roundTrip(bootstrap, topic string, codec kafka.Compression) error {
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Second)
	defer cancel()
	client := &kafka.Client{Addr: kafka.TCP(bootstrap)}
	topics := []kafka.TopicConfig{{Topic: topic, NumPartitions: 1, ReplicationFactor: 1}}
	if _, err := client.CreateTopics(ctx, &kafka.CreateTopicsRequest{Topics: topics}); err != nil {
		return err
	}
	written := []kafka.Message{{Value: []byte("first")}, {Value: []byte("second")}}
	writer := &kafka.Writer{Addr: client.Addr, Topic: topic, Compression: codec, BatchSize: 2, RequiredAcks: kafka.RequireAll}
	if err := errors.Join(writer.WriteMessages(ctx, written...), writer.Close()); err != nil {
		return err
	}
	for _, want := range written {
		reader := kafka.NewReader(kafka.ReaderConfig{Brokers: []string{bootstrap}, Topic: topic, GroupID: topic, MaxWait: time.Second})
		got, err := reader.ReadMessage(ctx)
		if err = errors.Join(err, reader.Close()); err != nil {
			return err
		}
		if string(got.Value) != string(want.Value) {
			return fmt.Errorf("got %s, want %s", got.Value, want.Value)
		}
	}
	return nil
}
