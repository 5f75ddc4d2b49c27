// Package labelcheck compares the labels that a route names with those that alerts can have, to find
// misspelt ones. It reads no tree and decides no rights: package notify hands it the sources.
package labelcheck

import (
	"regexp"
	"slices"

	"banyan/internal/prometheus/promrules"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/core/tags"
)

// LabelCheck is the label that names the check of an alert.
const LabelCheck = "check"

// Source describes the labels of the alerts of one origin, such as a definition. The zero value is
// that of alerts without labels. It is immutable.
type Source struct {
	Values map[string][]string // the known names, with their known values
	Free   map[string]bool     // those of them that can have other values too
	Hinted []string            // names that it probably has, with any value
	Open   bool                // it can have any label that is not in Values
}

// seriesLabels are the usual labels of series.
var seriesLabels = []string{"path", "kind", "node", "node_id", "job", "instance"}

var word = regexp.MustCompile(`[A-Za-z_]\w*`)

// OfDefinition returns the Source for a definition. It is not for the built-in ones that hold the
// alerts of checks or of other systems. Alerts on a query have the labels of its series, which can
// be any.
func OfDefinition(get func(string) model.Value) Source {
	query := get(series.SettingQuery).Text()
	if query == "" {
		return Source{}
	}

	s := Source{Values: map[string][]string{}, Free: map[string]bool{}, Open: true}
	s.Hinted = append(word.FindAllString(query, -1), seriesLabels...)
	if labels := get(series.SettingLabels); labels.Type() == model.TypeTable {
		for _, row := range labels.Table().Rows {
			if len(row) == 2 { // another node may send any table
				s.declare(row[0].Text(), row[1].Text())
			}
		}
	}
	if name := get(series.SettingAlertName).Text(); name != "" {
		s.Values[series.SettingAlertName] = []string{name}
		delete(s.Free, series.SettingAlertName)
	}
	return s
}

func (s *Source) declare(name, text string) {
	if t, err := promrules.ParseTemplate(text); err == nil && t.IsLiteral() {
		s.Values[name] = []string{text}
		return
	}
	s.Values[name] = nil
	s.Free[name] = true
}

// OfChecks returns the source of checks with these names. Unless complete, there may be others.
func OfChecks(names []string, complete bool) Source {
	return Source{Values: map[string][]string{LabelCheck: names}, Free: map[string]bool{LabelCheck: !complete}}
}

// Fixes reports whether the source lists every value that a label can have.
func (s *Source) Fixes(name string) bool {
	_, known := s.Values[name]
	return known && !s.Free[name]
}

// allows reports whether an alert of the source can satisfy the terms that require a label.
func (s *Source) allows(terms []tags.Term) bool {
	met := map[string]bool{}
	for _, t := range terms {
		if !t.Negated {
			met[t.Key] = met[t.Key] || t.Value == "" || s.mayHave(t.Key, t.Value)
		} else if _, known := s.Values[t.Key]; t.Value == "" && !known && !s.Open {
			return false
		}
	}

	for _, ok := range met {
		if !ok {
			return false
		}
	}
	return true
}

func (s *Source) mayHave(name, value string) bool {
	values, known := s.Values[name]
	if !known {
		return s.Open
	}
	return s.Free[name] || slices.Contains(values, value)
}
