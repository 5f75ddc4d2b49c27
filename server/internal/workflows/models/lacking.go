package models

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/timeseries/query"
	"banyan/server/internal/timeseries/query/lineage"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/labels"
)

// qualityOf returns the quality with which a series is recorded, given the inputs that it lacks.
func qualityOf(lacks []lineage.Lack) model.Quality {
	switch {
	case len(lacks) == 0:
		return model.QualityGood
	// In a large fleet some device is always down, and the alerts on a total must still be raised.
	case lacks[0].Kind == lineage.Failed:
		return model.QualityIncomplete
	}
	return model.QualityHeldBack
}

// Lacking returns the inputs that the recording rules behind a query lacked at their last evaluation,
// as far as a principal may see their series.
func (m *Models) Lacking(who access.Principal, s query.Selectors) []lineage.Recorded {
	return m.lacking(who, s, nil)
}

// lacking is Lacking for the rule reader. It omits the rules that read reader's series, or a missing
// input would be passed around a cycle forever.
func (m *Models) lacking(who access.Principal, s query.Selectors, reader *series.Recording) (found []lineage.Recorded) {
	seen := map[model.Path]bool{}
	visible := func(path model.Path) bool {
		if _, known := seen[path]; !known {
			c, exists := m.Tree.Lookup(path)
			seen[path] = exists && series.Readable(m.Decider(), who, path, c.Schema.Kind)
		}
		return seen[path]
	}

	m.eachRuleFor(s, func(r *recorder, rule *series.Recording) {
		r.mu.Lock()
		lacks := r.lacks[rule]
		r.mu.Unlock()
		if lacks.Empty() || !visible(r.records.receiver) {
			return
		}
		if reader == nil || !m.reads(rule, reader) {
			found = append(found, lineage.Recorded{Name: rule.Name, Lacks: lacks, Visible: visible})
		}
	})
	return found
}

// reads reports whether one rule reads the series of another, directly or through others.
func (m *Models) reads(rule, other *series.Recording) bool {
	return slices.Contains(m.behind(rule.Selectors), other)
}

// earlierSeries returns the series that a rule recorded before this recorder started, by the text of
// their labels. It omits those that may belong to another rule.
func (r *recorder) earlierSeries(ctx context.Context, receiver *tree.Context, rule *series.Recording) (map[string]map[string]string, error) {
	var otherRules []lineage.Pattern
	named := query.Selectors{{labels.MustNewMatcher(labels.MatchEqual, labelName, rule.Name)}}
	r.m.eachRuleFor(named, func(owner *recorder, other *series.Recording) {
		if other != rule && owner.records.receiver == r.records.receiver {
			otherRules = append(otherRules, lineage.AtLeast(other.Labels))
		}
	})

	known, err := r.m.Receivers.Known(ctx, receiver, rule.Name)
	found := map[string]map[string]string{}
	own := lineage.AtLeast(rule.Labels)
	for _, set := range known {
		if own.Matches(set) && !slices.ContainsFunc(otherRules, func(p lineage.Pattern) bool { return p.Matches(set) }) {
			found[labels.FromMap(set).String()] = set
		}
	}
	return found, err
}
