package query

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"banyan/access"
	"banyan/proto/apiv1"
	"banyan/server/internal/timeseries/history/archive"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/promql"
)

// The names in Prometheus's series of active alerts.
const (
	metricAlerts    = "ALERTS"
	LabelAlertState = "alertstate"
	AlertFiring     = "firing"
	AlertPending    = "pending"
	// LabelAlertID distinguishes alerts whose other labels are equal.
	LabelAlertID = "banyan_id"
)

const (
	// queryDelay is the longest time, in milliseconds, that a query for "now" is assumed to take to arrive.
	queryDelay = 1000
	// alertInterval is the time between the samples of an alert in a range, in milliseconds. It is
	// Prometheus's default evaluation interval.
	alertInterval = 60_000

	warningPending = "incomplete: ALERTS has pending alerts only of this node's definitions on queries, and only those that are pending now; " +
		`add alertstate="firing" for a complete answer`
	warningStored   = "ALERTS selects only the stored series of that name, such as %s: the alerts of this network are left out"
	warningNoAlerts = "ALERTS has no series here: alerts are generated only for the queries of dashboards and API clients"
)

// AlertSource returns the alerts that the caller in ctx may see, and that were active at or after a
// time. With the zero time it returns those that are active now, which is cheaper.
type AlertSource func(ctx context.Context, who access.Principal, from time.Time) (*Alerts, error)

// Alerts is what the series ALERTS is generated from.
type Alerts struct {
	Spans []AlertSpan
	Gaps  []AlertGap
}

// AlertSpan is a time in which an alert had the same labels, in Unix milliseconds.
type AlertSpan struct {
	ID          string
	Labels      map[string]string
	From, Until int64 // Until is 0 while it lasts
}

// AlertGap is a time for which alerts may be missing.
type AlertGap struct {
	Node         string // empty if it may affect any node
	Reason, Text string
	From, Until  int64 // Until is 0 while it lasts
}

// alertReader generates the series ALERTS for one request.
type alertReader struct {
	engine    *Engine
	who       access.Principal
	since     int64 // the earliest time that the request reads
	forClient bool

	checked bool      // findStored has run
	stored  *variable // a stored series of that name that the user sees

	found    *Alerts
	readFrom int64 // where found begins

	gaps     []*apiv1.QueryGap
	warnings []string
}

// selects reports whether a selector refers to the generated series: it has exactly the name ALERTS,
// and no stored series has that name.
func (r *alertReader) selects(ctx context.Context, matchers []*labels.Matcher) (bool, error) {
	i := slices.IndexFunc(matchers, func(m *labels.Matcher) bool {
		return m.Name == labelName && m.Type == labels.MatchEqual && m.Value == metricAlerts
	})
	if i < 0 || r.engine.cfg.Alerts == nil {
		return false, nil
	}

	if !r.checked {
		r.checked = true
		if err := r.findStored(ctx, matchers[i:i+1]); err != nil {
			return false, err
		}
	}
	return r.stored == nil, nil
}

// findStored looks for a stored series named ALERTS. A removed one counts if the request reads its time
// range. A removed one that was pushed always counts: Prometheus sends its ALERTS only while an alert
// is active, and a dashboard must not switch to other alerts in between.
func (r *alertReader) findStored(ctx context.Context, name []*labels.Matcher) error {
	take := func(v *variable, _ bool) { r.stored = new(*v) }
	takePushed := func(v *variable, doubtful bool) {
		if v.kind == archive.KindReceived {
			take(v, doubtful)
		}
	}

	for _, s := range r.engine.selectorsOf(name) {
		r.engine.eachLive(r.who, s, func(v *variable) bool {
			take(v, false)
			return false
		})
		if err := r.engine.eachRemoved(ctx, r.who, s, r.since, lastTime, take, nil); err != nil {
			return err
		}
		if err := r.engine.eachRemoved(ctx, r.who, s, 1, lastTime, takePushed, nil); err != nil {
			return err
		}
	}
	if r.stored != nil && r.forClient {
		r.warn(fmt.Sprintf(warningStored, r.stored.path))
	}
	return nil
}

// alertSeries holds the spans with the same labels, in order and without overlaps.
type alertSeries struct {
	metric labels.Labels
	spans  []AlertSpan
}

// read returns the series that match and were active in a range, and records the gaps that they may have.
func (r *alertReader) read(ctx context.Context, matchers []*labels.Matcher, from, until int64) ([]*alertSeries, error) {
	now := r.engine.cfg.Now().UnixMilli()
	isPast := from < now-queryDelay
	if r.found == nil || isPast && from < r.readFrom {
		var since time.Time
		r.readFrom = lastTime
		if isPast {
			since = time.UnixMilli(max(from, 1))
			r.readFrom = from
		}
		found, err := r.engine.cfg.Alerts(ctx, r.who, since)
		if err != nil {
			return nil, err
		}
		r.found = found
	}
	r.noteGaps(matchers, from, until)

	if allows(matchers, LabelAlertState, AlertPending) {
		r.warn(warningPending)
	}

	all := seriesOfSpans(spansWithin(r.found.Spans, from, until, now))
	return slices.DeleteFunc(all, func(s *alertSeries) bool {
		return slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return !m.Matches(s.metric.Get(m.Name)) })
	}), nil
}

// allows reports whether the matchers accept a value of a label.
func allows(matchers []*labels.Matcher, name, text string) bool {
	return !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return m.Name == name && !m.Matches(text) })
}

