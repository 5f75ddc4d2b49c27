package main

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"time"

	"banyan/proto/apiv1"

	"golang.org/x/sync/errgroup"
)

// Sizes and the target of the broker's part of P13.
const (
	brokerPath      = "/devices/broker"
	brokerClients   = 10_000
	brokerMebibytes = 500
	brokerBatch     = 500 // messages; two batches are in flight
	brokerRounds    = 3
	brokerIdles     = 65 * time.Second // a node returns unused memory within two periods of 30 s
	mqttPublishQoS1 = 0x32
	mqttPublished   = 0x40
)

// p13Parts are measured one after the other.
var p13Parts = []measureFunc{measuredBy(measureBroker), measuredBy(measureDurableBroker), measuredBy(measureQueues)}

type reporters []reporter

func (all reporters) report() {
	for _, r := range all {
		r.report()
	}
}

func measureP13(ctx context.Context, o *options) (reporter, error) {
	var all reporters
	for _, part := range p13Parts {
		r, err := part(ctx, o)
		if err != nil {
			return nil, err
		}
		all = append(all, r)
	}
	return all, nil
}

// mqttRates are messages per second and microseconds of the broker's CPU per message, of each round.
type mqttRates struct{ rate, cpu []float64 }

type brokerResult struct {
	ours, theirs   [2]mqttRates // by QoS
	clients        int
	resident, peak int64
}

func (r *brokerResult) report() {
	for qos := range r.ours {
		ours := median(r.ours[qos].rate)
		theirs := median(r.theirs[qos].rate)
		fmt.Printf("P13 MQTT QoS %d, JSON into the tree: %.0f/s, %.1f us of CPU each; mosquitto without subscribers %.0f/s, %.1f us: %.2f times, target 1: %s\n",
			qos, ours, median(r.ours[qos].cpu), theirs, median(r.theirs[qos].cpu), ours/theirs, verdictOf(ours >= theirs))
	}
	fmt.Printf("P13 MQTT, %d clients, each a device with a will and a subscription: %.0f MiB after a minute (peak %.0f), target %d for %d: %s\n",
		r.clients, mebibytes(r.resident), mebibytes(r.peak), brokerMebibytes, brokerClients, verdictOf(r.clients >= brokerClients && mebibytes(r.resident) <= brokerMebibytes))
}

