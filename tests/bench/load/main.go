// Load generates load for brokers that speak the Kafka protocol, and verifies
// their responses.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"strings"
	"syscall"
)

// errViolation marks lost, duplicated or wrong data; the process then exits 1.
// Anything else that stops a run (bad flags, no broker) exits 2.
var errViolation = errors.New("verification failed")

type command struct {
	name, summary string
	run           func(ctx context.Context, args []string) (*report, error)
}

var commands = []command{
	{"traffic", "real clients: compressed change events, tailing consumers and a probe", traffic},
	{"compaction", "the wait of a probe before and while a gzip topic is compacted", compaction},
	{"probe", "a real client: one small record every 10 ms", probe},
	{"raw-produce", "pre-encoded Produce requests, as fast as the broker responds", rawProduce},
	{"raw-fetch", "plain Fetch requests from the earliest offset to the end", rawFetch},
	{"wide-fetch", "fetch sessions of many idle partitions, and one record at a time", wideFetch},
	{"produce", "a real client: idempotent producer, acks=all", produce},
	{"consume", "a real client: direct consumer or consumer group", consume},
	{"latency", "open loop at a fixed rate: ack and end-to-end latency", latency},
	{"small", "closed loop of one-record requests over many connections", small},
	{"failover", "write while a broker is killed, then verify every record", failover},
	{"txn", "transactions with aborts, verified by a read_committed consumer", txn},
	{"delay", "a proxy on loopback that delays the links between brokers", delay},
	{"idle", "RSS and CPU of the broker at rest", idle},
	{"ready", "time from starting a broker to its first reply and first ack", ready},
}

func main() {
	debug.SetGCPercent(400)
	// pair runs the other commands, so it joins the list here rather than
	// in the initialiser, which would refer to itself.
	commands = append(commands, command{"pair", "one command alternately against A and B, with ratios", pair})

	if len(os.Args) < 2 || strings.TrimLeft(os.Args[1], "-") == "help" || os.Args[1] == "-h" {
		usage()
		os.Exit(2)
	}
	for _, c := range commands {
		if c.name == os.Args[1] {
			os.Exit(execute(c, os.Args[2:]))
		}
	}
	fmt.Fprintf(os.Stderr, "load: unknown command %q\n\n", os.Args[1])
	usage()
	os.Exit(2)
}

func execute(c command, args []string) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	rep, err := c.run(ctx, args)
	if rep != nil {
		rep.print(os.Stdout)
	}
	if err == nil || errors.Is(err, flag.ErrHelp) {
		return 0
	}
	fmt.Fprintf(os.Stderr, "load %s: %v\n", c.name, err)
	if errors.Is(err, errViolation) {
		return 1
	}
	return 2
}

func usage() {
	fmt.Fprintln(os.Stderr, "usage: load <command> [flags]        (load <command> -h lists the flags)")
	for _, c := range commands {
		fmt.Fprintf(os.Stderr, "  %-12s %s\n", c.name, c.summary)
	}
	fmt.Fprintln(os.Stderr, "exit status: 0 ok, 1 verification failed, 2 could not run")
}
