package server

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/store"
)

// interruptAt runs a request on a new node with a queue and a simulator, abandons it at a step as a
// crash would, and returns the restarted node.
func interruptAt(t *testing.T, step string, q router.Request) *running {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "node")
	made, err := Init(t.Context(), dir, "berlin", nil)
	if err != nil {
		t.Fatal(err)
	}
	n := runNodeWith(t, dir, made.Password, func(cfg *config.Config) {
		cfg.Reached = func(at string) {
			if at == step {
				runtime.Goexit()
			}
		}
	})
	n.must(creation("/queues/jobs", "queue"))
	n.simulator("/devices/sim")
	var call sync.WaitGroup
	call.Go(func() {
		_, err := n.execute(n.admin(), q)
		t.Errorf("the request did not reach the step %s: %v", step, err)
	})
	call.Wait()
	if err := n.stop(); err != nil {
		t.Fatal(err)
	}
	return runNode(t, dir, made.Password)
}

func putWithID(id byte) router.Request {
	return router.Request{
		ID: [16]byte{id}, Op: controller.OpCall, Path: model.MustPath("/queues/jobs"), Name: "put", Arguments: []model.Argument{textArgument("body", "job")},
	}
}

func (r *running) queuedJobs() int {
	peek := r.must(router.Request{Op: controller.OpCall, Path: model.MustPath("/queues/jobs"), Name: "peek"})
	return len(peek.Results[0].Value.Table().Rows)
}

func TestInterruptedPutIsStoredOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for _, step := range []string{"started", "done"} {
		for _, until := range []model.Time{0, model.TimeOf(time.Now().Add(time.Hour))} {
			t.Run(fmt.Sprint(step, " queued=", until != 0), func(t *testing.T) {
				t.Parallel()
				q := putWithID(1)
				q.Until = until
				n := interruptAt(t, step, q)
				for range 2 {
					if id := n.must(q).Results[0].Value.Int64(); id != 1 || n.queuedJobs() != 1 {
						t.Fatalf("the repeat returns ID %d, and the queue has %d messages", id, n.queuedJobs())
					}
				}
				if until != 0 {
					waittest.Until(t, "the queued request is done", func() bool {
						row, _, err := n.router.Ledger.Row(t.Context(), q.ID)
						return err == nil && row.Fate == model.FateDone
					})
				}
			})
		}
	}
}

func TestInterruptedCommandStaysUnknown(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	q := setRequest("/devices/sim", "setpoint", model.Float64(42))
	q.ID, q.Until = [16]byte{1}, model.TimeOf(time.Now().Add(time.Hour))
	n := interruptAt(t, "started", q)
	for _, q.Until = range []model.Time{q.Until, 0} {
		if _, err := n.execute(n.admin(), q); model.KindOf(err) != model.KindUnknownFate {
			t.Errorf("the repeat returns %v", err)
		}
	}
}

// An older leader starts a put without a progress record, so nobody knows whether it was stored.
func TestPutStartedByOlderLeaderStaysUnknown(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	q := putWithID(1)
	n := interruptAt(t, "done", q)
	if _, err := n.commits.Do(t.Context(), store.Commit{Changes: []store.Change{store.DeleteRecord{Space: "requests", Key: router.IDText(q.ID)}}}); err != nil {
		t.Fatal(err)
	}
	if _, err := n.execute(n.admin(), q); model.KindOf(err) != model.KindUnknownFate || n.queuedJobs() != 1 {
		t.Errorf("the repeat returns %v, and the queue has %d messages", err, n.queuedJobs())
	}
}

func TestConcurrentRepeatsAreStoredOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.must(creation("/queues/jobs", "queue"))
	var senders sync.WaitGroup
	for i := range 24 {
		senders.Go(func() {
			if _, err := n.execute(n.admin(), putWithID(byte(1+i%3))); err != nil {
				t.Error(err)
			}
			n.sendsEvent(fmt.Sprint("batch ", i%3), "hello", http.StatusOK, `{"kept":1}`)
		})
	}
	senders.Wait()
	if n.queuedJobs() != 3 || n.countEvents("hello") != 3 {
		t.Errorf("3 puts and 3 events were stored as %d and %d", n.queuedJobs(), n.countEvents("hello"))
	}
	err := n.store.Records(t.Context(), "requests", "", func(key string, _ []byte) error { return fmt.Errorf("the record of %s is left", key) })
	if err != nil {
		t.Error(err)
	}
}

// A device's children are in the way of creating it again.
func TestRepeatedCreateReturnsItsOutcome(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	q := creation("/devices/machine", "host")
	q.ID = [16]byte{1}
	first := n.must(q)
	waittest.Until(t, "the device has children", func() bool {
		children, _ := n.tree.Children(q.Path, "", 1)
		return len(children) > 0
	})
	if again := n.must(q); again.ID != first.ID || again.Revision != first.Revision {
		t.Errorf("the repeat returns %+v, the original %+v", again, first)
	}
}

func (r *running) postWithKey(route, key, body string) (int, string, error) {
	request, err := http.NewRequestWithContext(r.t.Context(), http.MethodPost, r.url()+route, strings.NewReader(body))
	if err != nil {
		return 0, "", err
	}
	request.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + r.token}, "Idempotency-Key": {key}}
	response, err := r.client.Do(request)
	if err != nil {
		return 0, "", err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	return response.StatusCode, string(answer), err
}

