// Start `ordeal broker --nodes 3 --topic orders --control`, set BOOTSTRAP and CONTROL, and run `go test`.
package faults

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

type result struct {
	ID, Node int
	Error    string
}

func control(t *testing.T, path, arguments string) (r result) {
	t.Helper()
	response, err := http.Post(os.Getenv("CONTROL")+path, "application/json", strings.NewReader(arguments))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if err := json.NewDecoder(response.Body).Decode(&r); err != nil || r.Error != "" {
		t.Fatal(path, err, r.Error)
	}
	return r
}

// inject ends the fault with the test, and fails the test if the fault has not fired.
func inject(t *testing.T, path, arguments string) {
	id := control(t, path, arguments).ID
	t.Cleanup(func() { control(t, fmt.Sprintf("/faults/%d/end", id), "") })
}

func write(t *testing.T) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Getenv("BOOTSTRAP"), ",")...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	return client.ProduceSync(context.Background(), &kgo.Record{Topic: "orders"}).FirstErr()
}

func TestARejectedWriteIsReported(t *testing.T) {
	inject(t, "/fail", `{"api": "Produce", "error": "MESSAGE_TOO_LARGE"}`)
	if err := write(t); !errors.Is(err, kerr.MessageTooLarge) {
		t.Fatal(err)
	}
}

func TestAWriteSurvivesTheLeader(t *testing.T) {
	inject(t, "/kill", fmt.Sprintf(`{"node": %d}`, control(t, "/leader", `{"topic": "orders"}`).Node))
	if err := write(t); err != nil {
		t.Fatal(err)
	}
}
