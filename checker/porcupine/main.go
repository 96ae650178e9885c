// Command porcupine checks the register histories of docs/formats/operations.md with Porcupine, to compare its verdicts
// and times with ours. It prints one JSON line per file with the median CPU time of several runs, excluding reading. It
// also reads the Jepsen etcd logs that ship with Porcupine, in which a failed cas did compare.
//
//	porcupine -limit 10s -turns 7 FILE.jsonl FILE.log ...
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"regexp"
	"runtime"
	"sort"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/anishathalye/porcupine"
)

const nothing = -1 << 62 // what a register holds before the first write

type event struct {
	Type    string          `json:"type"`
	Process int             `json:"process"`
	F       string          `json:"f"`
	Key     int             `json:"key"`
	Value   json.RawMessage `json:"value"`
}

// A line of a Jepsen test's log: process, type, function and value.
var logged = regexp.MustCompile(`(\d+)\s+:(invoke|ok|fail|info)\s+:(read|write|cas)\s+(\S.*)$`)

func parse(line []byte, log bool) (e event, err error) {
	if !log {
		return e, json.Unmarshal(line, &e)
	}
	found := logged.FindStringSubmatch(string(line))
	if found == nil {
		return e, fmt.Errorf("no event of a register: %s", line)
	}
	e.Type, e.F = found[2], found[3]
	if found[4] != "nil" && found[4] != ":timed-out" {
		e.Value = json.RawMessage(strings.Join(strings.Fields(found[4]), ",")) // [1 2] is a pair
	}
	e.Process, err = strconv.Atoi(found[1])
	return e, err
}

// A request and its result. A cas that failed is omitted, unless it is known to have compared.
type call struct {
	f         string
	value     int // read or written
	expected  int // of a cas
	completed bool
	differed  bool // a cas that found another value than it expected
}

var register = porcupine.Model{
	Init: func() interface{} { return nothing },
	Step: func(state, input, output interface{}) (bool, interface{}) {
		c := input.(*call)
		switch c.f {
		case "read":
			return c.value == state.(int), state
		case "write":
			return true, c.value
		default:
			if c.differed {
				return c.expected != state.(int), state
			}
			if c.expected == state.(int) {
				return true, c.value
			}
			return !c.completed, state // without a response it may have failed
		}
	},
	Equal: func(a, b interface{}) bool { return a.(int) == b.(int) },
}

func number(raw json.RawMessage) (int, error) {
	if len(raw) == 0 || string(raw) == "null" {
		return nothing, nil
	}
	var n int
	return n, json.Unmarshal(raw, &n)
}

func fill(c *call, raw json.RawMessage) (err error) {
	if c.f != "cas" {
		c.value, err = number(raw)
		return err
	}
	var pair []json.RawMessage
	if err = json.Unmarshal(raw, &pair); err != nil || len(pair) != 2 {
		return fmt.Errorf("a cas has two values: %s", raw)
	}
	if c.expected, err = number(pair[0]); err == nil {
		c.value, err = number(pair[1])
	}
	return err
}

// Lines are in time order, so the line number serves as the time.
func load(path string) ([]porcupine.Operation, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	log := strings.HasSuffix(path, ".log")
	var all []porcupine.Operation
	var keep []bool
	open := map[int]int{}
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 1<<24)
	at := int64(0)
	for ; lines.Scan(); at++ {
		e, err := parse(lines.Bytes(), log)
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", path, at+1, err)
		}
		if e.Type == "invoke" {
			c := &call{f: e.F}
			if err := fill(c, e.Value); err != nil {
				return nil, fmt.Errorf("%s:%d: %w", path, at+1, err)
			}
			open[e.Process] = len(all)
			all = append(all, porcupine.Operation{ClientId: e.Process, Input: c, Call: at, Return: -1})
			keep = append(keep, e.F != "read")
			continue
		}
		i, known := open[e.Process]
		if !known {
			return nil, fmt.Errorf("%s:%d: process %d ends what it did not begin", path, at+1, e.Process)
		}
		delete(open, e.Process)
		c := all[i].Input.(*call)
		switch e.Type {
		case "ok":
			c.completed, keep[i], all[i].Return = true, true, at
			if err := fill(c, e.Value); err != nil {
				return nil, fmt.Errorf("%s:%d: %w", path, at+1, err)
			}
		case "fail":
			c.differed = log && e.F == "cas"
			keep[i] = c.differed
			if c.differed {
				all[i].Return = at
			}
		}
	}
	var kept []porcupine.Operation
	for i, operation := range all {
		if operation.Return < 0 {
			operation.Return = at // it may take effect at any time, even after everything else
		}
		if keep[i] {
			kept = append(kept, operation)
		}
	}
	return kept, lines.Err()
}

// The CPU time of this program so far. Wall time would depend on the machine's other load.
func processor() time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		panic(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

func judge(model porcupine.Model, operations []porcupine.Operation, limit time.Duration) (word string, took time.Duration) {
	runtime.GC() // do not charge this run for the garbage of an earlier one
	began := processor()
	answers := make(chan bool, 1)
	go func() { answers <- porcupine.CheckOperations(model, operations) }()
	for {
		select {
		case linearizable := <-answers:
			return map[bool]string{true: "pass", false: "fail"}[linearizable], processor() - began
		case <-time.After(20 * time.Millisecond):
			if processor()-began > limit {
				return "unknown", processor() - began
			}
		}
	}
}

func main() {
	limit := flag.Duration("limit", 10*time.Second, "processor time for each history; after the first that needs more this program ends")
	turns := flag.Int("turns", 1, "how often each history is judged, if that takes less than a second")
	name := flag.String("model", "", "a model of models.go; the default is a register")
	flag.Parse()
	model, read := register, load
	if *name != "" {
		model, read = models[*name], func(path string) ([]porcupine.Operation, error) { return loadRequests(*name, path) }
	}
	if model.Step == nil {
		fmt.Fprintln(os.Stderr, "unknown model", *name)
		os.Exit(1)
	}
	for _, path := range flag.Args() {
		operations, err := read(path)
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		word, took := judge(model, operations, *limit)
		all := []time.Duration{took}
		for took < time.Second && len(all) < *turns {
			_, again := judge(model, operations, *limit)
			all = append(all, again)
		}
		sort.Slice(all, func(i, j int) bool { return all[i] < all[j] })
		fmt.Printf("{\"file\": %q, \"verdict\": %q, \"seconds\": %.9f}\n", path, word, all[len(all)/2].Seconds())
		if word == "unknown" {
			return // the search would keep running during the next one
		}
	}
}
