package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"time"
)

// delay forwards connections from a second loopback address to the same ports
// of the brokers, and holds all bytes for a time. It runs until a signal.
func delay(ctx context.Context, args []string) (*report, error) {
	c := newFlags("delay")
	host := c.String("host", "127.0.0.2", "loopback `address` to listen on")
	hold := c.Duration("delay", time.Millisecond, "in each direction")
	if err := c.parse(args); err != nil {
		return nil, err
	}
	if !net.ParseIP(*host).IsLoopback() {
		return nil, fmt.Errorf("--host %s is not a loopback address", *host)
	}
	var forwarded atomic.Int64
	for _, target := range c.brokers {
		_, port, err := net.SplitHostPort(target)
		if err != nil {
			return nil, err
		}
		listener, err := net.Listen("tcp", net.JoinHostPort(*host, port))
		if err != nil {
			return nil, err
		}
		defer listener.Close()
		go func() {
			for {
				near, err := listener.Accept()
				if err != nil {
					return
				}
				far, err := net.Dial("tcp", target)
				if err != nil {
					near.Close()
					continue
				}
				go forward(near, far, *hold, &forwarded)
				go forward(far, near, *hold, &forwarded)
			}
		}()
	}
	fmt.Fprintln(os.Stderr, "listening")
	<-ctx.Done()
	r := c.report()
	r.add("mb", float64(forwarded.Load())/1e6)
	return r, nil
}

// forward copies one direction. It keeps reading while earlier bytes wait, so
// the delay does not limit the rate.
func forward(from, to net.Conn, hold time.Duration, forwarded *atomic.Int64) {
	type chunk struct {
		bytes []byte
		due   time.Time
	}
	chunks := make(chan chunk, 256)
	go func() {
		defer close(chunks)
		buffer := make([]byte, 64<<10)
		for {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			chunks <- chunk{append([]byte(nil), buffer[:n]...), time.Now().Add(hold)}
		}
	}()
	defer to.Close()
	for c := range chunks {
		// Go's timers round up to a millisecond.
		for wait := time.Until(c.due); wait > 0; wait = time.Until(c.due) {
			spec := syscall.NsecToTimespec(int64(wait))
			_ = syscall.Nanosleep(&spec, nil)
		}
		if _, err := to.Write(c.bytes); err != nil {
			from.Close()
		}
		forwarded.Add(int64(len(c.bytes)))
	}
}
