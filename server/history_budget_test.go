package server

import (
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/timeseries/history/archive"
)

func (n *linkedNode) alertsOf(definition, text string) bool {
	return slices.ContainsFunc(n.alerts.Open(), func(a *alerts.Alert) bool {
		return a.Active && a.Definition.Base() == definition && strings.Contains(a.Message, text)
	})
}

func TestHeavyHistoryLimitsRaiseAlerts(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "plant")
	system := func(name string) model.Value {
		r, _ := n.tree.Read(model.Address{Path: model.MustPath("/system"), Name: name})
		return r.Sample.Value
	}
	n.until("the budget is shown", func() bool { return system("history_budget").Int64() > 0 })
	if problem := system("history_limited").Text() + system("history_shortfall").Text(); problem != "" {
		t.Errorf("a new node reports: %s", problem)
	}
	for _, definition := range []string{"history-limited", "history-retention"} {
		n.set("/alerts/"+definition, "delay", model.Duration(0))
	}

	// An hour of noise at ten samples a second, or about 6.5 MB a day. The smallest budget has 8.4 MB
	// for blocks, and rollups get a little over half of that, which leaves about 15 hours of samples.
	// All values have one exponent, so that their compressed size does not vary by chance.
	key := archive.Key{Address: model.Address{Path: model.MustPath("/devices/mill"), Name: "vibration"}, Kind: "test", Type: model.TypeFloat64}
	random := seedtest.Rand(t)
	var points []archive.Point
	for at, end := time.Now().Add(-time.Hour).UnixMilli(), time.Now().UnixMilli(); at < end; at += 100 {
		points = append(points, archive.PointOf(at, model.Float64(1+random.Float64()), model.QualityGood))
	}
	if _, err := n.history.Archive().Import(t.Context(), key, points, 1000); err != nil {
		t.Fatal(err)
	}
	createFromText(t, n.Node, "/history/storage", "history-storage", "max_bytes=16777216", "max_series=3")
	createFromText(t, n.Node, "/history/keep", "history-policy", "retention=30d")
	// Polled once, it exceeds max_series but adds nothing to the rate, however long the test takes.
	createFromText(t, n.Node, "/devices/sim", "simulator", "poll_interval=1h")
	n.until("both alerts are raised", func() bool {
		return n.alertsOf("history-limited", "3 variables are recorded") && n.alertsOf("history-retention", "a policy asks for 30 days")
	})
	if reach := system("history_samples_reach").Duration(); reach < 12*time.Hour || reach > 18*time.Hour {
		t.Errorf("samples are predicted to reach back %s", reach)
	}
	if past, err := n.history.Archive().Read(t.Context(), key, archive.Range{From: 1, Until: points[0].Time + 1, Limit: 1}); err != nil || past.SamplesFrom != 0 {
		t.Errorf("the alert came only after samples were deleted: %v", err)
	}

	n.set("/history/storage", "max_bytes", model.Int64(0))
	n.set("/history/storage", "max_series", model.Int64(1000))
	n.until("both alerts clear", func() bool { return !n.alertsOf("history-limited", "") && !n.alertsOf("history-retention", "") })
}
