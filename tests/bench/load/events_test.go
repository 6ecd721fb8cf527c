package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestChangeEventsAreJSONOfOneSize(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for withSchema, size := range map[bool]int{false: 518, true: 2735} {
		for row := range 1000 {
			event := changeEvent(row*row, withSchema, random)
			if got := len(event.Key) + len(event.Value); got != size || !json.Valid(event.Value) {
				t.Fatalf("%d bytes, want %d bytes of JSON: %s", got, size, event.Value)
			}
		}
	}
}

func TestCodecCacheReturnsRealBatchesAndRejectsDamagedOnes(t *testing.T) {
	cache, _ := newCodecCache("zstd")
	for _, random := range []float64{.1, .2, .1} {
		plain := payload(1000, random)
		out, codec := cache.Compress(new(bytes.Buffer), plain)
		for _, decompressor := range []kgo.Decompressor{cache, kgo.DefaultDecompressor()} {
			if got, err := decompressor.Decompress(out, codec); err != nil || !bytes.Equal(got, plain) {
				t.Errorf("%T returned other records, error %v", decompressor, err)
			}
		}
		if _, err := cache.Decompress(out[1:], codec); !errors.Is(err, errViolation) {
			t.Errorf("a damaged batch gave the error %v", err)
		}
	}
}
