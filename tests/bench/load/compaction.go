package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const compactionTimeout = 90 * time.Second

// compaction compares a small client's wait while a gzip topic is compacted with its wait before.
// The broker needs a short log.cleaner.backoff.ms, or most of the measured time is idle.
func compaction(ctx context.Context, args []string) (*report, error) {
	c := newFlags("compaction")
	keys := c.Int("keys", 250_000, "keys in the topic; every tenth is written twice")
	if err := c.parse(args); err != nil {
		return nil, err
	}
	if c.topic != "" || c.partitions != 1 || *keys < 1 {
		return nil, fmt.Errorf("this command creates its own topic, with one partition and at least one key")
	}
	c.topicConfig = append(c.topicConfig, fmt.Sprint("segment.ms=", time.Hour.Milliseconds()))
	adm, leaders, err := c.openTopic(ctx)
	if err != nil {
		return nil, err
	}
	defer c.closeTopic(adm)
	other := c.otherTopic()
	otherAdm, _, err := other.openTopic(ctx)
	if err != nil {
		return nil, err
	}
	defer other.closeTopic(otherAdm)
	bytes, err := c.fillTable(ctx, *keys)
	if err != nil {
		return nil, err
	}
	p, err := other.newProber(ctx)
	if err != nil {
		return nil, err
	}
	defer p.Close()
	before, err := p.until(ctx, after(time.Second))
	if err != nil {
		return nil, err
	}

	var during *hist
	var isCompacted atomic.Bool
	m := startMeter(c.pids)
	err = parallel(ctx, 2, func(ctx context.Context, i int) (err error) {
		if i == 0 {
			defer isCompacted.Store(true)
			return c.compact(ctx, adm, leaders[0])
		}
		during, err = p.until(ctx, isCompacted.Load)
		return err
	})
	if err != nil {
		return nil, err
	}
	r := c.report()
	r.throughput(time.Since(m.started), bytes, int64(*keys+(*keys+9)/10))
	r.ms("before_p50_ms", before.quantile(.5))
	r.quantiles("", during)
	r.add("wait_ratio", float64(during.quantile(.5))/float64(before.quantile(.5)))
	m.finish(r, bytes)
	return r, nil
}

// fillTable writes old records, and then a current one that closes their segment.
// Compaction removes records from every batch, so it must compress each one again.
func (c *common) fillTable(ctx context.Context, keys int) (bytes int64, err error) {
	cl, err := c.client(kgo.DefaultProduceTopic(c.topic), kgo.ProducerBatchCompression(kgo.GzipCompression()),
		kgo.ProducerBatchMaxBytes(128<<10), kgo.ProducerLinger(time.Second), kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		return 0, err
	}
	defer cl.Close()
	random, old := rand.New(rand.NewPCG(1, 1)), time.Now().Add(-2*time.Hour)
	results := kgo.AbortingFirstErrPromise(cl)
	for _, step := range []int{1, 10} {
		for row := 0; row < keys; row += step {
			event := changeEvent(row, false, random)
			event.Timestamp = old
			bytes += int64(len(event.Key) + len(event.Value))
			cl.Produce(ctx, &event, results.Promise())
		}
	}
	if err := errors.Join(cl.Flush(ctx), results.Err()); err != nil {
		return 0, err
	}
	current := changeEvent(keys, false, random)
	return bytes, cl.ProduceSync(ctx, &current).FirstErr()
}

// compact turns compaction on and waits until the first batch has lost records.
func (c *common) compact(ctx context.Context, adm *kadm.Client, at leader) error {
	cn, err := dial(at.addr, c.connectTimeout)
	if err != nil {
		return err
	}
	defer cn.Close()
	cn.SetDeadline(time.Now().Add(compactionTimeout))
	policy := []kadm.AlterConfig{{Name: "cleanup.policy", Value: new("compact")}}
	altered, err := adm.AlterTopicConfigs(ctx, policy, c.topic)
	if err != nil {
		return err
	}
	if err := altered[0].Err; err != nil {
		return err
	}
	for ctx.Err() == nil {
		batch, err := cn.firstBatch(c.topic)
		if err != nil {
			return fmt.Errorf("waiting up to %v for compaction: %w", compactionTimeout, err)
		}
		if batch.FirstOffset > 0 || batch.NumRecords <= batch.LastOffsetDelta {
			return nil
		}
		time.Sleep(50 * time.Millisecond)
	}
	return ctx.Err()
}

// firstBatch fetches the first batch of partition 0.
func (c *conn) firstBatch(topic string) (batch kmsg.RecordBatch, err error) {
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.PartitionMaxBytes = 1
	req := kmsg.NewPtrFetchRequest()
	req.Topics = []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	if err := c.pick(req, 4, fetchMax); err != nil {
		return batch, err
	}
	resp, err := c.do(req)
	if err != nil {
		return batch, err
	}
	topics := resp.(*kmsg.FetchResponse).Topics
	if len(topics) != 1 || len(topics[0].Partitions) != 1 {
		return batch, errors.New("the fetch response does not have one partition")
	}
	fetched := topics[0].Partitions[0]
	err = errors.Join(kerr.ErrorForCode(fetched.ErrorCode), batch.ReadFrom(fetched.RecordBatches))
	return batch, err
}
