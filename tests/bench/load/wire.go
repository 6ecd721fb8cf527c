package main

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	clientID = "bench"
	maxFrame = 1 << 30

	// The last versions that name topics rather than give their ids.
	produceMax = 12
	fetchMax   = 12
	metaMax    = 12
)

// conn is one connection that speaks the Kafka protocol and nothing more: no
// retries, no metadata, no batching.
type conn struct {
	net.Conn
	r      *bufio.Reader
	format *kmsg.RequestFormatter
	offers map[int16][2]int16 // API key to lowest and highest version
	corr   int32
	out    []byte
	in     []byte
}

// dial connects and asks for the API versions.
func dial(addr string, timeout time.Duration) (*conn, error) {
	nc, err := net.DialTimeout("tcp", addr, timeout)
	if err != nil {
		return nil, err
	}
	c := &conn{
		Conn:   nc,
		r:      bufio.NewReaderSize(nc, 64<<10),
		format: kmsg.NewRequestFormatter(kmsg.FormatterClientID(clientID)),
		offers: map[int16][2]int16{},
	}
	c.SetDeadline(time.Now().Add(timeout))
	req := kmsg.NewApiVersionsRequest() // version 0, which every broker answers
	resp, err := c.do(&req)
	if err != nil {
		nc.Close()
		return nil, fmt.Errorf("ApiVersions: %w", err)
	}
	versions := resp.(*kmsg.ApiVersionsResponse)
	if err := kerr.ErrorForCode(versions.ErrorCode); err != nil {
		nc.Close()
		return nil, fmt.Errorf("ApiVersions: %w", err)
	}
	for _, k := range versions.ApiKeys {
		c.offers[k.ApiKey] = [2]int16{k.MinVersion, k.MaxVersion}
	}
	c.SetDeadline(time.Time{})
	return c, nil
}

// dialAny connects to the first of addrs that answers, trying until timeout.
func dialAny(ctx context.Context, addrs []string, timeout time.Duration) (*conn, error) {
	deadline := time.Now().Add(timeout)
	var last error
	for {
		for _, addr := range addrs {
			c, err := dial(addr, max(time.Until(deadline), time.Millisecond))
			if err == nil {
				return c, nil
			}
			last = err
		}
		if time.Now().After(deadline) {
			return nil, fmt.Errorf("no broker responds within %v: %w", timeout, last)
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// pick sets the highest version of req, within low..high, that the broker offers.
func (c *conn) pick(req kmsg.Request, low, high int16) error {
	offer, ok := c.offers[req.Key()]
	version := min(offer[1], high, req.MaxVersion())
	if !ok || version < max(offer[0], low) {
		return fmt.Errorf("%s: broker offers versions %v, need one of %d to %d",
			kmsg.NameForKey(req.Key()), offer, low, high)
	}
	req.SetVersion(version)
	return nil
}

// do sends req and waits for its response. Byte slices in the response are
// valid until the next one is read.
func (c *conn) do(req kmsg.Request) (kmsg.Response, error) {
	c.corr++
	c.out = c.format.AppendRequest(c.out[:0], req, c.corr)
	if _, err := c.Write(c.out); err != nil {
		return nil, err
	}
	resp := req.ResponseKind()
	return resp, c.read(resp, c.corr)
}

// read reads the next response, which must answer request corr, into resp.
func (c *conn) read(resp kmsg.Response, corr int32) error {
	var head [8]byte
	if _, err := io.ReadFull(c.r, head[:]); err != nil {
		return err
	}
	n := int(int32(binary.BigEndian.Uint32(head[:]))) - 4
	if n < 0 || n > maxFrame {
		return fmt.Errorf("response frame of %d bytes", n+4)
	}
	if n > cap(c.in) {
		c.in = make([]byte, n+n/4)
	}
	body := c.in[:n]
	if _, err := io.ReadFull(c.r, body); err != nil {
		return err
	}
	if got := int32(binary.BigEndian.Uint32(head[4:])); got != corr {
		return fmt.Errorf("%w: correlation id %d answers request %d", errViolation, got, corr)
	}
	// ApiVersions answers with the old header whatever its version.
	if resp.IsFlexible() && resp.Key() != int16(kmsg.ApiVersions) {
		b := kbin.Reader{Src: body}
		for range b.Uvarint() {
			b.Uvarint()
			b.Span(int(b.Uvarint()))
		}
		if !b.Ok() {
			return errors.New("malformed response header")
		}
		body = b.Src
	}
	if err := resp.ReadFrom(body); err != nil {
		return fmt.Errorf("malformed %s response: %w", kmsg.NameForKey(resp.Key()), err)
	}
	return nil
}

// leader is who leads a partition; id is -1 when nobody does.
type leader struct {
	id, epoch int32
	addr      string
}

func hostPort(host string, port int32) string {
	return net.JoinHostPort(host, strconv.Itoa(int(port)))
}

func allLed(leaders []leader) bool {
	for _, l := range leaders {
		if l.addr == "" {
			return false
		}
	}
	return len(leaders) > 0
}

// leaders asks for the leader of every partition of topic.
func (c *conn) leaders(topic string) ([]leader, error) {
	req := kmsg.NewMetadataRequest()
	if err := c.pick(&req, 1, metaMax); err != nil {
		return nil, err
	}
	rt := kmsg.NewMetadataRequestTopic()
	rt.Topic = new(topic)
	req.Topics = append(req.Topics, rt)
	r, err := c.do(&req)
	if err != nil {
		return nil, err
	}
	resp := r.(*kmsg.MetadataResponse)
	if len(resp.Topics) != 1 {
		return nil, fmt.Errorf("metadata: %d topics for one", len(resp.Topics))
	}
	t := resp.Topics[0]
	if err := kerr.ErrorForCode(t.ErrorCode); err != nil {
		return nil, err
	}
	addrs := make(map[int32]string)
	for _, b := range resp.Brokers {
		addrs[b.NodeID] = hostPort(b.Host, b.Port)
	}
	leaders := make([]leader, len(t.Partitions))
	for _, p := range t.Partitions {
		if int(p.Partition) >= len(leaders) {
			return nil, fmt.Errorf("metadata: partition %d of %d", p.Partition, len(leaders))
		}
		leaders[p.Partition] = leader{p.Leader, p.LeaderEpoch, addrs[p.Leader]}
	}
	return leaders, nil
}

// share is the work of one connection: some partitions of one broker.
type share struct {
	addr       string
	partitions []int32
}

// spread divides the partitions among conns connections. Every partition gets
// at least one connection to its leader, and several when there are more
// connections than partitions.
func spread(leaders []leader, conns int) ([]share, error) {
	led := make(map[string][]int32)
	var addrs []string
	for p, l := range leaders {
		if led[l.addr] == nil {
			addrs = append(addrs, l.addr)
		}
		led[l.addr] = append(led[l.addr], int32(p))
	}
	if conns < len(addrs) {
		return nil, fmt.Errorf("--conns %d is fewer than the %d brokers that lead partitions", conns, len(addrs))
	}
	shares := make([]share, conns)
	for i := range shares {
		addr := addrs[i%len(addrs)]
		parts := led[addr]
		// This is the k-th of n connections to that broker.
		k, n := i/len(addrs), (conns-1-i%len(addrs))/len(addrs)+1
		shares[i].addr = addr
		if n > len(parts) {
			shares[i].partitions = []int32{parts[k%len(parts)]}
			continue
		}
		for j := k; j < len(parts); j += n {
			shares[i].partitions = append(shares[i].partitions, parts[j])
		}
	}
	return shares, nil
}
