// A consume-transform-produce loop with Sarama. It exits if a write fails. -transactional makes it exactly-once.
package main

import (
	"bytes"
	"context"
	"flag"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

type handler struct {
	producer    sarama.SyncProducer
	transaction sync.Mutex // each partition has a goroutine
}

func (*handler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (*handler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (h *handler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for first := range claim.Messages() {
		orders := []*sarama.ConsumerMessage{first}
		for range len(claim.Messages()) {
			orders = append(orders, <-claim.Messages())
		}
		h.process(session, orders)
		select {
		case <-session.Context().Done():
			return nil
		case <-time.After(100 * time.Millisecond): // fewer, larger batches
		}
	}
	return nil
}

func (h *handler) process(session sarama.ConsumerGroupSession, orders []*sarama.ConsumerMessage) {
	var outputs []*sarama.ProducerMessage
	for _, order := range orders {
		key, value := sarama.ByteEncoder(order.Key), sarama.ByteEncoder(bytes.ToUpper(order.Value))
		outputs = append(outputs, &sarama.ProducerMessage{Topic: os.Getenv("ORDEAL_OUTPUT_TOPIC"), Key: key, Value: value})
	}
	last := orders[len(orders)-1]
	if !h.producer.IsTransactional() {
		must(h.producer.SendMessages(outputs))
		session.MarkMessage(last, "")
		return
	}
	h.transaction.Lock()
	defer h.transaction.Unlock()
	must(h.producer.BeginTxn())
	must(h.producer.SendMessages(outputs))
	membership := sarama.NewConsumerGroupMetadataFromSession(session, os.Getenv("ORDEAL_GROUP_ID"), nil)
	must(h.producer.AddMessageToTxnWithGroupMetadata(last, membership, nil))
	must(h.producer.CommitTxn())
}

func main() {
	transactional := flag.Bool("transactional", false, "commit outputs and offsets in one transaction")
	flag.Parse()
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Group.Session.Timeout = 6 * time.Second
	config.Consumer.Group.Heartbeat.Interval = time.Second
	config.Producer.Return.Successes = true
	if *transactional {
		config.Consumer.IsolationLevel = sarama.ReadCommitted
		config.Consumer.Offsets.AutoCommit.Enable = false
		config.Producer.Transaction.ID = os.Getenv("ORDEAL_TRANSACTIONAL_ID")
		config.Producer.Idempotent = true
		config.Producer.RequiredAcks = sarama.WaitForAll
		config.Net.MaxOpenRequests = 1
	}
	servers := strings.Split(os.Getenv("ORDEAL_BOOTSTRAP_SERVERS"), ",")
	producer, err := sarama.NewSyncProducer(servers, config)
	must(err)
	group, err := sarama.NewConsumerGroup(servers, os.Getenv("ORDEAL_GROUP_ID"), config)
	must(err)
	for h := (&handler{producer: producer}); ; {
		must(group.Consume(context.Background(), []string{os.Getenv("ORDEAL_INPUT_TOPIC")}, h))
	}
}
