// A member of a consumer group by franz-go, which shares no code with the clients of Java and C: joins, says what it is
// given and what it reads, one JSON object a line, commits after every poll, and leaves when its input ends.
//
//	member BOOTSTRAP GROUP TOPIC    (RACK in the environment: its rack)
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

type said struct {
	Kind       string   `json:"kind"` // assigned, revoked, lost, read, error
	Partitions []int32  `json:"partitions,omitempty"`
	Values     []string `json:"values,omitempty"`
	Text       string   `json:"text,omitempty"`
}

var protocol []kgo.Opt // none: the classic one

var voice sync.Mutex // rebalances are told by another goroutine than records

func say(what said) {
	voice.Lock()
	defer voice.Unlock()
	line, err := json.Marshal(what)
	if err != nil {
		panic(err) // nothing that is said here cannot be
	}
	fmt.Println(string(line))
}

func telling(kind, topic string) func(context.Context, *kgo.Client, map[string][]int32) {
	return func(_ context.Context, _ *kgo.Client, changed map[string][]int32) {
		say(said{Kind: kind, Partitions: changed[topic]})
	}
}

func main() {
	if len(os.Args) != 4 {
		fmt.Fprintln(os.Stderr, "usage: member BOOTSTRAP GROUP TOPIC")
		os.Exit(64)
	}
	group, topic := os.Args[2], os.Args[3]
	client, err := kgo.NewClient(append(protocol,
		kgo.SeedBrokers(strings.Split(os.Args[1], ",")...),
		kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.Balancers(kgo.RangeBalancer()),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.Rack(os.Getenv("RACK")),
		kgo.SessionTimeout(6*time.Second), kgo.HeartbeatInterval(500*time.Millisecond),
		kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(), // nothing is taken away between a poll and its commit
		kgo.OnPartitionsAssigned(telling("assigned", topic)), kgo.OnPartitionsRevoked(telling("revoked", topic)),
		kgo.OnPartitionsLost(telling("lost", topic)),
	)...)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin) // its end is all that counts
		stop()
	}()
	for ctx.Err() == nil {
		fetched := client.PollFetches(ctx)
		var values []string
		fetched.EachRecord(func(record *kgo.Record) { values = append(values, string(record.Value)) })
		fetched.EachError(func(_ string, _ int32, err error) {
			if ctx.Err() == nil {
				say(said{Kind: "error", Text: err.Error()})
			}
		})
		if len(values) > 0 {
			if err := client.CommitUncommittedOffsets(context.Background()); err != nil {
				say(said{Kind: "error", Text: err.Error()})
			}
			say(said{Kind: "read", Values: values})
		}
		client.AllowRebalance()
	}
	client.CloseAllowingRebalance()
}
