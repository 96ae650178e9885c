//go:build consumer_protocol

// Has the member speak the consumer protocol (KIP-848). Needs the franz-go of current.mod, and the Go that it names.
package main

import "github.com/twmb/franz-go/pkg/kgo"

func init() {
	protocol = []kgo.Opt{kgo.ServerSideBalancer()}
}
