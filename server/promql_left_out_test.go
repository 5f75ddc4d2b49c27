package server

import (
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/timeseries/query/lineage"
)

func warnsOfLeftOut(t *testing.T, n *Node, who access.Principal, text string) bool {
	t.Helper()
	return warnsOfLeftOutAt(t, n, who, text, time.Now())
}

func warnsOfLeftOutAt(t *testing.T, n *Node, who access.Principal, text string, at time.Time) bool {
	t.Helper()
	answer, err := n.query.Instant(t.Context(), who, text, at)
	if err != nil {
		t.Fatal(err)
	}
	return answer.GetIncomplete() && strings.Contains(strings.Join(answer.GetWarnings(), "\n"), "leaves out series")
}

func TestQueriesWarnOfSeriesBeyondMaxSeries(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	address, _ := exposing(t, "a 1\nb{i=\"1\"} 1\nb{i=\"2\"} 1\n# TYPE c summary\nc_count 1\n")
	before := time.Now().Add(-time.Millisecond)
	createFromText(t, berlin.Node, "/devices/app", "prometheus", address, "max_series=2", "poll_interval=100ms", "timeout=1m")
	linkUp(berlin, hq, "berlin", "/berlin", "view")

	awaitResults(t, hq.Node, `sum(a) + sum(b)`, `{} 2`)
	waittest.Until(t, "the warning", func() bool { return warnsOfLeftOut(t, hq.Node, administrator, `sum(b)`) })
	for text, want := range map[string]bool{
		`b{i="2"}`: true, `c_count`: true, `{job="app"}`: true, `b{node="berlin"}`: true, `b{path=~"/berlin/.+"}`: true,
		`a`: false, `up`: false, `b{job="other"}`: false, `b{node="oslo"}`: false, `{path=~"/oslo/.+"}`: false,
	} {
		if got := warnsOfLeftOut(t, hq.Node, administrator, text); got != want {
			t.Errorf("%s: warns is %v", text, got)
		}
	}
	if warnsOfLeftOut(t, hq.Node, access.Principal{}, `sum(b)`) {
		t.Error("a user without rights learns of the target")
	}

	for text, want := range map[string]bool{`sum(b) > 5`: true, `b > 5`: false} {
		if _, lacks, err := hq.query.Trace(t.Context(), administrator, text, time.Now(), nil); err != nil || lacks.Has(lineage.Failed) != want {
			t.Errorf("%s: a rule should lack input: %v, %v", text, want, err)
		}
	}

	during := time.Now()
	berlin.set("/devices/app", "max_series", model.Int64(4))
	waittest.Until(t, "the warning ends", func() bool { return !warnsOfLeftOut(t, hq.Node, administrator, `sum(b)`) })
	after := time.Now()
	for text, want := range map[string]bool{`sum(max_over_time(b[1h])) > 5`: true, `sum(b) > 5`: false} {
		if _, lacks, err := hq.query.Trace(t.Context(), administrator, text, after, nil); err != nil || lacks.Has(lineage.Failed) != want {
			t.Errorf("%s: afterwards, a rule should lack input: %v, %v", text, want, err)
		}
	}

	berlin.stop()
	berlin.start("berlin")
	awaitResults(t, berlin.Node, `sum(b)`, `{} 2`)
	for at, want := range map[time.Time]bool{before: false, during: true, after: false} {
		for name, n := range map[string]*Node{"hq": hq.Node, "berlin": berlin.Node} {
			if got := warnsOfLeftOutAt(t, n, administrator, `sum(b)`, at); got != want {
				t.Errorf("%s, after %v: warns is %v", name, at.Sub(before), got)
			}
		}
	}

	berlin.set("/devices/app", "max_series", model.Int64(2))
	waittest.Until(t, "the next warning", func() bool { return warnsOfLeftOut(t, berlin.Node, administrator, `b`) })
	berlin.set("/devices/app", "enabled", model.Bool(false))
	waittest.Until(t, "it ends with the scrapes", func() bool { return !warnsOfLeftOut(t, berlin.Node, administrator, `b`) })
	if warnsOfLeftOutAt(t, berlin.Node, administrator, `b`, after) {
		t.Error("a warning between the two periods")
	}
}

