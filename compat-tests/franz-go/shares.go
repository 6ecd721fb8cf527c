package main

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// lateAcknowledgement fails on Apache Kafka 4.4, whose error names broker 0 as the leader.
func (s *suite) lateAcknowledgement(ctx context.Context) error {
	topic, err := s.create(ctx, "late-acknowledgement", 1, nil)
	if err != nil {
		return err
	}
	producer, err := s.client(ctx, kgo.DefaultProduceTopic(topic))
	if err != nil {
		return err
	}
	if err := configureShareGroup(ctx, producer, topic); err != nil {
		return err
	}
	if err := producer.ProduceSync(ctx, kgo.StringRecord("first"), kgo.StringRecord("second")).FirstErr(); err != nil {
		return err
	}
	var wasRejected atomic.Bool
	slow, err := s.client(ctx, kgo.ShareGroup(topic), kgo.ConsumeTopics(topic),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			if errors.Is(results.Error(), kerr.InvalidRecordState) {
				wasRejected.Store(true)
			}
		}))
	if err != nil {
		return err
	}
	// While the second record is buffered, the client sends ShareAcknowledge instead of ShareFetch.
	if err := pollUntil(ctx, slow, "first"); err != nil {
		return err
	}
	other, err := s.client(ctx, kgo.ShareGroup(topic), kgo.ConsumeTopics(topic))
	if err != nil {
		return err
	}
	// The record is delivered again when its lock has expired.
	if err := pollUntil(ctx, other, "first"); err != nil {
		return err
	}
	other.Close()
	slow.MarkAcks(kgo.AckAccept)
	if err := until(ctx, "the acknowledgement is rejected", wasRejected.Load); err != nil {
		return err
	}
	if err := producer.ProduceSync(ctx, kgo.StringRecord("third")).FirstErr(); err != nil {
		return err
	}
	return pollUntil(ctx, slow, "third")
}

// configureShareGroup makes a group start at the earliest offset, with the shortest locks that brokers allow by default.
func configureShareGroup(ctx context.Context, client *kgo.Client, group string) error {
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig,
		ResourceName: group,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "share.auto.offset.reset", Value: new("earliest")},
			{Name: "share.record.lock.duration.ms", Value: new("15000")},
		},
	}}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Resources[0].ErrorCode)
}

// pollUntil polls single records until one has this value.
func pollUntil(ctx context.Context, client *kgo.Client, value string) error {
	for {
		fetches := client.PollRecords(ctx, 1)
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("waiting for the record %q: %w", value, err)
		}
		if records := fetches.Records(); len(records) > 0 && string(records[0].Value) == value {
			return nil
		}
	}
}
