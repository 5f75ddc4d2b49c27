package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/proto/apiv1"
	"banyan/server"
	"banyan/topologies"

	natsserver "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"google.golang.org/protobuf/types/known/structpb"
)

// Sizes and the target of the queue's part of P13. Both sides have streamPending messages in
// flight, and confirm each only after an fsync.
const (
	queueProducers = 8
	queueBatch     = streamPending / queueProducers
	queueBodyBytes = 100
	queueCapacity  = 1_000_000
	queueLongest   = 5 * time.Second
	wantedQueue    = 5.0
	queuePath      = "/queues/bench"
)

// queueRates are messages a second.
type queueRates struct {
	pipelined, single float64
	cpu               time.Duration // of the server, for each pipelined message
}

type queueResult struct {
	ours, jetStream queueRates
	drained         float64
}

func measureQueues(ctx context.Context, o *options) (*queueResult, error) {
	r, duration := &queueResult{}, min(o.lasts, queueLongest)
	if err := inDirectory(func(dir string) error { return r.measureJetStream(ctx, dir, duration) }); err != nil {
		return nil, fmt.Errorf("JetStream: %w", err)
	}
	return r, inDirectory(func(dir string) error { return r.measureOurs(ctx, dir, duration, o.profile) })
}

func (r *queueResult) report() {
	ratio := r.ours.pipelined / r.jetStream.pipelined
	fmt.Printf("P13 queue, fsynced puts of %d bytes, %d in flight: %.0f/s, %s of CPU each; JetStream with sync always %.0f/s, %s: %.1f times, target %.0f: %s\n",
		queueBodyBytes, streamPending, r.ours.pipelined, r.ours.cpu, r.jetStream.pipelined, r.jetStream.cpu, ratio, wantedQueue, verdictOf(ratio >= wantedQueue))
	fmt.Printf("P13 queue, %d clients that put one message at a time: %.0f/s; JetStream %.0f/s: %.1f times\n",
		clusterWriters, r.ours.single, r.jetStream.single, r.ours.single/r.jetStream.single)
	fmt.Printf("P13 queue, taken and acknowledged in batches of %d: %.0f/s\n", queueBatch, r.drained)
}

// runSyncedJetStream serves a JetStream that fsyncs before it confirms.
func runSyncedJetStream(o *options) error {
	options := &natsserver.Options{NoSigs: true, NoLog: true, JetStream: true, StoreDir: o.dir, SyncAlways: true}
	if err := setAddress(o.address, &options.Host, &options.Port); err != nil {
		return err
	}
	s, err := natsserver.NewServer(options)
	if err != nil {
		return err
	}
	s.Start()
	waitForEnd()
	s.Shutdown()
	return nil
}

