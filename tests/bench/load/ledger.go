package main

import (
	"encoding/binary"
	"fmt"
	"sync"
)

// outcome is what a writer knows about a record it sent.
type outcome uint8

const (
	unknown outcome = iota // it may or may not be in the log
	acked                  // it must be there exactly once
	aborted                // it must not be seen
)

// stream is the records one writer sends to one partition: 0, 1, 2, ...
type stream struct {
	writer    uint32
	partition int32
}

// ledger is told what was written and what was read, and compares the two.
type ledger struct {
	mu       sync.Mutex
	run      uint64 // marks the records of this run
	outcomes map[stream][]outcome
	seen     map[stream][]bool
	last     map[stream]int64 // highest sequence read
	verdict  verdict
	examples []string
}

// verdict counts records. Every field but the first three counts violations.
type verdict struct {
	Acked               int64 `json:"acked"`
	UnknownPresent      int64 `json:"unknown_present"`
	UnknownAbsent       int64 `json:"unknown_absent"`
	Lost                int64 `json:"lost"`
	Duplicated          int64 `json:"duplicated"`
	Reordered           int64 `json:"reordered"`
	AbortedSeen         int64 `json:"aborted_seen"`
	NeverSent           int64 `json:"never_sent"`
	WrongPartition      int64 `json:"wrong_partition"`
	PartialTransactions int64 `json:"partial_transactions"`
}

func (v verdict) violations() int64 {
	return v.Lost + v.Duplicated + v.Reordered + v.AbortedSeen + v.NeverSent + v.WrongPartition + v.PartialTransactions
}

func (v verdict) add(r *report) {
	r.add("acked", v.Acked)
	r.add("unknown_present", v.UnknownPresent)
	r.add("unknown_absent", v.UnknownAbsent)
	r.add("lost", v.Lost)
	r.add("duplicated", v.Duplicated)
	r.add("reordered", v.Reordered)
	r.add("aborted_seen", v.AbortedSeen)
	r.add("never_sent", v.NeverSent)
	r.add("wrong_partition", v.WrongPartition)
	r.add("partial_transactions", v.PartialTransactions)
}

func newLedger(run uint64) *ledger {
	return &ledger{
		run:      run,
		outcomes: map[stream][]outcome{},
		seen:     map[stream][]bool{},
		last:     map[stream]int64{},
	}
}

// entry is what a record's value begins with.
type entry struct {
	stream
	seq int64
}

const entryBytes = 24

func (l *ledger) encode(e entry, size int) []byte {
	b := make([]byte, 0, max(size, entryBytes))
	b = binary.BigEndian.AppendUint64(b, l.run)
	b = binary.BigEndian.AppendUint32(b, e.writer)
	b = binary.BigEndian.AppendUint32(b, uint32(e.partition))
	b = binary.BigEndian.AppendUint64(b, uint64(e.seq))
	return b[:cap(b)]
}

// next notes that one more record is about to be sent to s.
func (l *ledger) next(s stream) entry {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.outcomes[s] = append(l.outcomes[s], unknown)
	return entry{s, int64(len(l.outcomes[s])) - 1}
}

func (l *ledger) settle(e entry, o outcome) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.outcomes[e.stream][e.seq] = o
}

// observe takes the records of a partition in the order of their offsets.
// Records of other runs do not count.
func (l *ledger) observe(partition int32, offset int64, value []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(value) < entryBytes || binary.BigEndian.Uint64(value) != l.run {
		return
	}
	e := entry{
		stream{binary.BigEndian.Uint32(value[8:]), int32(binary.BigEndian.Uint32(value[12:]))},
		int64(binary.BigEndian.Uint64(value[16:])),
	}
	complain := func(n *int64, what string) {
		*n++
		l.example(fmt.Sprintf("%s: writer %d partition %d record %d at offset %d of partition %d", what, e.writer, e.partition, e.seq, offset, partition))
	}
	if e.partition != partition {
		complain(&l.verdict.WrongPartition, "wrong partition")
		return
	}
	if e.seq < 0 || e.seq >= int64(len(l.outcomes[e.stream])) {
		complain(&l.verdict.NeverSent, "never sent")
		return
	}
	seen := l.seen[e.stream]
	for int64(len(seen)) <= e.seq {
		seen = append(seen, false)
	}
	l.seen[e.stream] = seen
	last, any := l.last[e.stream]
	switch {
	case seen[e.seq]:
		complain(&l.verdict.Duplicated, "duplicate")
	case any && e.seq < last:
		complain(&l.verdict.Reordered, "out of order")
	}
	seen[e.seq] = true
	l.last[e.stream] = max(last, e.seq)
}

// wasSeen says whether a record was read.
func (l *ledger) wasSeen(e entry) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return e.seq < int64(len(l.seen[e.stream])) && l.seen[e.stream][e.seq]
}

// close compares what was sent with what was read, once all is settled and read.
func (l *ledger) close() verdict {
	l.mu.Lock()
	defer l.mu.Unlock()
	v := l.verdict
	for s, outcomes := range l.outcomes {
		seen := l.seen[s]
		for i, o := range outcomes {
			present := i < len(seen) && seen[i]
			switch {
			case o == acked:
				v.Acked++
				if !present {
					v.Lost++
					l.example(fmt.Sprintf("lost: writer %d partition %d record %d", s.writer, s.partition, i))
				}
			case o == aborted && present:
				v.AbortedSeen++
				l.example(fmt.Sprintf("aborted but seen: writer %d partition %d record %d", s.writer, s.partition, i))
			case o == unknown && present:
				v.UnknownPresent++
			case o == unknown:
				v.UnknownAbsent++
			}
		}
	}
	return v
}

// example keeps the first few complaints for the error message.
func (l *ledger) example(s string) {
	if len(l.examples) < 5 {
		l.examples = append(l.examples, s)
	}
}
