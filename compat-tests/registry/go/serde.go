package main

import (
	"context"
	"encoding/base64"
	"encoding/json"

	"github.com/hamba/avro/v2"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/timestamppb"
)

type customer struct {
	Name    string `json:"name" avro:"name"`
	Address struct {
		City string `json:"city" avro:"city"`
	} `json:"address" avro:"address"`
	Scores map[string]int `json:"scores" avro:"scores"`
	Email  string         `json:"email,omitempty" avro:"email"`
}

// serde builds the encoder and decoder of an id from nothing but what the registry returns.
func (s *suite) serde(ctx context.Context, id int) (*sr.Serde, error) {
	if s.format == "PROTOBUF" {
		ctx = sr.WithParams(ctx, sr.Format("serialized"))
	}
	schema, err := s.registry.SchemaByID(ctx, id)
	if err != nil {
		return nil, err
	}
	reference := schema.References[0]
	address, err := s.registry.SchemaByVersion(ctx, reference.Subject, reference.Version)
	if err != nil {
		return nil, err
	}
	options := []sr.EncodingOpt{sr.EncodeFn(json.Marshal), sr.DecodeFn(json.Unmarshal)}
	switch schema.Type {
	case sr.TypeAvro:
		options, err = avroOptions(address.Schema.Schema, schema.Schema)
	case sr.TypeProtobuf:
		options, err = protobufOptions(map[string]string{reference.Name: address.Schema.Schema, "customer.proto": schema.Schema})
	}
	serde := new(sr.Serde)
	serde.Register(id, customer{}, options...)
	return serde, err
}

func avroOptions(address, text string) ([]sr.EncodingOpt, error) {
	cache := new(avro.SchemaCache)
	if _, err := avro.ParseWithCache(address, "", cache); err != nil {
		return nil, err
	}
	schema, err := avro.ParseWithCache(text, "", cache)
	return []sr.EncodingOpt{
		sr.EncodeFn(func(record any) ([]byte, error) { return avro.Marshal(schema, record) }),
		sr.DecodeFn(func(payload []byte, record any) error { return avro.Unmarshal(schema, payload, record) }),
	}, err
}

// protobufOptions takes descriptors in base64, by path.
func protobufOptions(descriptors map[string]string) ([]sr.EncodingOpt, error) {
	set := &descriptorpb.FileDescriptorSet{}
	set.File = append(set.File, protodesc.ToFileDescriptorProto(timestamppb.File_google_protobuf_timestamp_proto))
	for path, text := range descriptors {
		file := &descriptorpb.FileDescriptorProto{}
		bytes, err := base64.StdEncoding.DecodeString(text)
		if err == nil {
			err = proto.Unmarshal(bytes, file)
		}
		if err != nil {
			return nil, err
		}
		file.Name = &path
		set.File = append(set.File, file)
	}
	files, err := protodesc.NewFiles(set)
	if err != nil {
		return nil, err
	}
	file, err := files.FindFileByPath("customer.proto")
	if err != nil {
		return nil, err
	}
	descriptor := file.Messages().ByName("Customer")
	encode := func(record any) ([]byte, error) {
		message := dynamicpb.NewMessage(descriptor)
		text, err := json.Marshal(record)
		if err == nil {
			err = protojson.Unmarshal(text, message)
		}
		if err != nil {
			return nil, err
		}
		return proto.Marshal(message)
	}
	decode := func(payload []byte, record any) error {
		message := dynamicpb.NewMessage(descriptor)
		if err := proto.Unmarshal(payload, message); err != nil {
			return err
		}
		return json.Unmarshal([]byte(protojson.Format(message)), record)
	}
	return []sr.EncodingOpt{sr.Index(descriptor.Index()), sr.EncodeFn(encode), sr.DecodeFn(decode)}, nil
}
