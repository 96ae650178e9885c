// Package testbroker runs a Kafka-compatible cluster with faults in a test. Nodes are numbered from 1.
//
// Its methods fail the test if a fault cannot be injected, so they must be called from the test's goroutine.
package testbroker

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// Options describes a cluster. The zero value is one node without topics.
type Options struct {
	Nodes    int               `json:"nodes,omitempty"`
	Topics   map[string]int    `json:"topics,omitempty"`   // the number of partitions, by name
	Settings map[string]string `json:"settings,omitempty"` // with Kafka's names
}

// Requests selects the requests that a fault affects. Only API is required.
type Requests struct {
	API             string `json:"api"`
	Topic           string `json:"topic,omitempty"`
	Partition       *int   `json:"partition,omitempty"`
	Group           string `json:"group,omitempty"`
	TransactionalID string `json:"transactional_id,omitempty"`
	Client          string `json:"client,omitempty"`
	Times           int    `json:"times,omitempty"`   // the default is one request; see Always
	Applied         bool   `json:"applied,omitempty"` // the broker handles the request, and the fault affects its response
}

// Always, as Times, affects every request until the fault ends.
const Always = 1<<31 - 1

// Cluster stops when its test ends, or when the process does.
type Cluster struct {
	t       testing.TB
	control string
}

// Fault is in effect until End, or until its test ends. Both fail the test if it has never fired.
type Fault struct {
	cluster *Cluster
	id      int
}

type object map[string]any

type result struct {
	Error, Hint, Detail, Warning, Bootstrap, Control string
	ID, Node, Fired                                  int
	Failure                                          *result
}

func (r *result) check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("ordeal: the test broker does not respond: %v", err)
	}
	if r.Error != "" {
		t.Fatalf("ordeal: %s", strings.TrimSpace(r.Error+"\n"+r.Hint+"\n"+r.Detail))
	}
}

// Start returns when every node serves and every topic has its leaders.
func Start(t testing.TB, options Options) *Cluster {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("ordeal: the test broker cannot be started: %v", err)
		}
	}
	program, err := executable(t)
	must(err)
	process := exec.Command(program, "--cluster")
	process.Stderr = os.Stderr
	input, err := process.StdinPipe()
	must(err)
	output, err := process.StdoutPipe()
	must(err)
	must(process.Start())
	var facts result
	t.Cleanup(func() {
		input.Close()
		if err := process.Wait(); err != nil && facts.Error == "" {
			t.Errorf("ordeal: the test broker did not stop cleanly: %v", err)
		}
	})
	must(json.NewEncoder(input).Encode(options))
	err = json.NewDecoder(output).Decode(&facts)
	facts.check(t, err)
	cluster := &Cluster{t, facts.Control}
	t.Cleanup(func() {
		if crash := cluster.call("cluster", object{}).Failure; crash != nil {
			crash.check(t, nil)
		}
	})
	return cluster
}

var client = http.Client{Transport: &http.Transport{}} // it uses no proxy of the environment

func (c *Cluster) call(route string, arguments any) (r result) {
	c.t.Helper()
	body, err := json.Marshal(arguments)
	r.check(c.t, err)
	response, err := client.Post(c.control+"/"+route, "application/json", bytes.NewReader(body))
	r.check(c.t, err)
	defer response.Body.Close()
	err = json.NewDecoder(response.Body).Decode(&r)
	r.check(c.t, err)
	return r
}

func (c *Cluster) begin(route string, arguments any) Fault {
	c.t.Helper()
	r := c.call(route, arguments)
	if r.Warning != "" {
		c.t.Logf("ordeal: %s", r.Warning)
	}
	fault := Fault{c, r.ID}
	if r.Fired == 0 { // a node need not be healed just before the cluster stops
		c.t.Cleanup(fault.End)
	}
	return fault
}

// Brokers returns the bootstrap servers.
func (c *Cluster) Brokers() []string {
	return strings.Split(c.call("cluster", object{}).Bootstrap, ",")
}

