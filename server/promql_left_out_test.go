package server

import (
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/waittest"
	"banyan/model"
	"banyan/server/internal/query/lineage"
)

func warnsOfLeftOut(t *testing.T, n *Node, who access.Principal, text string) bool {
	t.Helper()
	answer, err := n.query.Instant(t.Context(), who, text, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return answer.GetIncomplete() && strings.Contains(strings.Join(answer.GetWarnings(), "\n"), "leaves out series")
}

func TestQueriesWarnOfSeriesBeyondMaxSeries(t *testing.T) {
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	address, _ := exposing(t, "a 1\nb{i=\"1\"} 1\nb{i=\"2\"} 1\n# TYPE c summary\nc_count 1\n")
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

	berlin.set("/devices/app", "max_series", model.Int64(4))
	waittest.Until(t, "the warning ends", func() bool { return !warnsOfLeftOut(t, hq.Node, administrator, `sum(b)`) })
}

func TestQueriesWarnOfSeriesThatAReceiverRejects(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	createFromText(t, n.Node, "/metrics/default", "metrics-receiver", "max_series=1")
	n.tryPushSeries(`a`, 1, `b`, 1)
	if warnsOfLeftOut(t, n.Node, administrator, `a`) || !warnsOfLeftOut(t, n.Node, administrator, `b`) {
		t.Error("only b should have a warning")
	}

	(&linkedNode{Node: n.Node, t: t}).set("/metrics/default", "max_series", model.Int64(2))
	n.pushSeries(`b`, 1)
	if warnsOfLeftOut(t, n.Node, administrator, `b`) {
		t.Error("the warning has not ended")
	}
}
