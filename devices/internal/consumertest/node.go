// Package consumertest stands in for a node in the tests of the kafka and nats drivers. It starts no
// broker, and is not part of any program.
package consumertest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/internal/consumer"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

// Formats refuse all JSON. The node's parsers are tested with a node.
var Formats = consumer.Formats{
	JSON: func() func(string) ([]model.Event, error) {
		return func(string) ([]model.Event, error) { return nil, errors.New("bad JSON") }
	},
	Syslog: func(line []byte, _ *time.Location, _ time.Time) model.Event {
		return model.Event{Name: "syslog", Severity: model.SeverityNotice, Message: string(line)}
	},
}

// Recorder is a *devicetest.Recorder.
type Recorder interface {
	devices.Publisher
	Events() []model.Event
	Named(string) devices.Update
	Refuse(error)
}

// Node runs one device, whose events and mark outlast its runs.
type Node struct {
	Recorder
	T        *testing.T
	Driver   devices.Driver
	Settings devices.Settings
	Restore  string // what LastRestore returns in the next run

	device devices.Streamer
	ended  chan error
	cancel func()
	stop   func()
	hook   atomic.Pointer[func() error]
}

type restoreKey struct{}

// LastRestore is the consumer.LastRestore of a Node.
func LastRestore(ctx context.Context) string {
	id, _ := ctx.Value(restoreKey{}).(string)
	return id
}

// AfterWrite calls do once, when the next events have been stored. Its error is that of the write.
func (n *Node) AfterWrite(do func() error) { n.hook.Store(&do) }

// Record stores events, and calls the function given to AfterWrite.
func (n *Node) Record(ctx context.Context, events []model.Event, mark []byte) error {
	if err := n.Recorder.Record(ctx, events, mark); err != nil || len(events) == 0 {
		return err
	}
	if do := n.hook.Swap(nil); do != nil {
		return (*do)()
	}
	return nil
}

// Open opens the device with the current settings.
func (n *Node) Open() devices.Streamer {
	n.T.Helper()
	settings, err := devices.Resolve(devices.Complete(n.Driver.Schema()), n.Settings)
	if err != nil {
		n.T.Fatal(err)
	}
	device, err := n.Driver.Open(settings)
	if err != nil {
		n.T.Fatal(err)
	}
	return device.(devices.Streamer)
}

// Start runs the stream once.
func (n *Node) Start() *Node {
	ctx, cancel := context.WithCancel(context.WithValue(n.T.Context(), restoreKey{}, n.Restore))
	n.device, n.ended = n.Open(), make(chan error, 1)
	n.cancel = cancel
	var running sync.WaitGroup
	running.Go(func() { n.ended <- n.device.Stream(ctx, n) })
	n.stop = func() {
		cancel()
		running.Wait()
	}
	n.T.Cleanup(n.stop)
	return n
}

// Stop ends the stream cleanly.
func (n *Node) Stop() { n.stop() }

// Fails waits for the stream to end with an error that contains a text.
func (n *Node) Fails(text string) {
	n.T.Helper()
	waittest.Until(n.T, "the stream ends", func() bool { return len(n.ended) > 0 })
	if err := <-n.ended; err == nil || !strings.Contains(err.Error(), text) {
		n.T.Fatalf("the stream ended with %v, want %q", err, text)
	}
}

// Crash runs the stream until it has stored a batch, and ends it before it commits to the broker.
func (n *Node) Crash() {
	n.T.Helper()
	n.AfterWrite(func() error { return model.Errorf(model.KindUnavailable, "leadership lost") })
	n.Start().Fails("leadership lost")
}

// Poll polls the running device.
func (n *Node) Poll() error { return n.device.Poll(n.T.Context(), n) }

// Await polls until a variable has a value.
func (n *Node) Await(variable string, want int64) {
	n.T.Helper()
	waittest.Eventually(n.T, func() error {
		if len(n.ended) > 0 {
			n.T.Fatalf("the stream ended: %v", <-n.ended)
		}
		if err := n.Poll(); err != nil {
			return err
		}
		if got := n.Named(variable).Value; !got.Equal(model.Int64(want)) {
			return fmt.Errorf("%s is %s, want %d", variable, got, want)
		}
		return nil
	})
}

// Messages returns the messages of the events with a name.
func (n *Node) Messages(name string) (messages []string) {
	for _, e := range n.Events() {
		if e.Name == name {
			messages = append(messages, e.Message)
		}
	}
	return messages
}

// Reported checks that there is one event with a name for each text, and that it contains the text.
func (n *Node) Reported(name string, texts ...string) {
	n.T.Helper()
	if got := n.Messages(name); !slices.EqualFunc(got, texts, strings.Contains) {
		n.T.Errorf("the %s events are %q, want %q", name, got, texts)
	}
}

// Numbers returns the numbers from first up to end, as the contents of records.
func Numbers(first, end int) (texts []string) {
	for i := first; i < end; i++ {
		texts = append(texts, strconv.Itoa(i))
	}
	return texts
}

// Expect waits until there is no lag, and checks that this node and others have just these messages.
func (n *Node) Expect(want []string, others ...*Node) {
	n.T.Helper()
	n.Await("lag", 0)
	got := n.Messages("message")
	for _, other := range others {
		got = append(got, other.Messages("message")...)
	}
	slices.Sort(got)
	if !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		n.T.Fatalf("got %d messages, want %d; the first are %.20q", len(got), len(want), got[:min(len(got), 30)])
	}
}
