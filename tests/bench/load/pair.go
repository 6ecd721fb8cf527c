package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// side is one of the two that pair compares.
type side struct {
	brokers, pids string
	args          multi
}

// multi is a flag that may be given several times.
type multi []string

func (m *multi) String() string { return strings.Join(*m, " ") }

func (m *multi) Set(s string) error {
	*m = append(*m, s)
	return nil
}

// compared is one figure over all rounds.
type compared struct {
	name string
	A    []float64 `json:"a"`
	B    []float64 `json:"b"`
	// Ratio is B/A of each round.
	Ratio       []float64 `json:"ratio"`
	MedianA     float64   `json:"median_a"`
	MedianB     float64   `json:"median_b"`
	MedianRatio *float64  `json:"median_ratio"` // MedianB / MedianA; null where A is 0
}

// pair runs a command alternately against A and B.
func pair(ctx context.Context, args []string) (*report, error) {
	c := newFlags("pair")
	var a, b side
	c.StringVar(&a.brokers, "a", "", "`brokers` of A")
	c.StringVar(&b.brokers, "b", "", "`brokers` of B")
	c.StringVar(&a.pids, "a-pid", "", "`pid[,pid]` of A")
	c.StringVar(&b.pids, "b-pid", "", "`pid[,pid]` of B")
	c.Var(&a.args, "a-arg", "one more `argument` for A's runs only, such as --cmd=...; may be repeated")
	c.Var(&b.args, "b-arg", "one more `argument` for B's runs only; may be repeated")
	rounds := c.Int("rounds", 5, "how often to run each")
	pause := c.Duration("pause", time.Second, "rest before each run")

	ours, theirs := args, []string(nil)
	if i := slices.Index(args, "--"); i >= 0 {
		ours, theirs = args[:i], args[i+1:]
	}
	if err := c.parse(ours); err != nil {
		return nil, err
	}
	if a.brokers == "" || b.brokers == "" || *rounds < 1 || len(theirs) == 0 || theirs[0] == "pair" {
		return nil, errors.New("usage: load pair --a brokers --b brokers [--rounds n] -- command [flags]")
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	var results [2][]map[string]float64
	var order []string
	var broken error
	for round := range *rounds {
		both := []int{0, 1}
		if round%2 == 1 {
			slices.Reverse(both) // so that neither always runs first
		}
		for _, which := range both {
			s := []side{a, b}[which]
			time.Sleep(*pause)
			figures, names, err := s.run(ctx, self, theirs)
			if err != nil {
				err = fmt.Errorf("round %d, %c: %w", round+1, 'A'+which, err)
				if figures == nil || !errors.Is(err, errViolation) {
					return nil, err
				}
				broken = errors.Join(broken, err)
			}
			results[which] = append(results[which], figures)
			for _, n := range names {
				if !slices.Contains(order, n) {
					order = append(order, n)
				}
			}
		}
	}
	var all []compared
	for _, name := range order {
		all = append(all, compare(name, results[0], results[1]))
	}
	if !c.json {
		printTable(os.Stdout, all)
		return nil, broken
	}
	r := c.report()
	r.add("of", strings.Join(theirs, " "))
	r.add("rounds", *rounds)
	for _, f := range all {
		r.add(f.name, f)
	}
	return r, broken
}

// run runs the command once and returns its numeric figures, and their names
// in order.
func (s side) run(ctx context.Context, self string, args []string) (map[string]float64, []string, error) {
	args = slices.Concat(args, []string{"--brokers", s.brokers, "--json"}, s.args)
	if s.pids != "" {
		args = append(args, "--broker-pid", s.pids)
	}
	cmd := exec.CommandContext(ctx, self, args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		if cmd.ProcessState == nil || cmd.ProcessState.ExitCode() != 1 {
			return nil, nil, err
		}
		err = errViolation
	}
	figures := make(map[string]float64)
	var names []string
	dec := json.NewDecoder(strings.NewReader(string(out)))
	if _, derr := dec.Token(); derr != nil { // the opening brace
		return nil, nil, errors.Join(err, fmt.Errorf("no figures: %w", derr))
	}
	for dec.More() {
		name, nerr := dec.Token()
		var v any
		if derr := errors.Join(nerr, dec.Decode(&v)); derr != nil {
			return nil, nil, derr
		}
		if f, ok := v.(float64); ok {
			names = append(names, name.(string))
			figures[name.(string)] = f
		}
	}
	return figures, names, err
}

func compare(name string, a, b []map[string]float64) compared {
	f := compared{name: name}
	for i := range min(len(a), len(b)) {
		x, okA := a[i][name]
		y, okB := b[i][name]
		if !okA || !okB {
			continue
		}
		f.A = append(f.A, x)
		f.B = append(f.B, y)
		if x != 0 {
			f.Ratio = append(f.Ratio, y/x)
		}
	}
	if len(f.A) > 0 {
		f.MedianA, f.MedianB = median(f.A), median(f.B)
	}
	if f.MedianA != 0 {
		m := f.MedianB / f.MedianA
		f.MedianRatio = &m
	}
	return f
}

func printTable(out io.Writer, all []compared) {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "figure\tmedian A\tmedian B\tB/A\tB/A of each round")
	for _, f := range all {
		m := "n/a"
		if f.MedianRatio != nil {
			m = fmt.Sprintf("%.3f", *f.MedianRatio)
		}
		fmt.Fprintf(w, "%s\t%v\t%v\t%s\t", f.name, plain(f.MedianA), plain(f.MedianB), m)
		for _, r := range f.Ratio {
			fmt.Fprintf(w, "%.3f ", r)
		}
		fmt.Fprintln(w)
	}
	w.Flush()
}
