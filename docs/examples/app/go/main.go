// A franz-go service that commits outputs and offsets in one transaction.
// With -uncommitted it uses franz-go's default isolation level, which also returns aborted records.
package main

import (
	"bytes"
	"context"
	"flag"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	uncommitted := flag.Bool("uncommitted", false, "read records of open and aborted transactions too")
	flag.Parse()
	isolation := kgo.ReadCommitted()
	if *uncommitted {
		isolation = kgo.ReadUncommitted()
	}
	session, err := kgo.NewGroupTransactSession(
		kgo.SeedBrokers(strings.Split(os.Getenv("ORDEAL_BOOTSTRAP_SERVERS"), ",")...),
		kgo.ConsumeTopics(os.Getenv("ORDEAL_INPUT_TOPIC")),
		kgo.DefaultProduceTopic(os.Getenv("ORDEAL_OUTPUT_TOPIC")),
		kgo.ConsumerGroup(os.Getenv("ORDEAL_GROUP_ID")),
		kgo.TransactionalID(os.Getenv("ORDEAL_TRANSACTIONAL_ID")),
		kgo.FetchIsolationLevel(isolation),
		kgo.RequireStableFetchOffsets(),
		kgo.SessionTimeout(6*time.Second),
		kgo.HeartbeatInterval(time.Second),
		kgo.TransactionTimeout(5*time.Second),
	)
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	for {
		fetches := session.PollFetches(ctx)
		fetches.EachError(func(topic string, partition int32, err error) { log.Print(topic, partition, err) })
		if err := session.Begin(); err != nil {
			log.Fatal(err)
		}
		var outputs []*kgo.Record
		fetches.EachRecord(func(order *kgo.Record) {
			outputs = append(outputs, &kgo.Record{Key: order.Key, Value: bytes.ToUpper(order.Value)})
		})
		written := session.ProduceSync(ctx, outputs...).FirstErr() == nil
		if _, err := session.End(ctx, kgo.TransactionEndTry(written)); err != nil {
			log.Fatal(err)
		}
		time.Sleep(50 * time.Millisecond) // fewer, larger transactions
	}
}