// measureBroker compares a node that decodes each message and publishes it in the tree with a
// mosquitto that only receives it. The flag -contexts sets the number of clients.
func measureBroker(ctx context.Context, o *options) (*brokerResult, error) {
	dir, err := os.MkdirTemp("", "broker")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	peer, err := startMosquitto(dir, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = peer.stop() }()
	r := &brokerResult{clients: cmp.Or(o.contexts, brokerClients)}
	err = withBroker(ctx, dir, "rates", o.profile, func(n *node, address, token string) error {
		for round := range 2*brokerRounds + 1 {
			qos := round % 2
			duration := o.lasts / 2
			ours := &r.ours[round%2]
			theirs := &r.theirs[round%2]
			if round == 0 { // it creates the contexts
				duration = 0
				ours = &mqttRates{}
				theirs = &mqttRates{}
			}
			last, err := ours.measureRound(n.pid(), address, token, qos, duration)
			if err != nil {
				return err
			}
			got, err := n.trees.Get(ctx, &apiv1.GetRequest{Address: fmt.Sprintf("%s/topics/bench/v%d:count", brokerPath, last%mqttTopics)})
			if err != nil || got.GetValue().GetNumberValue() != float64(last) {
				return errors.Join(err, fmt.Errorf("the tree has %v, not the last message %d", got.GetValue(), last))
			}
			if _, err := theirs.measureRound(peer.servers[0].pid(), peer.first, "", qos, duration); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return r, withBroker(ctx, dir, "clients", o.profile, func(n *node, address, token string) (err error) {
		r.resident, r.peak, err = connectMany(n, address, token, r.clients)
		return err
	})
}

func withBroker(ctx context.Context, dir, name, profile string, do func(n *node, address, token string) error) error {
	n, err := startNode(ctx, dir, name, profile)
	if err != nil {
		return err
	}
	defer n.stop()
	address, err := freeAddress()
	if err != nil {
		return err
	}
	if _, err := n.trees.Create(ctx, &apiv1.CreateRequest{Path: brokerPath, Kind: "mqtt-broker", Texts: map[string]string{"listen": address}}); err != nil {
		return err
	}
	made, err := n.call(ctx, "/users/"+n.user, "create_token", map[string]string{"name": "bench"})
	if err = cmp.Or(err, awaitListening(address)); err != nil {
		return err
	}
	return do(n, address, made["token"])
}

// signInMQTT connects with a password, a will and a keep-alive of ten minutes.
func signInMQTT(address, client, token string, buffer int) (*mqttConn, error) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return nil, err
	}
	c := newMQTTConn(conn, buffer)
	body := append(mqttText("MQTT"), 4, 0b11000110, 2, 88)
	for _, text := range []string{client, "bench/" + client, `{"count":0}`, "bench", token} {
		body = append(body, mqttText(text)...)
	}
	if err := c.roundTrip(mqttConnect, body, mqttConnected); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return c, nil
}

// measureRound publishes for a time, at least once on each topic, and returns the number of the last message.
// The last one of each batch always has QoS 1, so that only what the broker has processed counts.
func (m *mqttRates) measureRound(pid int, address, token string, qos int, duration time.Duration) (sent int, err error) {
	c, err := signInMQTT(address, "publisher", token, 64<<10)
	if err != nil {
		return 0, err
	}
	defer func() { _ = c.Close() }()
	var topics [mqttTopics][]byte
	for i := range topics {
		topics[i] = mqttText(fmt.Sprint("bench/v", i))
	}
	before, err := cpu(pid)
	if err != nil {
		return 0, err
	}
	acks := make([]byte, 4*(1+qos*(brokerBatch-1)))
	var body []byte
	began := time.Now()
	for inFlight := 0; ; inFlight-- {
		for ; inFlight < 2 && (sent < mqttTopics || time.Since(began) < duration); inFlight++ {
			for range brokerBatch {
				sent++
				kind := byte(mqttPublish)
				body = append(body[:0], topics[sent%mqttTopics]...)
				if qos == 1 || sent%brokerBatch == 0 {
					kind = mqttPublishQoS1
					body = binary.BigEndian.AppendUint16(body, uint16(sent%60_000+1))
				}
				body = append(strconv.AppendInt(append(body, `{"temperature":21.5,"count":`...), int64(sent), 10), '}')
				err = cmp.Or(err, c.send(kind, body))
			}
		}
		if inFlight == 0 {
			break
		}
		if err = cmp.Or(err, c.writer.Flush()); err == nil {
			_, err = io.ReadFull(c.reader, acks)
		}
		if err != nil || acks[0] != mqttPublished {
			return 0, errors.Join(err, errors.New("a batch was not acknowledged"))
		}
	}
	took := time.Since(began)
	after, err := cpu(pid)
	m.rate = append(m.rate, float64(sent)/took.Seconds())
	m.cpu = append(m.cpu, float64((after-before).Microseconds())/float64(sent))
	return sent, err
}

// connectMany returns the broker's memory after so many devices have connected and been idle.
func connectMany(n *node, address, token string, clients int) (resident, peak int64, err error) {
	const atOnce = 50
	conns := make([]*mqttConn, clients)
	defer func() {
		for _, c := range conns {
			if c != nil {
				_ = c.Close()
			}
		}
	}()
	var group errgroup.Group
	group.SetLimit(atOnce)
	for i := range conns {
		group.Go(func() (err error) {
			name := fmt.Sprint("device", i)
			if conns[i], err = signInMQTT(address, name, token, 128); err != nil {
				return err
			}
			if err := conns[i].roundTrip(mqttSubscribe, append(append([]byte{0, 1}, mqttText("bench/"+name+"/set")...), 0), mqttSubscribed); err != nil {
				return err
			}
			// The acknowledgement of packet 256 ends with a 0 byte, which roundTrip reads as success.
			return conns[i].roundTrip(mqttPublishQoS1, append(append(mqttText("bench/"+name), 1, 0), `{"count":1}`...), mqttPublished)
		})
	}
	if err := group.Wait(); err != nil {
		return 0, 0, err
	}
	time.Sleep(brokerIdles * time.Duration(min(clients, brokerClients)) / brokerClients)
	return memory(n.pid())
}
