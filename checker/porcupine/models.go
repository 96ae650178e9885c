package main

// Porcupine models for the histories of checker/models/generate.h, in which every operation succeeds.

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"

	"github.com/anishathalye/porcupine"
)

type access struct {
	write      bool
	key, value int
}

// An operation with its result. Only the fields of its model are set.
type request struct {
	f        string
	key      int
	number   int
	text     string
	elements []int
	accesses []access
}

func mix(a, b int) uint64 {
	bits := (uint64(a)<<32 ^ uint64(b)) * 0x9E3779B97F4A7C15
	return (bits ^ bits>>29) * 0xBF58476D1CE4E5B9
}

// Sets and registers are compared by a sum of hashes, so that no state has to be copied or traversed.
type digest struct {
	size int
	hash uint64
}

type registers struct {
	values []int // by key
	hash   uint64
}

func step(apply func(state interface{}, r *request) (bool, interface{})) func(_, _, _ interface{}) (bool, interface{}) {
	return func(state, input, _ interface{}) (bool, interface{}) { return apply(state, input.(*request)) }
}

func stepSet(state interface{}, r *request) (bool, interface{}) {
	set := state.(digest)
	if r.f == "add" {
		return true, digest{set.size + 1, set.hash + mix(1, r.number)}
	}
	if len(r.elements) != set.size {
		return false, state
	}
	for _, element := range r.elements {
		set.hash -= mix(1, element)
	}
	return set.hash == 0, state
}

func stepCounter(state interface{}, r *request) (bool, interface{}) {
	if r.f == "add" {
		return true, state.(int) + r.number
	}
	return state.(int) == r.number, state
}

func stepString(state interface{}, r *request) (bool, interface{}) {
	switch r.f {
	case "put":
		return true, r.text
	case "append":
		return true, state.(string) + r.text
	}
	return state.(string) == r.text, state
}

func stepRegisters(state interface{}, r *request) (bool, interface{}) {
	now, copied := state.(registers), false
	for _, a := range r.accesses {
		value := nothing
		if a.key < len(now.values) {
			value = now.values[a.key]
		}
		if !a.write {
			if value != a.value {
				return false, state
			}
			continue
		}
		if !copied {
			now.values, copied = append([]int(nil), now.values...), true
		}
		for len(now.values) <= a.key {
			now.values = append(now.values, nothing)
		}
		now.values[a.key] = a.value
		now.hash += mix(a.key, a.value) - mix(a.key, value)
	}
	return true, now
}

func byKey(history []porcupine.Operation) (parts [][]porcupine.Operation) {
	for _, operation := range history {
		key := operation.Input.(*request).key
		for len(parts) <= key {
			parts = append(parts, nil)
		}
		parts[key] = append(parts[key], operation)
	}
	return parts
}

var transactions = porcupine.Model{
	Init:  func() interface{} { return registers{} },
	Step:  step(stepRegisters),
	Equal: func(a, b interface{}) bool { return a.(registers).hash == b.(registers).hash },
}

var models = map[string]porcupine.Model{
	"set":            {Init: func() interface{} { return digest{} }, Step: step(stepSet)},
	"counter":        {Init: func() interface{} { return 0 }, Step: step(stepCounter)},
	"kv":             {Init: func() interface{} { return "" }, Step: step(stepString), Partition: byKey},
	"multi-register": transactions,
	"rw-register":    transactions,
}

func decode(model string, r *request, value json.RawMessage) error {
	switch {
	case model == "kv":
		return json.Unmarshal(value, &r.text)
	case model == "set" && r.f == "read":
		return json.Unmarshal(value, &r.elements)
	case r.f != "txn":
		return json.Unmarshal(value, &r.number)
	}
	var micros [][3]json.RawMessage
	if err := json.Unmarshal(value, &micros); err != nil {
		return err
	}
	for _, micro := range micros {
		key, err := number(micro[1])
		if err != nil {
			return err
		}
		written, err := number(micro[2])
		if err != nil {
			return err
		}
		r.accesses = append(r.accesses, access{string(micro[0]) == `"w"`, key, written})
	}
	return nil
}

func loadRequests(model, path string) (all []porcupine.Operation, err error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	invoked := map[int]int64{}
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 1<<24)
	for at := int64(1); lines.Scan(); at++ {
		e, err := parse(lines.Bytes(), false)
		r := &request{f: e.F, key: e.Key}
		if err == nil && e.Type == "invoke" {
			invoked[e.Process] = at
			continue
		}
		if err == nil && e.Type != "ok" {
			err = fmt.Errorf("the model %s supports only successful operations", model)
		}
		if err == nil {
			err = decode(model, r, e.Value)
		}
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", path, at, err)
		}
		all = append(all, porcupine.Operation{ClientId: e.Process, Input: r, Call: invoked[e.Process], Return: at})
	}
	return all, lines.Err()
}
