// A consume-transform-produce loop with franz-go. It exits if a write fails. -transactional makes it exactly-once.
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

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func outputsOf(fetches kgo.Fetches) (outputs []*kgo.Record) {
	fetches.EachError(func(topic string, partition int32, err error) { log.Print(topic, partition, err) })
	fetches.EachRecord(func(order *kgo.Record) {
		outputs = append(outputs, &kgo.Record{Key: order.Key, Value: bytes.ToUpper(order.Value)})
	})
	return outputs
}

func atLeastOnce(ctx context.Context, options []kgo.Opt) {
	client, err := kgo.NewClient(append(options, kgo.DisableAutoCommit())...)
	must(err)
	for {
		must(client.ProduceSync(ctx, outputsOf(client.PollFetches(ctx))...).FirstErr())
		if err := client.CommitUncommittedOffsets(ctx); err != nil {
			log.Print("the commit failed, so these records may be read again: ", err)
		}
	}
}

func exactlyOnce(ctx context.Context, options []kgo.Opt) {
	options = append(options, kgo.TransactionalID(os.Getenv("ORDEAL_TRANSACTIONAL_ID")), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	session, err := kgo.NewGroupTransactSession(options...)
	must(err)
	for {
		outputs := outputsOf(session.PollFetches(ctx))
		must(session.Begin())
		_, err := session.End(ctx, kgo.TransactionEndTry(session.ProduceSync(ctx, outputs...).FirstErr() == nil))
		must(err)
	}
}

func main() {
	transactional := flag.Bool("transactional", false, "commit outputs and offsets in one transaction")
	flag.Parse()
	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(os.Getenv("ORDEAL_BOOTSTRAP_SERVERS"), ",")...),
		kgo.ConsumeTopics(os.Getenv("ORDEAL_INPUT_TOPIC")),
		kgo.DefaultProduceTopic(os.Getenv("ORDEAL_OUTPUT_TOPIC")),
		kgo.ConsumerGroup(os.Getenv("ORDEAL_GROUP_ID")),
		kgo.SessionTimeout(6 * time.Second),
		kgo.HeartbeatInterval(time.Second),
	}
	if *transactional {
		exactlyOnce(context.Background(), options)
	}
	atLeastOnce(context.Background(), options)
}
