package main

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"banyan/proto/apiv1"
	"banyan/server"
	"banyan/topologies"
)

// durableRates are the messages per second that reach a persistent subscriber.
type durableRates struct{ single, cluster float64 }

func (r *durableRates) report() {
	fmt.Printf("P13 MQTT QoS 1 into the tree and to a persistent subscriber: %.0f/s on one node, %.0f/s in a cluster of three; no target\n", r.single, r.cluster)
}

func measureDurableBroker(ctx context.Context, o *options) (*durableRates, error) {
	r := &durableRates{}
	for node, rate := range map[string]*float64{"{}": &r.single, "{members: 3}": &r.cluster} {
		err := inDirectory(func(dir string) (err error) {
			*rate, err = measureDurableAt(ctx, dir, node, o.lasts/2)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return r, nil
}

func measureDurableAt(ctx context.Context, dir, node string, duration time.Duration) (float64, error) {
	self, err := os.Executable()
	file := filepath.Join(dir, "broker.yaml")
	if err = cmp.Or(err, os.WriteFile(file, []byte("network: p13\nnodes: {hq: "+node+"}\n"), 0o600)); err != nil {
		return 0, err
	}
	member := func(config string) []string { return []string{self, "-role", "member", "-path", config} }
	n, err := topologies.Up(ctx, topologies.Config{Dir: filepath.Join(dir, "net"), Command: member}, file)
	if err != nil {
		return 0, err
	}
	defer n.Close()
	defer n.Down(ctx, false) //nolint:errcheck // the processes end with this one in any case

	client, err := n.Client(ctx, "hq", server.AdminName)
	if err != nil {
		return 0, err
	}
	defer client.Close()
	address, err := freeAddress()
	if err != nil {
		return 0, err
	}
	settings := map[string]string{"listen": address, "anonymous_user": server.AdminName}
	_, err = client.Tree.Create(ctx, &apiv1.CreateRequest{Path: brokerPath, Kind: "mqtt-broker", Texts: settings})
	if err = cmp.Or(err, awaitListening(address)); err != nil {
		return 0, err
	}

	var rates []float64
	for range 1 + brokerRounds {
		rate, err := durableRound(address, duration)
		if err != nil {
			return 0, err
		}
		rates = append(rates, rate)
	}
	return median(rates[1:]), nil // the first creates the contexts
}

// durableRound lasts until the subscriber has the publisher's will, which follows its last message.
func durableRound(address string, duration time.Duration) (float64, error) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return 0, err
	}
	defer func() { _ = conn.Close() }()
	c := newMQTTConn(conn, 64<<10)
	persistent := append(append(mqttText("MQTT"), 4, 0, 0, 0), mqttText("subscriber")...)
	filters := append(append(append([]byte{0, 1}, mqttText("bench/#")...), 1), append(mqttText("last"), 0)...) // roundTrip expects a last return code of 0
	if err := cmp.Or(c.roundTrip(mqttConnect, persistent, mqttConnected), c.roundTrip(mqttSubscribe, filters, mqttSubscribed)); err != nil {
		return 0, err
	}

	var received int
	done, began := make(chan error, 1), time.Now()
	go func() { done <- c.acknowledgeUntilWill(&received) }()
	sent, err := new(mqttRates).measureRound(os.Getpid(), address, "", 1, duration)
	if err != nil {
		return 0, err
	}
	if err := <-done; err != nil {
		return 0, err
	}
	if received != sent {
		return 0, fmt.Errorf("%d messages were sent, and %d received", sent, received)
	}
	return float64(received) / time.Since(began).Seconds(), nil
}

func (c *mqttConn) acknowledgeUntilWill(received *int) error {
	const pingRequest = 0xc0
	for buffer := make([]byte, 1<<10); ; *received++ {
		kind, body, err := c.next(buffer)
		if err != nil {
			return err
		}
		if kind != mqttPublishQoS1 { // the answer to a ping shows that the broker has all acknowledgements
			err = cmp.Or(c.send(pingRequest, nil), c.writer.Flush())
			_, _, unanswered := c.next(buffer)
			return cmp.Or(err, unanswered)
		}

		id := body[2+binary.BigEndian.Uint16(body):][:2]
		if err = c.send(mqttPublished, id); err == nil && c.reader.Buffered() == 0 {
			err = c.writer.Flush()
		}
		if err != nil {
			return err
		}
	}
}
