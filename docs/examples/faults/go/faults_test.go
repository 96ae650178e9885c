// Run `./ordeal package` in a clone, unpack dist/ordeal-go-*.tar.gz in this directory, and run `go test`.
package faults

import (
	"context"
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"ordeal/testbroker"
)

func write(t *testing.T, cluster *testbroker.Cluster) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Brokers()...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	return client.ProduceSync(context.Background(), &kgo.Record{Topic: "orders"}).FirstErr()
}

func TestARejectedWriteIsReported(t *testing.T) {
	cluster := testbroker.Start(t, testbroker.Options{Topics: map[string]int{"orders": 1}})
	cluster.Fail(testbroker.Requests{API: "Produce"}, "MESSAGE_TOO_LARGE") // the test fails unless it fires
	if err := write(t, cluster); !errors.Is(err, kerr.MessageTooLarge) {
		t.Fatal(err)
	}
}

func TestAWriteSurvivesTheLeader(t *testing.T) {
	cluster := testbroker.Start(t, testbroker.Options{Nodes: 3, Topics: map[string]int{"orders": 1}})
	cluster.Kill(cluster.Leader("orders", 0))
	if err := write(t, cluster); err != nil {
		t.Fatal(err)
	}
}
