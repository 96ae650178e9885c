// Sarama: drops the orders of test customers, whose keys end in 7, and writes the others one by one as CSV.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/IBM/sarama"
)

type handler struct{ producer sarama.SyncProducer }

func (handler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (handler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (h handler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		var order struct{ ID, Amount int64 }
		if err := json.Unmarshal(message.Value, &order); err != nil {
			return err
		}
		if customer := string(message.Key); !strings.HasSuffix(customer, "7") {
			row := sarama.StringEncoder(fmt.Sprintf("%d,%s,%d", order.ID, customer, order.Amount))
			output := &sarama.ProducerMessage{Topic: os.Getenv("ORDEAL_OUTPUT_TOPIC"), Key: sarama.StringEncoder(customer), Value: row}
			if _, _, err := h.producer.SendMessage(output); err != nil {
				return err
			}
		}
		session.MarkMessage(message, "")
	}
	return nil
}

func main() {
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	servers := strings.Split(os.Getenv("ORDEAL_BOOTSTRAP_SERVERS"), ",")
	producer, err := sarama.NewSyncProducer(servers, config)
	if err != nil {
		log.Fatal(err)
	}
	group, err := sarama.NewConsumerGroup(servers, "customers", config)
	for err == nil {
		err = group.Consume(context.Background(), []string{os.Getenv("ORDEAL_INPUT_TOPIC")}, handler{producer})
	}
	log.Fatal(err)
}
