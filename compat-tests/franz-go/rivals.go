package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	rivalPartitions = 3
	rivalAbortEvery = 5
)

type rival struct {
	name     string
	seeds    kgo.Opt
	commands chan []string
}

// runRivals follows the commands that tests/chaos/rivals/clients.ts describes.
func runRivals(bootstrap string) {
	var rivals sync.Map
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fields := strings.Fields(lines.Text())
		if fields[1] != "produce" && fields[1] != "join" {
			if found, ok := rivals.Load(fields[0]); ok {
				found.(*rival).commands <- fields[1:]
			}
			continue
		}
		r := &rival{fields[0], kgo.SeedBrokers(strings.Split(bootstrap, ",")...), make(chan []string, 8)}
		rivals.Store(r.name, r)
		go func() {
			defer rivals.Delete(r.name)
			run := r.produce
			if fields[1] == "join" {
				run = r.join
			}
			if err := run(fields[2], fields[3], fields[4:]); err != nil {
				r.report("ended", err)
			} else {
				r.report("ended", "stopped")
			}
		}()
	}
}

func (r *rival) report(event string, detail any) {
	fmt.Println(r.name, event, strings.ReplaceAll(fmt.Sprint(detail), "\n", " "))
}

func (r *rival) produce(topic, id string, _ []string) error {
	ctx := context.Background()
	client, err := kgo.NewClient(r.seeds, kgo.TransactionalID(id), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return err
	}
	defer client.Close()
	if _, _, err := client.ProducerID(ctx); err != nil {
		return err
	}
	for number := 1; len(r.commands) == 0; number++ {
		if err := client.BeginTransaction(); err != nil {
			return err
		}
		records := make([]*kgo.Record, rivalPartitions)
		for partition := range records {
			value := fmt.Appendf(nil, "%s/%d", r.name, number)
			records[partition] = &kgo.Record{Topic: topic, Partition: int32(partition), Value: value}
		}
		if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
			return err
		}
		shouldCommit := number%rivalAbortEvery != 0
		if shouldCommit {
			r.report("committing", number)
		}
		if err := client.EndTransaction(ctx, kgo.TransactionEndTry(shouldCommit)); err != nil {
			return err
		}
		if shouldCommit {
			r.report("committed", number)
		}
	}
	return nil
}

// joinOutcome receives nil for the first assignment, or the error that prevented it.
type joinOutcome chan error

func (outcome joinOutcome) OnGroupManageError(err error) {
	select {
	case outcome <- err:
	default:
	}
}

func (r *rival) join(topic, group string, settings []string) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	outcome, closing := make(joinOutcome, 1), make(chan struct{})
	var isAssigned, isLost atomic.Bool
	options := []kgo.Opt{
		r.seeds, kgo.WithContext(ctx), kgo.WithHooks(outcome),
		kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, assigned map[string][]int32) {
			if len(assigned[topic]) > 0 && !isAssigned.Swap(true) {
				outcome.OnGroupManageError(nil)
			}
		}),
		// The client would rejoin as soon as this returns.
		kgo.OnPartitionsLost(func(context.Context, *kgo.Client, map[string][]int32) {
			if isAssigned.Load() {
				isLost.Store(true)
				<-closing
			}
		}),
	}
	if settings[0] == "consumer" {
		options = append(options, kgo.ServerSideBalancer())
	} else {
		// A member can replace one of another client only if they share an assignor.
		options = append(options, kgo.Balancers(kgo.RangeBalancer()))
	}
	var instanceID *string
	if len(settings) > 1 {
		instanceID = &settings[1]
		options = append(options, kgo.InstanceID(settings[1]))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return err
	}
	defer func() {
		if isLost.Load() {
			cancel()
		}
		close(closing)
		client.Close()
	}()
	if err := <-outcome; err != nil {
		return err
	}
	r.report("assigned", "")
	for command := <-r.commands; command[0] == "commit"; command = <-r.commands {
		offset, _ := strconv.ParseInt(command[1], 10, 64)
		if err := commitOffset(ctx, client, topic, group, instanceID, offset); err != nil {
			r.report("refused", err)
		} else {
			r.report("accepted", "")
		}
	}
	return nil
}

// commitOffset sends the request itself, because the client rejoins when one of its own commits is refused.
func commitOffset(ctx context.Context, client *kgo.Client, topic, group string, instanceID *string, offset int64) error {
	topics, err := kadm.NewClient(client).ListTopics(ctx, topic)
	if err != nil {
		return err
	}
	partition := kmsg.NewOffsetCommitRequestTopicPartition()
	partition.Offset = offset
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.InstanceID = group, instanceID
	request.MemberID, request.Generation = client.GroupMetadata()
	request.Topics = []kmsg.OffsetCommitRequestTopic{
		{Topic: topic, TopicID: topics[topic].ID, Partitions: []kmsg.OffsetCommitRequestTopicPartition{partition}},
	}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
}
