//go:build consumer_protocol

// Has the member speak the consumer protocol (KIP-848).
package main

import "github.com/twmb/franz-go/pkg/kgo"

func init() {
	protocol = []kgo.Opt{kgo.ServerSideBalancer()}
}
