package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// produce writes with a real client: an idempotent producer with acks=all.
func produce(ctx context.Context, args []string) (*report, error) {
	c := newFlags("produce")
	count := c.Int64("records", 0, "stop after so many records (0: at the end of --duration)")
	duration := c.Duration("duration", 10*time.Second, "stop after so long")
	recordSize := c.size("record-size", 1000, "`bytes` of each record's value")
	batchBytes := c.size("batch-bytes", 1<<20, "`bytes` at most in a batch")
	linger := c.Duration("linger", 5*time.Millisecond, "how long the client waits for a batch to fill")
	compression := c.String("compression", "none", "none, lz4, zstd, snappy or gzip")
	random := c.Float64("random", .8, "share of each record that is random; the rest compresses away")
	buffered := c.Int("buffered", 50_000, "records the client may hold")
	keys := c.Int64("keys", 0, "number of keys, which the records take in turn (0: no keys)")
	if err := c.parse(args); err != nil {
		return nil, err
	}
	codec, err := codecNamed(*compression)
	if err != nil {
		return nil, err
	}
	adm, _, err := c.openTopic(ctx)
	if err != nil {
		return nil, err
	}
	defer c.closeTopic(adm)
	first, before, err := c.offsets(ctx, adm)
	if err != nil {
		return nil, err
	}
	cl, err := c.client(
		kgo.DefaultProduceTopic(c.topic),
		kgo.ProducerLinger(*linger),
		kgo.ProducerBatchMaxBytes(int32(*batchBytes)),
		kgo.ProducerBatchCompression(codec),
		kgo.MaxBufferedRecords(*buffered),
	)
	if err != nil {
		return nil, err
	}
	defer cl.Close()

	values := make([][]byte, 64)
	for i, b := 0, payload(len(values)*int(*recordSize), 1); i < len(values); i++ {
		values[i] = b[i*int(*recordSize) : (i+1)*int(*recordSize)]
		cut := int(float64(len(values[i])) * min(max(*random, 0), 1))
		copy(values[i][cut:], payload(len(values[i])-cut, 0))
	}
	var (
		mu       sync.Mutex
		ack      hist
		failures = map[string]int64{}
	)
	m := startMeter(c.pids)
	start := time.Now()
	for i := int64(0); (*count == 0 || i < *count) && ctx.Err() == nil; i++ {
		now := time.Now()
		if now.Sub(start) > *duration {
			break
		}
		rec := &kgo.Record{Value: values[i%int64(len(values))]}
		if *keys > 0 {
			rec.Key = strconv.AppendInt(nil, i%*keys, 10)
		}
		cl.Produce(ctx, rec, func(_ *kgo.Record, err error) {
			d := time.Since(now)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failures[errorName(err)]++
				return
			}
			ack.add(d)
		})
	}
	if err := cl.Flush(ctx); err != nil {
		return nil, err
	}
	elapsed := time.Since(start)
	r := c.report()
	bytes := ack.n * int64(*recordSize)
	r.throughput(elapsed, bytes, ack.n)
	r.quantiles("ack_", &ack)
	m.finish(r, bytes)
	r.add("errors", failures)
	_, after, err := c.offsets(ctx, adm)
	if err != nil {
		return r, err
	}
	stored := records(first, after) - records(first, before)
	r.add("log_advanced", stored)
	if len(failures) > 0 || stored != ack.n {
		return r, fmt.Errorf("%w: %d records acknowledged, %d in the log, errors %v", errViolation, ack.n, stored, failures)
	}
	return r, nil
}

