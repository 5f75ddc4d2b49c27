package ruleapi

import (
	"context"
	"maps"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/endpoint"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/timeseries/query"
)

// Alerts is what the series ALERTS is made from.
type Alerts interface {
	Rules(access.Principal) []series.Status
	Episodes(ctx context.Context, from model.Time) ([]endpoint.Episode, []endpoint.Doubt, error)
}

// Series returns the source of the series ALERTS on the node with a name.
func Series(node string, alerts func() Alerts) query.AlertSource {
	return func(ctx context.Context, who access.Principal, from time.Time) (*query.Alerts, error) {
		var since model.Time
		if !from.IsZero() {
			since = model.TimeOf(from)
		}
		episodes, doubts, err := alerts().Episodes(ctx, since)
		if err != nil {
			return nil, err
		}

		found := &query.Alerts{}
		for _, e := range episodes {
			addFiring(found, e, who)
		}
		for _, rule := range alerts().Rules(who) {
			addPending(found, &rule, node)
		}
		for _, d := range doubts {
			found.Gaps = append(found.Gaps, query.AlertGap{Node: d.Node, Reason: d.Reason, Text: d.Text, From: millis(d.From), Until: millis(d.Until)})
		}
		return found, nil
	}
}

func millis(t model.Time) int64 { return int64(t) / int64(time.Millisecond) }

// addFiring adds a span for each severity that an alert had.
func addFiring(to *query.Alerts, e endpoint.Episode, who access.Principal) {
	a := *withVisibleText(e.Alert, who)
	from := a.Since
	for _, level := range append(slices.Clone(a.Levels), lifecycle.Level{Severity: a.Severity, Until: e.Until}) {
		a.Severity = level.Severity
		labels := labelsOf(&a)
		labels[query.LabelAlertState] = query.AlertFiring
		span := query.AlertSpan{ID: a.ID, Labels: labels, From: millis(from), Until: millis(level.Until)}
		if level.Severity == 0 {
			delete(labels, labelSeverity)
			to.Gaps = append(to.Gaps, query.AlertGap{
				Node: a.Node, Reason: "severity-unknown", From: span.From, Until: span.Until,
				Text: "node " + a.Node + " no longer knows the earlier severities of some alerts",
			})
		}
		to.Spans = append(to.Spans, span)
		from = level.Until
	}
}

// addPending adds the alerts of one of this node's rules whose delay is running.
func addPending(to *query.Alerts, rule *series.Status, node string) {
	for _, a := range rule.Alerts {
		if !a.Firing {
			labels := map[string]string{labelNode: node}
			maps.Copy(labels, a.Labels)
			labels[query.LabelAlertState] = query.AlertPending
			to.Spans = append(to.Spans, query.AlertSpan{ID: rule.Path.String(), Labels: labels, From: a.Since.UnixMilli()})
		}
	}
}
