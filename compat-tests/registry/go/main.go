// Cases for franz-go's pkg/sr: client SCENARIO_FILE. See ../schemas.ts for the scenario.
//
// Prints "ok NAME" or "not ok NAME: REASON" for each case, and "end" last.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
)

type scenario struct {
	Bootstrap   string
	RegistryURL string
	Schemas     map[string]struct {
		ReferenceName string
		Address       string
		Versions      []string
	}
	Records     []customer
	Topics      map[string]string
	OtherTopics map[string][]string
}

type suite struct {
	scenario
	registry *sr.Client
	format   string
}

func main() {
	s := &suite{}
	text, err := os.ReadFile(os.Args[1])
	if err == nil {
		err = json.Unmarshal(text, &s.scenario)
	}
	if err == nil {
		s.registry, err = sr.NewClient(sr.URLs(s.RegistryURL))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	for _, s.format = range []string{"AVRO", "JSON", "PROTOBUF"} {
		s.run("two versions with a reference are registered, written and read", s.roundTrip)
		s.run("an incompatible version is rejected", s.incompatible)
		s.run("schemas are found by text, by id and by reference", s.lookUp)
		s.run("the records of other clients are read", s.otherClients)
		s.run("a subject's level and mode are applied, and it is deleted in two steps", s.administer)
	}
	fmt.Println("end")
}

func (s *suite) run(title string, body func(context.Context) error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := body(ctx); err != nil {
		fmt.Printf("not ok franz-go, %s, %s: %q\n", s.format, title, err)
	} else {
		fmt.Printf("ok franz-go, %s, %s\n", s.format, title)
	}
}

func (s *suite) subject(suffix string) string { return s.Topics[s.format] + "-" + suffix }

func (s *suite) schemaType() sr.SchemaType {
	return map[string]sr.SchemaType{"AVRO": sr.TypeAvro, "JSON": sr.TypeJSON, "PROTOBUF": sr.TypeProtobuf}[s.format]
}

// schema returns a version of the customer, counted from 0.
func (s *suite) schema(version int) sr.Schema {
	schemas := s.Schemas[s.format]
	reference := sr.SchemaReference{Name: schemas.ReferenceName, Subject: s.subject("address"), Version: 1}
	return sr.Schema{Schema: schemas.Versions[version], Type: s.schemaType(), References: []sr.SchemaReference{reference}}
}

func expectCode(err error, code int) error {
	var response *sr.ResponseError
	if errors.As(err, &response) && response.ErrorCode == code {
		return nil
	}
	return fmt.Errorf("expected the error code %d, got %v", code, err)
}

func (s *suite) roundTrip(ctx context.Context) error {
	address := sr.Schema{Schema: s.Schemas[s.format].Address, Type: s.schemaType()}
	if _, err := s.registry.CreateSchema(ctx, s.subject("address"), address); err != nil {
		return err
	}
	producer, err := kgo.NewClient(kgo.SeedBrokers(s.Bootstrap), kgo.DefaultProduceTopic(s.Topics[s.format]))
	if err != nil {
		return err
	}
	defer producer.Close()
	for version, record := range s.Records {
		created, err := s.registry.CreateSchema(ctx, s.subject("value"), s.schema(version))
		if err != nil {
			return err
		}
		if created.Version != version+1 {
			return fmt.Errorf("registered as version %d instead of %d", created.Version, version+1)
		}
		serde, err := s.serde(ctx, created.ID)
		if err != nil {
			return err
		}
		value, err := serde.Encode(record)
		if err != nil {
			return err
		}
		if err := producer.ProduceSync(ctx, &kgo.Record{Value: value}).FirstErr(); err != nil {
			return err
		}
	}
	return s.read(ctx, s.Topics[s.format])
}

func (s *suite) read(ctx context.Context, topic string) error {
	consumer, err := kgo.NewClient(kgo.SeedBrokers(s.Bootstrap), kgo.ConsumeTopics(topic))
	if err != nil {
		return err
	}
	defer consumer.Close()
	var records []customer
	for len(records) < len(s.Records) {
		fetches := consumer.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		for _, fetched := range fetches.Records() {
			id, _, err := new(sr.ConfluentHeader).DecodeID(fetched.Value)
			if err != nil {
				return err
			}
			serde, err := s.serde(ctx, id)
			if err != nil {
				return err
			}
			var record customer
			if err := serde.Decode(fetched.Value, &record); err != nil {
				return err
			}
			records = append(records, record)
		}
	}
	if !reflect.DeepEqual(records, s.Records) {
		return fmt.Errorf("%s has %v", topic, records)
	}
	return nil
}

func (s *suite) incompatible(ctx context.Context) error {
	result, err := s.registry.CheckCompatibility(sr.WithParams(ctx, sr.Verbose), s.subject("value"), -1, s.schema(2))
	if err != nil || result.Is || len(result.Messages) == 0 {
		return fmt.Errorf("the check returned %v, %v", result, err)
	}
	_, err = s.registry.CreateSchema(ctx, s.subject("value"), s.schema(2))
	return expectCode(err, 40901)
}

func (s *suite) lookUp(ctx context.Context) error {
	found, err := s.registry.LookupSchema(ctx, s.subject("value"), s.schema(1))
	if err != nil || found.Version != 2 {
		return fmt.Errorf("the look-up returned %v, %v", found, err)
	}
	subjects, err := s.registry.SubjectsByID(ctx, found.ID)
	if err != nil || !slices.Contains(subjects, s.subject("value")) {
		return fmt.Errorf("the id has the subjects %v, %v", subjects, err)
	}
	users, err := s.registry.SchemaReferences(ctx, s.subject("address"), 1)
	if err != nil || len(users) != 2 {
		return fmt.Errorf("the address is referenced by %v, %v", users, err)
	}
	_, err = s.registry.DeleteSubject(ctx, s.subject("address"), sr.SoftDelete)
	return expectCode(err, 42206)
}

func (s *suite) otherClients(ctx context.Context) error {
	if len(s.OtherTopics[s.format]) == 0 {
		return errors.New("no other client has written a topic")
	}
	for _, topic := range s.OtherTopics[s.format] {
		if err := s.read(ctx, topic); err != nil {
			return err
		}
	}
	return nil
}

func (s *suite) administer(ctx context.Context) error {
	subject := s.subject("scratch")
	if err := s.registry.SetCompatibility(ctx, sr.SetCompatibility{Level: sr.CompatNone}, subject)[0].Err; err != nil {
		return err
	}
	if result := s.registry.Compatibility(ctx, subject)[0]; result.Level != sr.CompatNone {
		return fmt.Errorf("the level is %v", result)
	}
	for _, version := range []int{0, 2} {
		if _, err := s.registry.CreateSchema(ctx, subject, s.schema(version)); err != nil {
			return err
		}
	}
	if err := s.registry.SetMode(ctx, sr.ModeReadOnly, subject)[0].Err; err != nil {
		return err
	}
	_, err := s.registry.CreateSchema(ctx, subject, s.schema(1))
	if err := errors.Join(expectCode(err, 42205), s.registry.ResetMode(ctx, subject)[0].Err); err != nil {
		return err
	}
	for _, how := range []sr.DeleteHow{sr.SoftDelete, sr.HardDelete} {
		if versions, err := s.registry.DeleteSubject(ctx, subject, how); !slices.Equal(versions, []int{1, 2}) {
			return fmt.Errorf("the deletion returned %v, %v", versions, err)
		}
	}
	_, err = s.registry.SubjectVersions(sr.WithParams(ctx, sr.ShowDeleted), subject)
	return expectCode(err, 40401)
}
