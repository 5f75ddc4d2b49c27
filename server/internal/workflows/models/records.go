package models

import (
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/internal/invalid"
	"banyan/internal/prometheus/promrules"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/timeseries/query"
	"banyan/tree"

	"github.com/prometheus/prometheus/promql/parser"
)

const (
	settingRecords  = "records"
	settingReceiver = "receiver"
	labelName       = "__name__"
)

var recordColumns = []model.Column{{Name: "name", Type: model.TypeString}, {Name: "query", Type: model.TypeString}, {Name: "labels", Type: model.TypeString}}

var recordSettings = []model.Setting{
	model.Option(settingRecords, model.HoldsCode, model.TableValue(&model.Table{Columns: recordColumns}),
		`Instead of formulas: Prometheus recording rules, evaluated in order. Each has a metric's name, a query, and labels to add like env="prod".`),
	model.TextOption(settingReceiver, model.Plain, "With records: the metrics-receiver that stores their series."),
	model.TextOption(series.SettingGroup, model.Plain, "With records: the rule group under which the Prometheus API lists them."),
	model.Option(series.SettingOffset, model.Plain, model.Duration(0), "With records: how far in the past they are evaluated, up to 1h."),
}

// Receivers stores series that have labels and their own times.
type Receivers interface {
	// Open returns the receiver at a path, if the principal may push to it.
	Open(who access.Principal, path model.Path) (tree.Context, error)
	Record(ctx context.Context, receiver *tree.Context, at time.Time, series []map[string]string, values []float64, qualities []model.Quality) error
	// Known returns the labels of the series of a metric that a receiver has or has had.
	Known(ctx context.Context, receiver *tree.Context, metric string) ([]map[string]string, error)
}

// records holds the parsed recording rules of a model. It is immutable.
type records struct {
	rules    []series.Recording
	receiver model.Path
	group    string
	offset   time.Duration
}

// recordsOf returns nil for a model without recording rules.
func (m *Models) recordsOf(get func(string) model.Value) (*records, error) {
	rows, err := series.Rows(settingRecords, get(settingRecords), recordColumns, promrules.MaxRecords)
	if rows == nil {
		return nil, err
	}
	all := &records{group: get(series.SettingGroup).Text(), offset: get(series.SettingOffset).Duration()}
	switch all.receiver, err = model.ParsePath(get(settingReceiver).Text()); {
	case err != nil:
		return nil, invalid.Setting(settingReceiver, "create a metrics-receiver like /metrics/recorded, and name it here", "recording rules need a receiver")
	case get(settingFormulas).Text() != "":
		return nil, invalid.Setting(settingRecords, "use two models", "a model has either formulas or records")
	case all.offset < 0 || all.offset > time.Hour:
		return nil, invalid.Setting(series.SettingOffset, "use 0 to 1h", "the offset is out of range")
	case get(settingInterval).Duration() < time.Second:
		return nil, invalid.Setting(settingInterval, "use 1s to 24h", "the interval of recording rules is out of range")
	}

	for i, row := range rows {
		r := series.Recording{Name: row[0], Query: row[1]}
		if !promrules.MetricName.MatchString(r.Name) {
			return nil, invalid.Setting(settingRecords, "use letters, digits, underscores and colons", "row %d: %.64q is not the name of a metric", i+1, r.Name)
		}
		if r.Selectors, err = m.Query.Selectors(r.Query); err == nil {
			r.Routes, err = m.Query.Routes(r.Query)
		}
		if err != nil {
			return nil, invalid.Setting(settingRecords, "write PromQL like sum by (job) (up)", "row %d: %s", i+1, err.Error())
		}
		added, err := parser.NewParser(parser.Options{}).ParseMetric("{" + row[2] + "}")
		if err != nil || added.Has(labelName) {
			return nil, invalid.Setting(settingRecords, `write them like env="prod", tier="db"`, "row %d: its labels cannot be read", i+1)
		}
		r.Labels = added.Map()
		all.rules = append(all.rules, r)
	}
	return all, nil
}

// publishRecorders updates m.recorders after a reconciliation.
func (m *Models) publishRecorders(runners map[model.ContextID]*runner) {
	var all []*recorder
	for _, r := range runners {
		if r.recorder != nil {
			all = append(all, r.recorder)
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.recorders, m.recordersStale = all, m.changed
}

// eachRuleFor calls visit for each rule whose series a query may select. It skips a model that cannot
// store its series, so that such a model cannot affect the alerts of others. settled is false while
// the recorders are out of date.
func (m *Models) eachRuleFor(s query.Selectors, visit func(*recorder, *series.Recording)) (settled bool) {
	m.mu.Lock()
	all, settled := m.recorders, !m.recordersStale
	m.mu.Unlock()
	known := map[string]string{}
	for _, r := range all {
		for i := range r.records.rules {
			known[labelName] = r.records.rules[i].Name
			if !s.MaySelect(known) {
				continue
			}
			if _, err := r.open(); err == nil {
				visit(r, &r.records.rules[i])
			}
		}
	}
	return settled
}

// Await returns when the recording rules that a query reads are evaluated for a time. It gives up
// after the time that one evaluation may take.
func (m *Models) Await(ctx context.Context, s query.Selectors, at time.Time) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for ; ctx.Err() == nil; backoff.Sleep(ctx, minPause/2) {
		late := false
		if settled := m.eachRuleFor(s, func(r *recorder, _ *series.Recording) { late = late || r.isDue(at) }); settled && !late {
			return
		}
	}
}

// Behind returns the recording rules that a query reads, directly or through others.
func (m *Models) Behind(s query.Selectors) (found []series.Recording) {
	for _, rule := range m.behind(s) {
		found = append(found, *rule)
	}
	return found
}

func (m *Models) behind(s query.Selectors) (found []*series.Recording) {
	seen := map[*series.Recording]bool{}
	for next := 0; ; next++ {
		m.eachRuleFor(s, func(_ *recorder, rule *series.Recording) {
			if !seen[rule] {
				seen[rule] = true
				found = append(found, rule)
			}
		})
		if next == len(found) {
			return found
		}
		s = found[next].Selectors
	}
}

// Rules returns the enabled recording rules that a principal may see.
func (m *Models) Rules(who access.Principal) (all []series.Status) {
	m.mu.Lock()
	recorders := m.recorders
	m.mu.Unlock()
	for _, r := range recorders {
		if !series.Readable(m.Decider(), who, r.path, kind, settingRecords) {
			continue
		}
		r.mu.Lock()
		latest := slices.Clone(r.latest)
		r.mu.Unlock()
		for i, rule := range r.records.rules {
			all = append(all, series.Status{
				Path: r.path, Group: r.records.group, Name: rule.Name, Query: rule.Query, Recording: true, Every: r.interval, Labels: rule.Labels, Evaluation: latest[i],
			})
		}
	}
	return all
}
