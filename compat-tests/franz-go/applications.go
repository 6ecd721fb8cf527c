package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

type application struct {
	name   string
	client *kgo.Client
	resume chan struct{}
}

// runApplications follows the commands that ../live-clients/runtimes.ts describes.
func runApplications() {
	applications := map[string]*application{}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fields := strings.Fields(lines.Text())
		switch name := fields[0]; fields[1] {
		case "start":
			applications[name] = startApplication(name, fields[2], fields[3])
		case "send":
			applications[name].send(fields[2])
		case "resume":
			applications[name].resume <- struct{}{}
		}
	}
}

func startApplication(name, kind, bootstrap string) *application {
	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(bootstrap, ",")...),
		kgo.ConsumeTopics(name),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, func() string { return name + " " })),
	}
	if kind != "franz-go-none" {
		options = append(options, kgo.ConsumerGroup(name))
	}
	if kind == "franz-go-consumer" {
		options = append(options, kgo.ServerSideBalancer())
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		log.Fatal(err)
	}
	a := &application{name: name, client: client, resume: make(chan struct{}, 1)}
	go a.consume()
	return a
}

func (a *application) consume() {
	paused := map[string]bool{}
	for {
		fetches := a.client.PollFetches(context.Background())
		fetches.EachError(func(_ string, _ int32, err error) { log.Println(a.name, err) })
		fetches.EachRecord(func(record *kgo.Record) {
			value := string(record.Value)
			fmt.Println(a.name, "received", value)
			if strings.HasPrefix(value, "pause") && !paused[value] {
				paused[value] = true
				<-a.resume
			}
		})
	}
}

func (a *application) send(value string) {
	record := &kgo.Record{Topic: a.name, Value: []byte(value)}
	a.client.Produce(context.Background(), record, func(_ *kgo.Record, err error) {
		if err != nil {
			fmt.Println(a.name, "failed", "producer:", err)
		}
	})
}