func (r *queueResult) measureJetStream(ctx context.Context, dir string, duration time.Duration) error {
	address, err := freeAddress()
	if err != nil {
		return err
	}
	peer, err := start("synced-jetstream", "-dir", dir, "-address", address)
	if err != nil {
		return err
	}
	defer peer.stop()
	config := jetstream.StreamConfig{Name: "JOBS", Subjects: []string{"jobs"}, Retention: jetstream.WorkQueuePolicy}
	if err := retry(ctx, func(ctx context.Context) error { return makeStream(ctx, address, config) }); err != nil {
		return err
	}
	conn, err := nats.Connect("nats://" + address)
	if err != nil {
		return err
	}
	defer conn.Close()
	js, err := jetstream.New(conn, jetstream.WithPublishAsyncMaxPending(2*streamPending))
	if err != nil {
		return err
	}
	body := []byte(strings.Repeat("x", queueBodyBytes))
	_, err = r.jetStream.pipeline(peer.pid(), duration, func(int) (err error) {
		futures := make([]jetstream.PubAckFuture, queueBatch)
		for i := range futures {
			if futures[i], err = js.PublishAsync("jobs", body); err != nil {
				return err
			}
		}
		for _, f := range futures {
			select {
			case <-f.Ok():
			case err := <-f.Err():
				return err
			case <-time.After(time.Minute):
				return errors.New("a message was not confirmed")
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	r.jetStream.single, err = writeRate(ctx, duration, func(ctx context.Context, _ int) error {
		_, err := js.Publish(ctx, "jobs", body)
		return err
	})
	return err
}

// pipeline has each producer put one batch after the other, and returns how many messages that were.
func (r *queueRates) pipeline(pid int, duration time.Duration, put func(producer int) error) (int, error) {
	before, err := cpu(pid)
	if err != nil {
		return 0, err
	}
	var begun atomic.Int64
	began := time.Now()
	count, err := inBatches(func(producer int) (int, error) {
		if time.Since(began) >= duration || begun.Add(queueBatch) > queueCapacity {
			return 0, nil
		}
		return queueBatch, put(producer)
	})
	r.pipelined = float64(count) / time.Since(began).Seconds()
	after, problem := cpu(pid)
	r.cpu = ((after - before) / time.Duration(max(count, 1))).Round(100 * time.Nanosecond)
	return count, cmp.Or(err, problem)
}

// inBatches repeats a step in each of queueProducers goroutines until it handles no message.
func inBatches(step func(worker int) (int, error)) (int, error) {
	var total atomic.Int64
	var workers sync.WaitGroup
	problems := make([]error, queueProducers)
	for i := range problems {
		workers.Go(func() {
			for count := 1; count > 0 && problems[i] == nil; total.Add(int64(count)) {
				count, problems[i] = step(i)
			}
		})
	}
	workers.Wait()
	return int(total.Load()), cmp.Or(problems...)
}

func (r *queueResult) measureOurs(ctx context.Context, dir string, duration time.Duration, profile string) error {
	self, err := os.Executable()
	file := filepath.Join(dir, "queue.yaml")
	source := fmt.Sprintf("network: p13\nnodes:\n  hq:\n    contexts:\n      %s: {kind: queue, max_messages: %d}\n", queuePath, queueCapacity)
	if err = errors.Join(err, os.WriteFile(file, []byte(source), 0o600)); err == nil && profile != "" {
		profile, err = filepath.Abs(profile)
	}
	if err != nil {
		return err
	}
	n, err := topologies.Up(ctx, topologies.Config{Dir: filepath.Join(dir, "net"), Command: func(config string) []string {
		return []string{self, "-role", "member", "-path", config, "-profile", profile}
	}}, file)
	if err != nil {
		return err
	}
	defer n.Close()
	defer n.Down(ctx, false) //nolint:errcheck // the process ends with this one in any case
	status, err := n.Status(ctx)
	if err != nil {
		return err
	}
	clients := make([]*topologies.Client, queueProducers)
	for i := range clients {
		if clients[i], err = n.Client(ctx, "hq", server.AdminName); err != nil {
			return err
		}
	}
	if _, err := clients[0].Tree.Set(ctx, &apiv1.SetRequest{Address: "/system:api_rate", Text: "0"}); err != nil {
		return err
	}
	return r.use(ctx, clients, status.Rows[0].PID, duration)
}

func (r *queueResult) use(ctx context.Context, clients []*topologies.Client, pid int, duration time.Duration) error {
	call := func(client int, function, name string, value *structpb.Value) (*apiv1.CallResponse, error) {
		return clients[client%len(clients)].Tree.Call(ctx, &apiv1.CallRequest{Path: queuePath, Function: function, Arguments: map[string]*structpb.Value{name: value}})
	}
	body := strings.Repeat("x", queueBodyBytes)
	rows := make([]any, queueBatch)
	for i := range rows {
		rows[i] = []any{body}
	}
	batch, err := structpb.NewValue(map[string]any{"columns": []any{map[string]any{"name": "body", "type": "string"}}, "rows": rows})
	if err != nil {
		return err
	}
	put, err := r.ours.pipeline(pid, duration, func(producer int) error {
		_, err := call(producer, "put", "messages", batch)
		return err
	})
	if err != nil {
		return err
	}
	began := time.Now()
	taken, err := inBatches(func(consumer int) (int, error) {
		answer, err := call(consumer, "take", "count", structpb.NewNumberValue(queueBatch))
		if err != nil {
			return 0, err
		}
		var receipts []string
		for _, row := range answer.GetResults()[0].GetValue().GetStructValue().GetFields()["rows"].GetListValue().GetValues() {
			receipts = append(receipts, row.GetListValue().GetValues()[1].GetStringValue())
		}
		if len(receipts) > 0 {
			_, err = call(consumer, "ack", "receipt", structpb.NewStringValue(strings.Join(receipts, ",")))
		}
		return len(receipts), err
	})
	if err != nil || taken != put {
		return cmp.Or(err, fmt.Errorf("%d messages were put, and %d taken", put, taken))
	}
	r.drained = float64(taken) / time.Since(began).Seconds()
	r.ours.single, err = writeRate(ctx, duration, func(_ context.Context, writer int) error {
		_, err := call(writer, "put", "body", structpb.NewStringValue(body))
		return err
	})
	return err
}
