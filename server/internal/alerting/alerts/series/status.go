package series

import (
	"cmp"
	"maps"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

// Status is the state of a definition on a query, or of a recording rule.
type Status struct {
	Path               model.Path
	Group, Name, Query string
	Recording          bool
	Every, For, Keep   time.Duration
	Labels             map[string]string
	Annotations        map[string]string
	Evaluation
	Alerts []Alert
}

// Evaluation is the latest run of a rule.
type Evaluation struct {
	Time    time.Time // zero before the first
	Took    time.Duration
	Problem string
}

// Alert is an alert that is active, or whose delay runs.
type Alert struct {
	Texts
	Firing  bool
	Unknown string // why its input cannot be trusted
	Since   time.Time
	Value   string
}

// Status describes the definition at a path, without its state.
func (r *Rule) Status(path model.Path, p *lifecycle.Policy) Status {
	s := Status{Path: path, Group: r.Group, Name: path.Base(), Query: r.Query, Every: r.Every, For: p.Delay, Keep: p.ClearDelay}
	if a := r.Alerting; a != nil {
		s.Name = a.Name
		s.Labels = a.Labels
		s.Annotations = a.Annotations
	}
	return s
}

// AlertOf describes an alert of the named rule. After a restart, began is zero and latest is nil.
func AlertOf(name string, m *lifecycle.Machine, began model.Time, labels map[string]string, latest *Sample) Alert {
	a := Alert{Firing: m.Active(), Since: cmp.Or(began, m.Timer.Since).Std(), Texts: Texts{Labels: labels}}
	if r := m.Record; a.Firing {
		a.Since = cmp.Or(began, r.Since).Std()
		a.Value = cmp.Or(r.Current, r.Value)
		a.Unknown = r.Unknown
		a.Labels = r.Labels
		a.Annotations = r.Annotations
		if r.Series == nil {
			a.Annotations = map[string]string{"summary": r.Message}
		}
	}
	if latest != nil {
		a.Value = latest.Text()
		a.Texts = *cmp.Or(latest.Texts, &a.Texts)
	}
	all := map[string]string{SettingAlertName: name}
	maps.Copy(all, a.Labels)
	delete(all, labelName)
	a.Labels = all
	return a
}

// Readable reports whether somebody may see a rule: its context, and the settings that Status shows.
func Readable(d *access.Decider, who access.Principal, path model.Path, kind string, settings ...string) bool {
	entity := access.Entity{Path: path, Kind: kind}
	for i := 0; d.Decide(access.Question{Principal: who, Entity: entity, Need: model.RightView}).Allowed; i++ {
		if i == len(settings) {
			return true
		}
		entity.Sort = model.EntrySetting
		entity.Name = settings[i]
	}
	return false
}
