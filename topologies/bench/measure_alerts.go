package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"sync"
	"time"

	"banyan/proto/apiv1"
)

// Targets of P11.
const (
	alertDefinitions  = 1000
	wantedAlertShare  = 0.5     // of the rate without definitions
	wantedTransitions = 100_000 // a minute
	stormPoints       = 1000
	stormWarmUp       = 6               // updates of each point before the first transition
	stormSlack        = 5 * time.Second // how long after the last update the last transition may be stored
)

type alertsResult struct {
	variables, definitions int
	without, with          result

	offered, stored, notified int
	lasted, took              time.Duration
}

func measureAlerts(ctx context.Context, o *options) (*alertsResult, error) {
	r := &alertsResult{variables: o.variables, definitions: min(alertDefinitions, o.variables)}
	if err := inDirectory(func(dir string) error { return r.measureRate(ctx, dir, o) }); err != nil {
		return nil, err
	}
	return r, inDirectory(func(dir string) error { return r.measureStorm(ctx, dir, o) })
}

// measureRate measures P1 over one hop twice: without definitions, and with definitions at the edge
// that together evaluate every update.
func (r *alertsResult) measureRate(ctx context.Context, dir string, o *options) error {
	c, err := startChain(ctx, dir, 1, r.variables, loadGroup, o.profile)
	if err != nil {
		return err
	}
	defer c.stop()
	if r.without, err = c.highest(ctx, o.lasts, cmp.Or(o.rate, 1e6)); err != nil {
		return err
	}
	var edits []*apiv1.Edit
	for i := range r.definitions {
		edits = append(edits, createEdit(fmt.Sprintf("/alerts/load-%03d", i), "alert", map[string]string{
			"watch": fmt.Sprintf("%s/*:p%03d", loadDevice, i), "when": fmt.Sprintf("value < -%d", i+1),
		}))
	}
	if _, err := c.edge().trees.Apply(ctx, &apiv1.ApplyRequest{Edits: edits}); err != nil {
		return err
	}
	for _, edit := range edits {
		if err := waitWatching(ctx, c.edge(), edit.GetPath()); err != nil {
			return err
		}
	}
	fmt.Fprintf(os.Stderr, "with %d definitions ...\n", r.definitions)
	r.with, err = c.highest(ctx, o.lasts, r.without.rate/2)
	return err
}

func createEdit(path, kind string, texts map[string]string) *apiv1.Edit {
	return &apiv1.Edit{Path: path, Operation: &apiv1.Edit_Create{Create: &apiv1.CreateEdit{Kind: kind, Texts: texts}}}
}

// waitWatching waits until a definition has found its variables.
func waitWatching(ctx context.Context, n *node, definition string) error {
	for began := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		watched, err := n.trees.Get(ctx, &apiv1.GetRequest{Address: definition + ":watched"})
		if count := watched.GetValue().GetStringValue(); err != nil || count != "" && count != "0" {
			return err
		}
		if time.Since(began) > time.Minute {
			return fmt.Errorf("%s watches nothing", definition)
		}
	}
}

// transitionCounter is a webhook receiver that counts each raise and each clear of an alert once.
type transitionCounter struct {
	mu   sync.Mutex // guards seen
	seen map[[2]string]bool
}

func (t *transitionCounter) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	var notification struct {
		Event  string
		Alerts []struct{ ID string }
	}
	if err := json.NewDecoder(q.Body).Decode(&notification); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, a := range notification.Alerts {
		if notification.Event == "raised" || notification.Event == "resolved" {
			t.seen[[2]string{a.ID, notification.Event}] = true
		}
	}
}

func (t *transitionCounter) count() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.seen)
}

// measureStorm runs counters whose every update raises or clears an alert, up to a known count. The
// edge stores each transition, sends it to a webhook, and mirrors its alerts to the centre.
func (r *alertsResult) measureStorm(ctx context.Context, dir string, o *options) error {
	c, err := startChain(ctx, dir, 1, 1, loadGroup, o.profile)
	if err != nil {
		return err
	}
	defer c.stop()
	counter := &transitionCounter{seen: map[[2]string]bool{}}
	receiver := httptest.NewServer(counter)
	defer receiver.Close()

	rate := wantedTransitions/60 + 1
	each := 2 * max(1, int((20*o.lasts).Seconds())*rate/stormPoints/2) // transitions of one point
	r.offered = each * stormPoints
	r.lasted = time.Duration(each*stormPoints) * time.Second / time.Duration(rate)
	fmt.Fprintf(os.Stderr, "%d transitions in %s ...\n", r.offered, r.lasted.Round(time.Second))
	_, err = c.edge().trees.Apply(ctx, &apiv1.ApplyRequest{Edits: []*apiv1.Edit{
		createEdit("/channels/count", "webhook", map[string]string{"url": receiver.URL}),
		createEdit("/routes/storm", "route", map[string]string{"channel": "/channels/count", "definitions": "/alerts/storm"}),
		createEdit("/alerts/storm", "alert", map[string]string{
			"watch": "/devices/storm/*:*", "when": fmt.Sprintf("value > %d && value <= %d && int(value) %% 2 == 1", stormWarmUp, stormWarmUp+each),
		}),
		createEdit("/devices/storm", "simulator", map[string]string{"points": fmt.Sprint(stormPoints), "group_size": "100", "rate": fmt.Sprint(rate), "poll_interval": "1h"}),
	}})
	if err != nil {
		return err
	}
	began := time.Now().Add(stormWarmUp * stormPoints * time.Second / time.Duration(rate))
	time.Sleep(time.Until(began.Add(r.lasted)))
	for progress := time.Now(); min(r.stored, r.notified) < r.offered && time.Since(progress) < 20*time.Second; time.Sleep(250 * time.Millisecond) {
		stored, err := countTransitions(ctx, c.edge())
		if err != nil {
			return err
		}
		if stored > r.stored {
			r.stored = stored
			r.took = time.Since(began)
			progress = time.Now()
		}
		if notified := counter.count(); notified > r.notified {
			r.notified, progress = notified, time.Now()
		}
	}
	return nil
}

func countTransitions(ctx context.Context, n *node) (total int, err error) {
	counted, err := n.events.Count(ctx, &apiv1.CountRequest{Filter: &apiv1.EventFilter{Path: "/alerts/storm"}, By: "name", Timeout: "60s"})
	for _, c := range counted.GetCounts() {
		if c.GetValue() == "alert_raised" || c.GetValue() == "alert_cleared" {
			total += int(c.GetCount())
		}
	}
	return total, err
}

func (r *alertsResult) report() {
	share := r.with.rate / r.without.rate
	fmt.Printf("P11 one hop, %d variables, %d alert definitions: %.0f/s and %d ns an update; without them %.0f/s and %d ns (%.2f of the rate; bar: %.2f): %s\n",
		r.variables, r.definitions, r.with.rate, r.with.cpu.Nanoseconds(), r.without.rate, r.without.cpu.Nanoseconds(), share, wantedAlertShare, verdictOf(share >= wantedAlertShare))
	fmt.Printf("P11 %d transitions in %.1f s (%d a minute): %d stored after %.1f s, %d notified (bar: none lost, at most %s late): %s\n",
		r.offered, r.lasted.Seconds(), wantedTransitions, r.stored, r.took.Seconds(), r.notified, stormSlack,
		verdictOf(r.stored == r.offered && r.notified == r.offered && r.took <= r.lasted+stormSlack))
}