// CreateTopic leaves an existing topic with the same number of partitions unchanged.
func (c *Cluster) CreateTopic(name string, partitions int) {
	c.call("create_topics", object{"topics": object{name: partitions}})
}

// Fail returns an error, such as "REBALANCE_IN_PROGRESS", to the client.
func (c *Cluster) Fail(requests Requests, name string) Fault {
	return c.begin("fail", struct {
		Requests
		Error string `json:"error"`
	}{requests, name})
}

// Delay holds the request for this time, or until the fault ends.
func (c *Cluster) Delay(requests Requests, duration time.Duration) Fault {
	return c.begin("delay", struct {
		Requests
		Seconds float64 `json:"seconds"`
	}{requests, duration.Seconds()})
}

// LoseResponse applies the request, and resets the connection instead of responding.
func (c *Cluster) LoseResponse(requests Requests) Fault { return c.begin("lose_response", requests) }

// Hold holds the request until the fault ends. It then arrives even if its client has gone.
func (c *Cluster) Hold(requests Requests) Fault { return c.begin("hold", requests) }

// Drop holds the request until the fault ends, and then resets its connection instead of delivering it.
func (c *Cluster) Drop(requests Requests) Fault { return c.begin("drop", requests) }

// Expect changes nothing, and fires for each request that has succeeded.
func (c *Cluster) Expect(requests Requests) Fault { return c.begin("expect", requests) }

// Kill sends SIGKILL. The end of the fault restarts the node.
func (c *Cluster) Kill(node int) Fault { return c.begin("kill", object{"node": node}) }

// Pause sends SIGSTOP. The end of the fault resumes the node.
func (c *Cluster) Pause(node int) Fault { return c.begin("pause", object{"node": node}) }

// Isolate drops the messages between this node and the others. Clients still reach it.
func (c *Cluster) Isolate(node int) Fault { return c.begin("isolate", object{"node": node}) }

// Restart kills the node if it is running, and starts it with the same ports and data.
func (c *Cluster) Restart(node int) { c.call("restart", object{"node": node}) }

// AddNode starts another node, which gets replicas of the topics that are created later.
func (c *Cluster) AddNode() int { return c.call("add_node", object{}).Node }

// Leader waits for a leader that is neither down, paused nor isolated.
func (c *Cluster) Leader(topic string, partition int) int {
	return c.call("leader", object{"topic": topic, "partition": partition}).Node
}

// MoveLeader elects another replica, and returns its node.
func (c *Cluster) MoveLeader(topic string, partition int) int {
	return c.call("move_leader", object{"topic": topic, "partition": partition}).Node
}

// Coordinator waits for the coordinator of a group.
func (c *Cluster) Coordinator(group string) int {
	return c.call("coordinator", object{"group": group}).Node
}

// MoveCoordinator elects another coordinator of a group, and returns its node.
func (c *Cluster) MoveCoordinator(group string) int {
	return c.call("move_coordinator", object{"group": group}).Node
}

// Rebalance makes the members of a group rejoin.
func (c *Cluster) Rebalance(group string) { c.call("rebalance", object{"group": group}) }

// Fence acts as a new instance of the producer, which aborts its open transaction.
func (c *Cluster) Fence(transactionalID string) {
	c.call("fence", object{"transactional_id": transactionalID})
}

func (f Fault) call(method string, arguments object) result {
	f.cluster.t.Helper()
	return f.cluster.call(fmt.Sprintf("faults/%d/%s", f.id, method), arguments)
}

// Fired returns the number of requests that the fault has affected.
func (f Fault) Fired() int { return f.call("state", object{}).Fired }

// Wait fails the test unless the fault fires this often within 30 s.
func (f Fault) Wait(count int) { f.call("wait", object{"count": count}) }

// End heals the fault and releases what it holds.
func (f Fault) End() { f.call("end", object{}) }
