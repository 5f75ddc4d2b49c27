package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	eventStream   = "EVENTS"
	streamPending = 4000 // unacknowledged events, as many as Banyan's producer has
)

// measureJetStreamEvents measures a producer that writes events to JetStream, with replication over a number
// of hops.
func measureJetStreamEvents(dir string, hops int, duration time.Duration) (k eventRates, err error) {
	if _, _, err := natsTLS(dir); err != nil {
		return k, err
	}
	servers, err := startPeerChain(hops, "", "", func(number int, clients, leaves, above string) (*process, error) {
		return start("nats-server", "-dir", dir, "-address", clients, "-leaf", leaves, "-remote", above, "-name", domainOf(number))
	})
	if err != nil {
		return k, err
	}
	defer func() { err = errors.Join(err, servers.stop()) }()
	ctx, cancel := context.WithTimeout(context.Background(), duration+eventsArrive)
	defer cancel()
	if err := makeStream(ctx, servers.first, jetstream.StreamConfig{Name: eventStream, Subjects: []string{"event.>"}}); err != nil {
		return k, err
	}
	if hops > 0 {
		source := &jetstream.StreamSource{Name: eventStream, Domain: domainOf(0)}
		if err := makeStream(ctx, servers.last, jetstream.StreamConfig{Name: eventStream, Sources: []*jetstream.StreamSource{source}}); err != nil {
			return k, err
		}
	}
	var pids []int
	for _, server := range servers.servers {
		pids = append(pids, server.pid())
	}
	conn, err := nats.Connect("nats://" + servers.last)
	if err != nil {
		return k, err
	}
	defer conn.Close()
	stream, err := jetstream.New(conn)
	if err != nil {
		return k, err
	}
	return runProducer(pids, duration, "jetstream-producer", []string{"-address", servers.first}, func(sent uint64) (found, arrived bool, err error) {
		s, err := stream.Stream(ctx, eventStream)
		if err != nil {
			return false, false, err
		}
		return false, s.CachedInfo().State.Msgs >= sent, nil
	})
}

// domainOf is the JetStream domain of a server of a chain.
func domainOf(number int) string { return fmt.Sprintf("hop%d", number) }

func makeStream(ctx context.Context, address string, config jetstream.StreamConfig) error {
	conn, err := nats.Connect("nats://" + address)
	if err != nil {
		return err
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err == nil {
		_, err = js.CreateStream(ctx, config)
	}
	return err
}

// runJetStreamProducer publishes events asynchronously, and reports once all are acknowledged.
func runJetStreamProducer(o *options) error {
	conn, err := nats.Connect("nats://" + o.address)
	if err != nil {
		return err
	}
	defer conn.Close()
	var problem error
	js, err := jetstream.New(conn, jetstream.WithPublishAsyncMaxPending(streamPending), jetstream.WithPublishAsyncErrHandler(func(_ jetstream.JetStream, _ *nats.Msg, err error) { problem = err }))
	if err != nil {
		return err
	}
	patient := jetstream.WithStallWait(time.Minute) // by default, a server that pauses for 200 ms ends the run
	began, sent := time.Now(), uint64(0)
	for ; sent%1000 != 0 || time.Since(began) < o.lasts; sent++ {
		// The fields that a Banyan event has besides its message: time, severity, source and name.
		message, err := json.Marshal([]any{time.Now().UnixNano(), "info", "gate", "message", eventText(sent)})
		if err != nil {
			return err
		}
		if _, err := js.PublishAsync("event.system", message, patient); err != nil {
			return err
		}
	}
	<-js.PublishAsyncComplete()
	if problem != nil {
		return problem
	}
	return json.NewEncoder(os.Stdout).Encode(publisherReport{Sent: sent, Seconds: time.Since(began).Seconds()})
}
