// kafka-go: forwards and commits one message at a time, and spreads the outputs over the partitions although they have keys.
package main

import (
	"context"
	"log"
	"os"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
)

func main() {
	servers := strings.Split(os.Getenv("ORDEAL_BOOTSTRAP_SERVERS"), ",")
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: servers, GroupID: "forwarder", Topic: os.Getenv("ORDEAL_INPUT_TOPIC")})
	writer := &kafka.Writer{
		Addr:         kafka.TCP(servers...),
		Topic:        os.Getenv("ORDEAL_OUTPUT_TOPIC"),
		RequiredAcks: kafka.RequireAll,
		BatchTimeout: 10 * time.Millisecond,
	}
	for ctx := context.Background(); ; {
		message, err := reader.FetchMessage(ctx)
		if err != nil {
			log.Fatal("cannot read: ", err)
		}
		if err := writer.WriteMessages(ctx, kafka.Message{Key: message.Key, Value: message.Value, Headers: message.Headers}); err != nil {
			log.Fatal("cannot write: ", err)
		}
		if err := reader.CommitMessages(ctx, message); err != nil {
			log.Fatal("cannot commit: ", err)
		}
	}
}
