package main

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/topologies"
)

const (
	// skewTolerance is the tolerance for measured clock skew on one machine, an error of half a heartbeat's
	// round trip. driftPerHop is added for each further hop: an age may drift for two heartbeats
	// before it is reported again.
	skewTolerance = time.Second
	driftPerHop   = 4 * time.Second
	// maxGoodAge is the maximum age of a value with good quality: two heartbeats and a second, plus a
	// second for each further hop. busyMargin is the margin for a busy machine.
	maxGoodAge = 5 * time.Second
	busyMargin = 3 * time.Second
)

// freshnessLag is how long reported freshness may lag behind quality: as_of travels with heartbeats,
// while a recovered value is sent at once.
const freshnessLag = 4 * time.Second

// watchFreshness continuously checks the reported age of values in each view against the oracle. A
// value that is known to have been replaced must not be reported as confirmed after that time.
func (w *world) watchFreshness(ctx context.Context) {
	for i := 0; ctx.Err() == nil; i = (i + 1) % len(w.views) {
		v := w.views[i]
		if v.owner == v.viewer {
			continue
		}
		maxLag := freshnessLag + time.Duration(2*len(v.route))*time.Second
		for since := time.Now(); w.showsStaleAsGood(ctx, v) && ctx.Err() == nil; wait(ctx, 500*time.Millisecond) {
			if time.Since(since) > maxLag {
				w.oracle.fail(staleNotGoodGuarantee, "%s%s was good at %s for %s, though it is not known how it is now: %s", v.prefix, setDevice, w.members[v.viewer].name,
					time.Since(since).Round(time.Millisecond), w.members[v.viewer].hops(ctx, v.prefix+setDevice))
				break
			}
		}
		wait(ctx, 100*time.Millisecond)
	}
}

const staleNotGoodGuarantee = "E6 old values are not called good"

// showsStaleAsGood reports whether a view shows a value as good that is too old, and records false ages as
// violations.
func (w *world) showsStaleAsGood(ctx context.Context, v view) bool {
	began := time.Now()
	requestCtx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	r, err := w.members[v.viewer].get(requestCtx, v.prefix+setDevice+":seed")
	if err != nil {
		return false
	}
	w.oracle.count("ages looked at")
	asOf, err := model.ParseTime(r.GetAsOf())
	if err != nil {
		return false
	}
	value, err := strconv.ParseInt(r.GetValue().GetStringValue(), 10, 64)
	if err != nil {
		return false
	}
	if replaced, ok := w.oracle.written[v.owner].replacedAt(value); ok && asOf.Std().Sub(replaced) > skewTolerance+time.Duration(len(v.route)-1)*driftPerHop {
		w.oracle.fail("an age is never understated", "%s%s:seed is %d at %s, true as of %s, though the owner confirmed a newer one at %s", v.prefix, setDevice, value,
			w.members[v.viewer].name, r.GetAsOf(), replaced.UTC().Format(time.RFC3339Nano))
	}
	maxAge := maxGoodAge + busyMargin + time.Duration(len(v.route)-1)*time.Second
	return r.GetQuality() == "good" && began.Sub(asOf.Std()) > maxAge
}

// hops describes a path's freshness, hop by hop.
func (m *member) hops(ctx context.Context, path string) string {
	info, err := ask(ctx, m, func(c *topologies.Client) func(context.Context, *apiv1.DescribeRequest) (*apiv1.ContextInfo, error) {
		return c.Tree.Describe
	},
		&apiv1.DescribeRequest{Path: path})
	if err != nil {
		return err.Error()
	}
	text := fmt.Sprintf("at %s, as of %s, stale since %q at %q;", time.Now().UTC().Format(time.RFC3339Nano), info.GetFreshness().GetAsOf(), info.GetStale(), info.GetHop())
	for _, h := range info.GetFreshness().GetHops() {
		text += fmt.Sprintf(" %s to %s: %s since %s, as of %s, lag %s, changes behind %s, samples behind %s;", h.GetFrom(), h.GetTo(), h.GetState(), h.GetSince(), h.GetAsOf(), h.GetLag(),
			h.GetChangesBehind(), h.GetSamplesBehind())
	}
	return text
}
