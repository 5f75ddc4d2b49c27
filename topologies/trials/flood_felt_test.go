package trials

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"banyan/proto/apiv1"
)

// felt holds the latencies that other clients saw during a flood.
type felt struct {
	values  waits // to read a value
	alerts  waits // to confirm an alert
	updates waits // from its device to a watcher at the node above
}

// waits are how long each of many took.
type waits []time.Duration

// String is their median, 99th percentile and worst.
func (w waits) String() string {
	sorted := slices.Sorted(slices.Values(w))
	at := func(percent int) time.Duration { return sorted[(len(w)-1)*percent/100].Round(10 * time.Microsecond) }
	return fmt.Sprintf("%s, %s and %s", at(50), at(99), at(100))
}

// feels measures those latencies for a while.
func (f *flooded) feels(lasts time.Duration) (took felt) {
	f.Helper()
	updates := f.watchUpdates()
	for began := time.Now(); time.Since(began) < lasts; {
		asked := time.Now()
		if got := f.get("site", "/system:name"); got.GetValue().GetStringValue() != "site" {
			f.Errorf("asked for its name it says %v", got)
		}
		took.values = append(took.values, time.Since(asked))
		asked = time.Now()
		alert := []*apiv1.Event{{Severity: "critical", Message: "look at this"}}
		if _, err := f.at("site").Events.Append(f.Context(), &apiv1.AppendRequest{Log: "alert", Path: "/system", Events: alert}); err != nil {
			f.Error(err)
		}
		took.alerts = append(took.alerts, time.Since(asked))
		f.measure()
		<-time.After(100 * time.Millisecond)
	}
	if took.updates = updates(); len(took.updates) == 0 {
		f.Fatalf("no update came for %s", lasts)
	}
	return took
}

// watchUpdates watches at the node above until it is stopped, which returns each update's age on
// arrival.
func (f *flooded) watchUpdates() (end func() waits) {
	f.Helper()
	ctx, cancel := context.WithCancel(f.Context())
	stream, err := f.at("hq").Tree.Watch(ctx, &apiv1.WatchRequest{Addresses: []string{floodWatched}})
	if err != nil {
		f.Fatal(err)
	}
	var ages waits
	var wrong error
	var watching sync.WaitGroup
	watching.Go(func() {
		for stream.Receive() {
			for _, r := range stream.Msg().GetReadings() {
				at, err := time.Parse(time.RFC3339Nano, r.GetTime())
				if err != nil || r.GetQuality() != "good" {
					wrong = fmt.Errorf("an update is %v", r)
					continue
				}
				ages = append(ages, time.Since(at))
			}
		}
		if ctx.Err() == nil {
			wrong = fmt.Errorf("the watch has ended: %w", stream.Err())
		}
	})
	return func() waits {
		f.Helper()
		cancel()
		watching.Wait()
		if wrong != nil {
			f.Error(wrong)
		}
		return ages
	}
}
