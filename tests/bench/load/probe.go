package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const probePause = 10 * time.Millisecond

// prober is a small client beside a heavy load. It writes one record at a time.
type prober struct{ *kgo.Client }

// otherTopic returns the flags for a second, temporary topic with one partition.
func (c *common) otherTopic() *common {
	return &common{brokers: c.brokers, partitions: 1, replication: c.replication, connectTimeout: c.connectTimeout}
}

// newProber sends a first record, so that no measured one waits for a connection.
func (c *common) newProber(ctx context.Context) (prober, error) {
	cl, err := c.client(kgo.DefaultProduceTopic(c.topic), kgo.ProducerLinger(0), kgo.DisableIdempotentWrite(),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		return prober{}, err
	}
	if err = cl.ProduceSync(ctx, &kgo.Record{}).FirstErr(); err != nil {
		cl.Close()
	}
	return prober{cl}, err
}

// until returns the times to the acknowledgements of at least one record.
func (p prober) until(ctx context.Context, stop func() bool) (*hist, error) {
	waits, value := new(hist), payload(100, 1)
	for waits.n == 0 || !stop() {
		sent := time.Now()
		if err := p.ProduceSync(ctx, &kgo.Record{Value: value}).FirstErr(); err != nil {
			return nil, err
		}
		waits.add(time.Since(sent))
		time.Sleep(probePause)
	}
	return waits, nil
}

// after returns a function that says whether d has passed.
func after(d time.Duration) func() bool {
	start := time.Now()
	return func() bool { return time.Since(start) >= d }
}

func probe(ctx context.Context, args []string) (*report, error) {
	c := newFlags("probe")
	duration := c.Duration("duration", 10*time.Second, "stop after so long, including the time to connect")
	if err := c.parse(args); err != nil {
		return nil, err
	}
	stop := after(*duration)
	if c.topic == "" {
		return nil, fmt.Errorf("--topic must name an existing topic")
	}
	p, err := c.newProber(ctx)
	if err != nil {
		return nil, err
	}
	defer p.Close()
	waits, err := p.until(ctx, stop)
	if err != nil {
		return nil, err
	}
	r := c.report()
	r.quantiles("", waits)
	return r, nil
}

type probeResult struct {
	P50 float64 `json:"p50_ms"`
	P99 float64 `json:"p99_ms"`
}

// probeInChild runs probe in a new process, where it does not wait behind the goroutines of the load.
func (c *common) probeInChild(ctx context.Context, duration time.Duration, result *probeResult) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	child := exec.CommandContext(ctx, self, "probe", "--json", "--brokers", c.brokers.String(),
		"--topic", c.topic, "--duration", duration.String())
	child.Stderr = os.Stderr
	out, err := child.Output()
	if err != nil {
		return fmt.Errorf("probe: %w", err)
	}
	return json.Unmarshal(out, result)
}
