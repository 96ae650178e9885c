// franz-go: splits an order into up to three parcels, by its amount, and relies on the automatic commit of the previous poll.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(os.Getenv("ORDEAL_BOOTSTRAP_SERVERS"), ",")...),
		kgo.ConsumerGroup("parcels"),
		kgo.ConsumeTopics(os.Getenv("ORDEAL_INPUT_TOPIC")),
		kgo.DefaultProduceTopic(os.Getenv("ORDEAL_OUTPUT_TOPIC")),
	)
	if err != nil {
		log.Fatal(err)
	}
	for ctx := context.Background(); ; {
		fetches := client.PollFetches(ctx)
		fetches.EachError(func(topic string, partition int32, err error) { log.Print(topic, partition, err) })
		var parcels []*kgo.Record
		for _, record := range fetches.Records() {
			var order struct{ ID, Amount int64 }
			if err := json.Unmarshal(record.Value, &order); err != nil {
				log.Fatal(err)
			}
			for parcel := range order.Amount/400 + 1 {
				parcels = append(parcels, kgo.KeySliceRecord(record.Key, fmt.Appendf(nil, `{"order":%d,"parcel":%d}`, order.ID, parcel+1)))
			}
		}
		if err := client.ProduceSync(ctx, parcels...).FirstErr(); err != nil {
			log.Fatal(err)
		}
	}
}
