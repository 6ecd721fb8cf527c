package main

import (
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"
)

func TestForwardHoldsBytesAndKeepsTheirOrder(t *testing.T) {
	const hold = 20 * time.Millisecond
	sender, from := net.Pipe()
	to, receiver := net.Pipe()
	var forwarded atomic.Int64
	go forward(from, to, hold, &forwarded)
	start := time.Now()
	// A pipe has no buffer, so these writes end only if the proxy reads on while nobody receives.
	for _, text := range []string{"a", "bc", "def"} {
		if _, err := sender.Write([]byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	sender.Close()
	got, err := io.ReadAll(receiver)
	if err != nil || string(got) != "abcdef" || forwarded.Load() != 6 || time.Since(start) < hold {
		t.Fatalf("got %q and %v after %v, counted %d", got, err, time.Since(start), forwarded.Load())
	}
}
