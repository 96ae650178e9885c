// A consume-transform-produce loop with kafka-go, which has no transactional writer. It exits if a write fails.
package main

import (
	"bytes"
	"context"
	"errors"
	"log"
	"os"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
)

// batchOf returns the records that arrive within 100 ms.
func batchOf(reader *kafka.Reader) (orders []kafka.Message) {
	ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
	defer cancel()
	for {
		order, err := reader.FetchMessage(ctx)
		if errors.Is(err, context.DeadlineExceeded) {
			return orders
		} else if err != nil {
			log.Fatal(err)
		}
		orders = append(orders, order)
	}
}

func main() {
	servers := strings.Split(os.Getenv("ORDEAL_BOOTSTRAP_SERVERS"), ",")
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers:           servers,
		Topic:             os.Getenv("ORDEAL_INPUT_TOPIC"),
		GroupID:           os.Getenv("ORDEAL_GROUP_ID"),
		SessionTimeout:    6 * time.Second,
		HeartbeatInterval: time.Second,
	})
	// The default balancer ignores keys, and the default BatchTimeout makes each write take a second.
	writer := kafka.Writer{Addr: kafka.TCP(servers...), Topic: os.Getenv("ORDEAL_OUTPUT_TOPIC"), Balancer: &kafka.Hash{}, BatchTimeout: time.Millisecond}
	for {
		orders := batchOf(reader)
		if len(orders) == 0 {
			continue
		}
		var outputs []kafka.Message
		for _, order := range orders {
			outputs = append(outputs, kafka.Message{Key: order.Key, Value: bytes.ToUpper(order.Value)})
		}
		if err := writer.WriteMessages(context.Background(), outputs...); err != nil {
			log.Fatal(err)
		}
		if err := reader.CommitMessages(context.Background(), orders...); err != nil {
			log.Print("the commit failed, so these records may be read again: ", err)
		}
	}
}
