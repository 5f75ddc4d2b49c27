package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"banyan/proto/apiv1"
)

const (
	// messageEvery is the interval of syslog and MQTT messages. They come singly, which costs most.
	messageEvery   = time.Second
	messageSenders = 10
	optionSink     = "/sinks/out"
)

// probeOption is something that users commonly turn on. Its settings are the defaults.
type probeOption struct {
	name   string
	enable func(*optionProbe, context.Context) error
}

var probeOptions = []probeOption{
	{"no option", func(*optionProbe, context.Context) error { return nil }},
	{"history copy at HQ", (*optionProbe).copyHistory},
	{"remote write", (*optionProbe).writeRemotely},
	{"history to PostgreSQL", func(p *optionProbe, ctx context.Context) error { return p.sinkToPostgres(ctx, "history") }},
	{"history to Kafka", func(p *optionProbe, ctx context.Context) error { return p.sinkToKafka(ctx, "history") }},
	{"history to NATS", func(p *optionProbe, ctx context.Context) error { return p.sinkToNATS(ctx, "history") }},
	{"history to Parquet", func(p *optionProbe, ctx context.Context) error { return p.sinkToParquet(ctx, "history") }},
	{"syslog", (*optionProbe).receiveSyslog},
	{"syslog, and events to Kafka", func(p *optionProbe, ctx context.Context) error {
		if err := p.receiveSyslog(ctx); err != nil {
			return err
		}
		return p.sinkToKafka(ctx, "events")
	}},
	{"MQTT at QoS 0", func(p *optionProbe, ctx context.Context) error { return p.receiveMQTT(ctx, false) }},
	{"MQTT at QoS 1", func(p *optionProbe, ctx context.Context) error { return p.receiveMQTT(ctx, true) }},
}

// optionProbe is P16's probe and its HQ, with the servers and clients that an option needs.
type optionProbe struct {
	*chain
	handled  func(context.Context) (float64, error) // how many samples or messages so far; may be nil
	exported string                                 // the directory of the files that the probe writes for others
	closers  []func()
}

func (p *optionProbe) onClose(f func()) { p.closers = append(p.closers, f) }

func (p *optionProbe) close() {
	for _, f := range slices.Backward(p.closers) {
		f()
	}
}

// totals returns what the probe has done since its start.
func (p *optionProbe) totals(ctx context.Context) (u optionUsage, err error) {
	if u.written, err = writtenBy(p.edge().pid()); err != nil {
		return u, err
	}
	if p.exported != "" {
		size, err := sizeOf(p.exported)
		if err != nil {
			return u, err
		}
		u.written -= float64(size)
	}

	if u.polls, err = metricOf(ctx, p.edge(), "banyan_device_polls_total"); err != nil || p.handled == nil {
		return u, err
	}
	u.handled, err = p.handled(ctx)
	return u, err
}

// create creates the context of an option. The variable named counter holds how much it has handled.
func (p *optionProbe) create(ctx context.Context, n *node, path, kind, counter string, settings map[string]string) error {
	p.handled = func(ctx context.Context) (float64, error) {
		got, err := n.trees.Get(ctx, &apiv1.GetRequest{Address: path + ":" + counter})
		if err != nil {
			return 0, err
		}
		return strconv.ParseFloat(got.GetValue().GetStringValue(), 64)
	}
	_, err := n.trees.Create(ctx, &apiv1.CreateRequest{Path: path, Kind: kind, Texts: settings})
	return err
}

func (p *optionProbe) copyHistory(ctx context.Context) error {
	return p.create(ctx, p.centre(), "/history/copy", "history-copy", "samples", nil)
}

func (p *optionProbe) writeRemotely(ctx context.Context) error {
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		w.WriteHeader(http.StatusNoContent)
	}))
	p.onClose(store.Close)
	return p.create(ctx, p.edge(), "/history/out", "remote-write", "samples", map[string]string{"url": store.URL})
}

func (p *optionProbe) receiveSyslog(ctx context.Context) error {
	address, err := freeAddress()
	if err != nil {
		return err
	}
	if err := p.create(ctx, p.edge(), "/devices/log", "syslog", "kept", map[string]string{"udp": address}); err != nil {
		return err
	}
	conn, err := net.Dial("udp", address)
	if err != nil {
		return err
	}

	p.keepSending(conn, func(n int64) error {
		const line = "<190>%s switch-%d sshd[%d]: Accepted publickey for backup from 192.0.2.7 port %d ssh2"
		_, _ = fmt.Fprintf(conn, line, time.Now().Format(time.Stamp), n%messageSenders, n, 40_000+n) // the first may find no listener
		return nil
	})
	return nil
}

func (p *optionProbe) receiveMQTT(ctx context.Context, acknowledged bool) error {
	address, err := freeAddress()
	if err != nil {
		return err
	}
	settings := map[string]string{"listen": address, "anonymous_user": p.edge().user}
	if _, err := p.edge().trees.Create(ctx, &apiv1.CreateRequest{Path: brokerPath, Kind: "mqtt-broker", Texts: settings}); err != nil {
		return err
	}
	if err := awaitListening(address); err != nil {
		return err
	}
	conn, err := dialMQTT(address, "sensors")
	if err != nil {
		return err
	}

	sent := p.keepSending(conn, func(n int64) error {
		topic := mqttText(fmt.Sprint("sensors/room-", n%messageSenders))
		payload := fmt.Appendf(nil, `{"temperature": %d.5, "humidity": %d}`, 18+n%7, 40+n%11)
		if acknowledged { // the acknowledgement of packet 256 ends with 0, which roundTrip reads as success
			return conn.roundTrip(mqttPublishQoS1, slices.Concat(topic, []byte{1, 0}, payload), mqttPublished)
		}
		if err := conn.send(mqttPublish, slices.Concat(topic, payload)); err != nil {
			return err
		}
		return conn.writer.Flush()
	})
	p.handled = func(ctx context.Context) (float64, error) {
		_, err := p.edge().trees.Get(ctx, &apiv1.GetRequest{Address: brokerPath + "/topics/sensors/room-0:humidity"})
		return float64(sent.Load()), err
	}
	return nil
}

// keepSending sends a message each messageEvery until the probe is closed, and counts them.
func (p *optionProbe) keepSending(conn io.Closer, send func(n int64) error) (sent *atomic.Int64) {
	sent = &atomic.Int64{}
	ctx, cancel := context.WithCancel(context.Background())
	var sending sync.WaitGroup
	sending.Go(func() {
		for pause(ctx, time.Until(time.Now().Truncate(messageEvery).Add(messageEvery))) == nil {
			if err := send(sent.Load()); err != nil {
				if !errors.Is(err, net.ErrClosed) {
					fmt.Fprintln(os.Stderr, "sending a message:", err)
				}
				return
			}
			sent.Add(1)
		}
	})

	p.onClose(func() {
		cancel()
		_ = conn.Close()
		sending.Wait()
	})
	return sent
}