func (r *alertReader) noteGaps(matchers []*labels.Matcher, from, until int64) {
	for _, g := range r.found.Gaps {
		begins, ends := max(g.From, from), min(cmp.Or(g.Until, lastTime), until)
		if begins >= ends || g.Node != "" && !allows(matchers, labelNode, g.Node) {
			continue
		}
		r.warn("incomplete: " + g.Text)
		if len(r.gaps) < maxListedGaps {
			set := labels.NewBuilder(labels.EmptyLabels()).Set(labelName, metricAlerts).Set(labelNode, g.Node).Labels()
			r.gaps = append(r.gaps, &apiv1.QueryGap{Labels: set.Map(), Reason: g.Reason, From: begins, Until: ends})
		}
	}
}

func (r *alertReader) warn(text string) {
	if len(r.warnings) >= maxGapWarnings {
		text = "incomplete: ALERTS has more gaps than are listed"
	}
	if !slices.Contains(r.warnings, text) {
		r.warnings = append(r.warnings, text)
	}
}

// spansWithin returns the spans that overlap a range, oldest first. Open spans end at lastTime.
func spansWithin(all []AlertSpan, from, until, now int64) (within []AlertSpan) {
	for _, s := range all {
		// A node whose clock is ahead must not make an active alert look like one of the future.
		if s.From > now {
			s.From = now - queryDelay
		}
		switch {
		case s.Until == 0:
			s.Until = lastTime
		case s.Until > now:
			s.Until = max(now-queryDelay, s.From+1)
		default: // an alert that was raised and cleared at once still has a sample
			s.Until = max(s.Until, s.From+1)
		}
		if s.From < until && s.Until > from {
			within = append(within, s)
		}
	}
	slices.SortFunc(within, func(a, b AlertSpan) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.ID, b.ID)) })
	return within
}

// seriesOfSpans joins the spans that have the same labels. A span that overlaps an earlier one gets its
// ID as a label, so that a count includes both.
func seriesOfSpans(spans []AlertSpan) []*alertSeries {
	byLabels := map[labels.Labels]*alertSeries{}
	for _, span := range spans {
		builder := labels.NewBuilder(labels.FromMap(span.Labels)).Set(labelName, metricAlerts)
		metric := builder.Labels()
		if s := byLabels[metric]; s != nil && s.spans[len(s.spans)-1].Until > span.From {
			metric = builder.Set(LabelAlertID, span.ID).Labels()
		}

		s := byLabels[metric]
		switch {
		case s == nil:
			byLabels[metric] = &alertSeries{metric: metric, spans: []AlertSpan{span}}
		case s.spans[len(s.spans)-1].Until >= span.From:
			last := &s.spans[len(s.spans)-1]
			last.Until = max(last.Until, span.Until)
		default:
			s.spans = append(s.spans, span)
		}
	}
	return slices.SortedFunc(maps.Values(byLabels), func(a, b *alertSeries) int { return labels.Compare(a.metric, b.metric) })
}

// selectAlerts returns the generated series of a selector.
func (s *source) selectAlerts(ctx context.Context, w window, matchers []*labels.Matcher) ([]*series, error) {
	found, err := s.alerts.read(ctx, matchers, w.from, w.until)
	if err != nil {
		return nil, err
	}
	s.series += len(found)
	if s.series > MaxSeries {
		return nil, errTooManySeries(MaxSeries)
	}

	now := s.engine.cfg.Now().UnixMilli()
	all := make([]*series, len(found))
	for i, one := range found {
		all[i] = &series{metric: one.metric}
		for _, span := range one.spans {
			if all[i].floats, err = s.appendSpan(all[i].floats, span, w, now); err != nil {
				return nil, err
			}
		}
	}
	return all, s.admitSeries(ctx, len(all))
}

// appendSpan appends a 1 where a span begins, and a stale marker where it ends. Where the times of
// samples matter, it adds some between them, often enough that no range is empty.
func (s *source) appendSpan(to []promql.FPoint, span AlertSpan, w window, now int64) ([]promql.FPoint, error) {
	var first, step, repeats int64
	if w.length > 0 || w.function == "timestamp" {
		step = min(alertInterval, cmp.Or(w.length, alertInterval))
		first = (max(span.From, w.from-step)/step + 1) * step
		if end := min(span.Until, w.until, now+queryDelay); first < end {
			repeats = (end-1-first)/step + 1
		}
	}
	if err := s.reserve(int(repeats) + 2); err != nil {
		return nil, err
	}

	to = append(to, promql.FPoint{T: span.From, F: 1})
	for i := range repeats {
		to = append(to, promql.FPoint{T: first + i*step, F: 1})
	}
	if span.Until < lastTime {
		to = append(to, promql.FPoint{T: span.Until, F: math.Float64frombits(value.StaleNaN)})
	}
	return to, nil
}

// generatesAlerts reports whether a selector of the query refers to the generated series. Only clients
// get that series: a definition, rule or model that read its own alerts could keep raising itself.
func (s *source) generatesAlerts(ctx context.Context, matchers []*labels.Matcher) bool {
	selects, err := s.alerts.selects(ctx, matchers)
	s.err = cmp.Or(s.err, err)
	if selects && !s.request.remote {
		s.alerts.warn(warningNoAlerts)
	}
	return selects && s.request.remote
}

// generated returns the labels of the generated series that the selectors of a listing match.
func (l *listing) generated(ctx context.Context) (all []labels.Labels, err error) {
	from := l.from
	if !l.timed {
		from = l.engine.cfg.Now().UnixMilli()
	}
	l.alerts.since = from
	for _, matchers := range l.selectors {
		selects, err := l.alerts.selects(ctx, matchers)
		if err != nil {
			return nil, err
		}
		if !selects {
			continue
		}
		found, err := l.alerts.read(ctx, matchers, from, l.until)
		if err != nil {
			return nil, err
		}
		for _, s := range found {
			all = append(all, s.metric)
		}
	}
	slices.SortFunc(all, labels.Compare)
	return slices.CompactFunc(all, labels.Equal), nil
}