func TestQueriesWarnOfSeriesThatAReceiverRejects(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	createFromText(t, n.Node, "/metrics/default", "metrics-receiver", "max_series=1")
	before := time.Now().Add(-time.Millisecond)
	n.tryPushSeries(`a`, 1, `b`, 1)
	if warnsOfLeftOut(t, n.Node, administrator, `a`) || !warnsOfLeftOut(t, n.Node, administrator, `b`) {
		t.Error("only b should have a warning")
	}

	(&linkedNode{Node: n.Node, t: t}).set("/metrics/default", "max_series", model.Int64(2))
	n.pushSeries(`b`, 1)
	if warnsOfLeftOut(t, n.Node, administrator, `b`) {
		t.Error("the warning has not ended")
	}
	if warnsOfLeftOutAt(t, n.Node, administrator, `b`, before) || !warnsOfLeftOut(t, n.Node, administrator, `max_over_time(b[1h])`) {
		t.Error("the warning should go by the time that is read")
	}
}

func TestAReceiverRemembersWhatItRejectedBeforeARestart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	dir := t.TempDir()
	made, err := Init(t.Context(), dir, "berlin", nil)
	if err != nil {
		t.Fatal(err)
	}
	n := runNode(t, dir, made.Password)
	createFromText(t, n.Node, "/metrics/default", "metrics-receiver", "max_series=1")
	n.tryPushSeries(`a`, 1, `b`, 1)
	if err := n.stop(); err != nil {
		t.Fatal(err)
	}

	n = runNode(t, dir, made.Password)
	n.pushSeries(`a`, 2)
	if !warnsOfLeftOut(t, n.Node, administrator, `b`) || warnsOfLeftOutAt(t, n.Node, administrator, `b`, time.Now().Add(6*time.Minute)) {
		t.Error("the warning should last for stale_after")
	}
}

func TestSeriesBeyondMaxSeriesAreWarnedOfAfterTheirDeviceIsRemoved(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	address, _ := exposing(t, "a 1\nb{i=\"1\"} 1\nb{i=\"2\"} 1\n")
	before := time.Now().Add(-time.Millisecond)
	createFromText(t, berlin.Node, "/devices/app", "prometheus", address, "max_series=2", "poll_interval=100ms", "timeout=1m")
	awaitResults(t, berlin.Node, `sum(a) + sum(b)`, `{} 2`)
	waittest.Until(t, "the warning", func() bool { return warnsOfLeftOut(t, berlin.Node, administrator, `sum(b)`) })
	during := time.Now()
	time.Sleep(2 * time.Millisecond)
	removeAndAwaitRecord(t, berlin, "/devices/app", "/devices/app/scrape.target/left.out")
	after := time.Now().Add(time.Millisecond)
	berlin.stop()
	berlin.start("berlin")
	linkUp(berlin, hq, "berlin", "/berlin", "view")

	for name, n := range map[string]*Node{"hq": hq.Node, "berlin": berlin.Node} {
		waittest.Until(t, name+" warns", func() bool { return warnsOfLeftOutAt(t, n, administrator, `sum(b)`, during) })
		for _, other := range []struct {
			text string
			at   time.Time
		}{{`sum(b)`, before}, {`sum(b)`, after}, {`a`, during}, {`b{job="other"}`, during}, {`b{node="oslo"}`, during}} {
			if warnsOfLeftOutAt(t, n, administrator, other.text, other.at) {
				t.Errorf("%s warns of %s after %v", name, other.text, other.at.Sub(before))
			}
		}
		if warnsOfLeftOutAt(t, n, access.Principal{}, `sum(b)`, during) {
			t.Errorf("%s tells a user without rights of the target", name)
		}
	}
}