// consume reads the whole topic with a real client.
func consume(ctx context.Context, args []string) (*report, error) {
	c := newFlags("consume")
	group := c.String("group", "", "consumer group (default: read the partitions directly)")
	committed := c.Bool("read-committed", false, "read with isolation level read_committed")
	count := c.Int64("records", 0, "stop after so many records (0: at the end of the topic)")
	duration := c.Duration("duration", 0, "stop after so long (0: at the end of the topic)")
	maxBytes := c.size("max-bytes", 50<<20, "`bytes` at most in a response")
	partitionMaxBytes := c.size("partition-max-bytes", 1<<20, "`bytes` at most of one partition in a response")
	fill := c.fillFlags()
	if err := c.parse(args); err != nil {
		return nil, err
	}
	adm, leaders, err := c.openTopic(ctx)
	if err != nil {
		return nil, err
	}
	defer c.closeTopic(adm)
	first, end, err := fill.fill(ctx, adm, leaders)
	if err != nil {
		return nil, err
	}
	opts := []kgo.Opt{kgo.FetchMaxBytes(int32(*maxBytes)), kgo.FetchMaxPartitionBytes(int32(*partitionMaxBytes))}
	if *group != "" {
		opts = append(opts, kgo.ConsumerGroup(*group), kgo.ConsumeTopics(c.topic),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	}
	rd, err := c.newReader(first, *committed, opts...)
	if err != nil {
		return nil, err
	}
	defer rd.Close()
	rd.ordered = !*committed // aborted records leave gaps

	var bytes, n int64
	var firstAt, lastAt time.Time
	m := startMeter(c.pids)
	start := time.Now()
	stop := func() bool {
		return *count > 0 && n >= *count || *duration > 0 && time.Since(start) > *duration || rd.reached(end)
	}
	err = rd.until(ctx, stop, func(rec *kgo.Record) {
		if n == 0 {
			firstAt = time.Now()
		}
		n++
		bytes += int64(len(rec.Key) + len(rec.Value))
	})
	lastAt = time.Now()
	if err != nil && !errors.Is(err, errViolation) {
		return nil, err
	}
	if n == 0 {
		firstAt = lastAt
	}
	r := c.report()
	r.ms("first_record_ms", firstAt.Sub(start))
	r.throughput(lastAt.Sub(firstAt), bytes, n)
	m.finish(r, bytes)
	if *group != "" {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		rd.LeaveGroupContext(ctx)
		if _, gerr := adm.DeleteGroup(ctx, *group); gerr != nil {
			fmt.Fprintf(os.Stderr, "load: could not delete group %s: %v\n", *group, gerr)
		}
	}
	return r, err
}

// reader reads a topic with a real client and keeps its positions.
type reader struct {
	*kgo.Client
	mu      sync.Mutex
	next    map[int32]int64
	ordered bool // offsets must follow each other without a gap
	stalled time.Duration
}

// newReader reads from the given offsets on, directly unless opts name a group.
func (c *common) newReader(from map[int32]int64, committed bool, opts ...kgo.Opt) (*reader, error) {
	at := make(map[int32]kgo.Offset)
	next := make(map[int32]int64)
	for p, o := range from {
		at[p] = kgo.NewOffset().At(o)
		next[p] = o
	}
	opts = append([]kgo.Opt{
		kgo.FetchMinBytes(1),
		kgo.FetchMaxWait(500 * time.Millisecond),
		kgo.KeepControlRecords(), // they have offsets too
	}, opts...)
	if committed {
		opts = append(opts, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	cl, err := c.client(opts...)
	if err != nil {
		return nil, err
	}
	if cl.OptValue(kgo.ConsumerGroup) == "" {
		cl.AddConsumePartitions(map[string]map[int32]kgo.Offset{c.topic: at})
	}
	return &reader{Client: cl, next: next, stalled: 30 * time.Second}, nil
}

// until polls until stop, or until no record came for a while.
func (rd *reader) until(ctx context.Context, stop func() bool, take func(*kgo.Record)) error {
	progress := time.Now()
	var last, broken error
	for !stop() {
		poll, cancel := context.WithTimeout(ctx, 50*time.Millisecond)
		fetches := rd.PollFetches(poll)
		cancel()
		if ctx.Err() != nil {
			return ctx.Err()
		}
		fetches.EachError(func(_ string, p int32, err error) {
			if !errors.Is(err, context.DeadlineExceeded) {
				last = fmt.Errorf("partition %d: %w", p, err)
			}
		})
		rd.mu.Lock()
		fetches.EachRecord(func(rec *kgo.Record) {
			next := rd.next[rec.Partition]
			if rec.Offset < next || rd.ordered && rec.Offset > next {
				broken = fmt.Errorf("%w: partition %d: offset %d where %d was next", errViolation, rec.Partition, rec.Offset, next)
			}
			rd.next[rec.Partition] = rec.Offset + 1
			if !rec.Attrs.IsControl() {
				take(rec)
			}
		})
		rd.mu.Unlock()
		if !fetches.Empty() {
			progress = time.Now()
		} else if time.Since(progress) > rd.stalled {
			return errors.Join(fmt.Errorf("no records for %v; next offsets %v", rd.stalled, rd.next), last)
		}
	}
	return broken
}

// reached says whether every partition has been read up to end.
func (rd *reader) reached(end map[int32]int64) bool {
	rd.mu.Lock()
	defer rd.mu.Unlock()
	for p, o := range end {
		if rd.next[p] < o {
			return false
		}
	}
	return true
}