func (r *running) sendsEvent(key, message string, status int, answer string) {
	r.t.Helper()
	got, text, err := r.postWithKey("/v1/events", key, `{"message":"`+message+`"}`)
	if err != nil || got != status || !strings.Contains(text, answer) {
		r.t.Errorf("event %q with key %q: %d %s, %v", message, key, got, text, err)
	}
}

func (r *running) countEvents(word string) int {
	events, _ := r.json(apiv1connect.EventServiceReadProcedure, `{"filter":{"text":"`+word+`"},"limit":1000}`)["events"].([]any)
	return len(events)
}

// failingCommits refuses commits with a request ID while it is set, like a node that dies between
// storing events and recording their key.
type failingCommits struct {
	controller.Committer
	failing *atomic.Bool
}

func (c failingCommits) Submit(ctx context.Context, commit store.Commit) (store.Result, error) {
	if commit.Start != nil && c.failing.Load() {
		return store.Result{}, model.Errorf(model.KindUnavailable, "injected")
	}
	return c.Committer.Submit(ctx, commit)
}

func TestEventsWithAKeyAreStoredOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const uuid = "8e03978e-40d5-43e8-bc93-6894a57f9324"
	n := startNode(t)
	n.sendsEvent(uuid, "first", http.StatusOK, `{"kept":1}`)
	n.sendsEvent(uuid, "other", http.StatusBadRequest, "already used with other events")
	for route, body := range map[string]string{
		"/v1/logs":                               `{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"twice"}}]}]}]}`,
		apiv1connect.EventServiceAppendProcedure: `{"events":[{"message":"twice"}]}`,
	} {
		_, first, _ := n.postWithKey(route, route, body)
		if status, again, err := n.postWithKey(route, route, body); status != http.StatusOK || again != first {
			t.Errorf("%s: first %s, then %d %s, %v", route, first, status, again, err)
		}
	}
	if err := n.stop(); err != nil {
		t.Fatal(err)
	}

	opened, err := New(t.Context(), testConfig(n.dir))
	if err != nil {
		t.Fatal(err)
	}
	var failing atomic.Bool
	failing.Store(true)
	opened.commits.To = failingCommits{opened.commits.To, &failing}
	dying := &linkedNode{t: t, Node: opened}
	dying.run("berlin")
	m := &running{Node: opened, t: t, client: n.client}
	m.token = m.login(AdminName, n.password)
	m.sendsEvent("refused", "unstored", http.StatusServiceUnavailable, "injected") // its slot's receipt cannot be copied
	failing.Store(false)
	for i := range 16 { // leaves every slot with a receipt that is copied
		m.sendsEvent(fmt.Sprint(i), "filler", http.StatusOK, `{"kept":1}`)
	}
	failing.Store(true)
	m.sendsEvent("interrupted", "second", http.StatusOK, `{"kept":1}`)
	dying.stop()

	n = runNode(t, n.dir, n.password)
	n.sendsEvent("interrupted", "second", http.StatusOK, `{"kept":1}`)
	for i := range 40 { // reuses every slot
		n.sendsEvent(fmt.Sprint(i), "filler", http.StatusOK, `{"kept":1}`)
	}
	n.sendsEvent("interrupted", "second", http.StatusOK, `{"kept":1}`)
	n.sendsEvent(uuid, "first", http.StatusOK, `{"kept":1}`)
	for word, want := range map[string]int{"first": 1, "other": 0, "twice": 2, "unstored": 0, "second": 1, "filler": 40} {
		if got := n.countEvents(word); got != want {
			t.Errorf("%d events say %q, want %d", got, word, want)
		}
	}
}

// A stop must not look as if the client had given up, or had an invalid token.
func TestStopIsNoClientError(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.must(creation("/queues/jobs", "queue"))
	n.must(creation("/queues/empty", "queue"))
	var clients sync.WaitGroup
	var answered atomic.Int64
	for i, call := range [][2]string{
		{"/api/v1/functions/queues/empty:take", `{"arguments":{"wait":"20s"}}`},
		{apiv1connect.TreeServiceCallProcedure, `{"path":"/queues/empty","function":"take","texts":{"wait":"20s"}}`},
		{"/api/v1/functions/queues/jobs:put", `{"arguments":{"body":"job"}}`},
		{apiv1connect.EventServiceReadProcedure, `{}`},
		{"/v1/events", `{}`},
	} {
		for j := range 4 {
			clients.Go(func() {
				for k := 1; ; k++ {
					status, answer, err := n.postWithKey(call[0], fmt.Sprintf("%08x%08x%016x", i, j, k), call[1])
					if err != nil {
						return
					}
					answered.Add(1)
					if status/100 == 4 && status != http.StatusTooManyRequests || status == http.StatusInternalServerError && !strings.Contains(answer, "may have been done") {
						t.Errorf("%s: %d %s", call[0], status, answer)
						return
					}
				}
			})
		}
	}
	waittest.Until(t, "the clients are busy", func() bool { return answered.Load() > 100 })
	if err := n.stop(); err != nil {
		t.Error(err)
	}
	clients.Wait()
}
