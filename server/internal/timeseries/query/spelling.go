package query

import (
	"maps"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/timeseries/buckets"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"

	"github.com/prometheus/prometheus/model/labels"
)

// scopePrefix begins the labels of an OpenTelemetry instrumentation scope.
const scopePrefix = "otel_scope_"

// listedNames returns the names that a matcher gives in full.
func listedNames(m *labels.Matcher) []string {
	if m.Type == labels.MatchEqual {
		return []string{m.Value}
	} else if m.Type == labels.MatchRegexp {
		return m.SetMatches()
	}
	return nil
}

// aliasOf returns the name by which a selector finds a pushed metric, if that is not the name under which
// the metric is listed. An alias lacks the unit, or has dots. Patterns never match a name with dots.
func (s *selector) aliasOf(schema *model.Schema, listed string) string {
	if schema.Kind != archive.KindReceived || s.mode == asVariables {
		return ""
	}
	plain := buckets.QueryName(history.MetricName(schema))
	for _, stored := range []string{listed, plain} {
		if name := s.listed[stored]; name != "" && matchAll(s.name, name) {
			return name
		}
	}

	takesPlain := !s.hasExactNames && !s.listsNames && plain != listed
	if takesPlain && matchAll(s.name, plain) && !s.excludes(listed) {
		return plain
	}
	return ""
}

// noteOwnName records the metric names that came from an ASCII symbol, such as __value for Home Assistant's
// "%". Such a name selects only that metric, and not others whose variables merely have the same name,
// such as the one for "€". A query that mentions a built-in label still finds those variables. Other names
// with underscores keep selecting all metrics that share them, because older queries rely on that.
func (s *selector) noteOwnName(found []variable, sees func(*variable) bool) {
	if s.mentionsBuiltIn || !s.hasExactNames {
		return
	}
	for i := range found {
		v := &found[i]
		if !beginsWithSymbol(v.Name) || s.ownNames[v.Name] || v.metric == nil {
			continue
		}
		if v.metric.name == v.Name && sees(v) {
			s.ownNames[v.Name] = true
		}
	}
}

func beginsWithSymbol(name string) bool {
	return strings.HasPrefix(name, "__") && !strings.HasPrefix(name, "___")
}

// learnOwnNames applies noteOwnName to the series that the selector's labels rule out, so that a further
// matcher never adds a series.
func (e *Engine) learnOwnNames(who access.Principal, s *selector) {
	if s.mentionsBuiltIn || len(s.tags) == 0 || !slices.ContainsFunc(slices.Collect(maps.Keys(s.listed)), beginsWithSymbol) {
		return
	}
	byName := selectorOf(s.name)
	byName.mode = s.mode
	e.eachLive(who, &byName, func(*variable) bool { return false })
	maps.Copy(s.ownNames, byName.ownNames)
}

// excludes reports whether a negative matcher rules out a name. The series must then not match under its
// other name either.
func (s *selector) excludes(name string) bool {
	return slices.ContainsFunc(s.name, func(m *labels.Matcher) bool {
		negative := m.Type == labels.MatchNotEqual || m.Type == labels.MatchNotRegexp
		return negative && !m.Matches(name)
	})
}

// respell gives the labels of a pushed series the spelling with dots that the query uses for them.
func (s *selector) respell(kind string, own map[string]string) map[string]string {
	for i := 0; kind == archive.KindReceived && i < len(s.dotted); i++ {
		stored := buckets.StoredLabel(s.dotted[i])
		if value := own[stored]; value != "" {
			own[s.dotted[i]] = value
		}
		if !s.mentioned[stored] {
			delete(own, stored)
		}
	}
	return own
}

func isScopeLabel(name, _ string) bool { return strings.HasPrefix(name, scopePrefix) }

// hideScopes drops the scope labels that a receiver has added, if they would only keep the operands of
// a / b from matching. They stay if the query mentions one, or if nothing else distinguishes two series.
func (n *naming) hideScopes(selected [][]variable) {
	if !n.matchesAll {
		return
	}
	for name := range n.mentioned {
		if isScopeLabel(name, "") {
			return
		}
	}

	type identity struct {
		labels uint64
		source model.Path
	}
	stripped := map[*metric]map[string]string{}
	for _, list := range selected {
		if !slices.ContainsFunc(list, hasStandardName) {
			continue
		}
		seen := map[identity]bool{}
		for _, v := range list {
			if v.metric == nil {
				continue
			}
			bare := *v.metric
			if hasStandardName(v) {
				bare.own = maps.Clone(bare.own)
				maps.DeleteFunc(bare.own, isScopeLabel)
				stripped[v.metric] = bare.own
			}
			id := identity{bare.hash(), bare.source}
			if seen[id] {
				return
			}
			seen[id] = true
		}
	}

	if len(stripped) > 0 && !shareValue(selected, scopePrefix+"name") {
		for m, own := range stripped {
			m.own = own
		}
	}
}

func hasStandardName(v variable) bool {
	return v.metric != nil && history.StandardName(v.metric.schema) != ""
}
