package labelcheck

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"banyan/internal/text/yamlfile"
	"banyan/server/internal/core/tags"
)

const (
	maxWarnings = 3    // in one verdict
	maxKnown    = 5000 // names, and values of one name
)

// Review collects what is known about the labels that one route names.
type Review struct {
	terms   []tags.Term
	groupBy []string

	possible bool            // some source can satisfy the terms
	names    map[string]bool // of all labels that are known
	labels   map[string]*label
}

// label is what is known about a name that the route uses.
type label struct {
	values map[string]bool
	free   bool // a source is known to give it values that cannot be listed
	hinted bool
}

// NewReview starts the review of a route's selector, and of the labels that it groups by.
func NewReview(selector tags.Selector, groupBy []string) *Review {
	r := &Review{terms: selector.Terms(), groupBy: groupBy, names: map[string]bool{}, labels: map[string]*label{}}
	for _, t := range r.terms {
		r.labels[t.Key] = &label{values: map[string]bool{}}
	}
	for _, name := range groupBy {
		r.labels[name] = &label{values: map[string]bool{}}
	}

	r.possible = new(Source).allows(r.terms)
	return r
}

// AddUnknown records that there are alerts whose labels are unknown.
func (r *Review) AddUnknown() { r.possible = true }

// Add records the labels of a source.
func (r *Review) Add(s *Source) {
	r.possible = r.possible || s.allows(r.terms)
	for name, values := range s.Values {
		r.note(name, values...)
	}
	for name, l := range r.labels {
		// The names of checks are few, so one that is unknown is worth a warning even if there may be more.
		l.free = l.free || s.Free[name] && name != LabelCheck
		l.hinted = l.hinted || !s.Fixes(name) && slices.Contains(s.Hinted, name)
	}
}

// Learns reports whether the labels of an alert would add to what is known.
func (r *Review) Learns(labels map[string]string) bool {
	for name, value := range labels {
		if l := r.labels[name]; !r.names[name] || l != nil && !l.values[value] {
			return true
		}
	}
	return false
}

// AddLabel records a label that an alert has had.
func (r *Review) AddLabel(name, value string) { r.note(name, value) }

func (r *Review) note(name string, values ...string) {
	l := r.labels[name]
	if l != nil || len(r.names) < maxKnown {
		r.names[name] = true
	}
	for _, value := range values {
		if l != nil && (len(l.values) < maxKnown || r.Names(name, value)) {
			l.values[value] = true
		}
	}
}

// Names reports whether the route has a term for this label and value.
func (r *Review) Names(name, value string) bool {
	return slices.ContainsFunc(r.terms, func(t tags.Term) bool { return t.Key == name && t.Value == value })
}

// Uses reports whether the route selects or groups by a label.
func (r *Review) Uses(name string) bool { return r.labels[name] != nil }

// Verdict returns a problem if no alert can match the selector, and otherwise a warning if the route
// names something unknown. At most one of them is not empty.
func (r *Review) Verdict() (problem, warning string) {
	var warnings []string
	for _, t := range r.terms {
		if doubt := r.checkTerm(t); doubt != "" {
			warnings = append(warnings, doubt)
		}
	}
	for _, name := range r.groupBy {
		if doubt := r.checkName(name); doubt != "" {
			warnings = append(warnings, "in group_by, "+doubt)
		}
	}

	warnings = slices.Compact(warnings)
	if more := len(warnings) - maxWarnings; more > 0 {
		warnings = append(warnings[:maxWarnings], fmt.Sprintf("and %d more", more))
	}
	switch text := strings.Join(warnings, "; "); {
	case r.possible:
		return "", text
	case text == "":
		return "it can match no alert: no check or rule gives one alert all of its labels", ""
	default:
		return "it can match no alert: " + text, ""
	}
}

// checkName returns a warning if no alert is known to have a label, or "".
func (r *Review) checkName(name string) string {
	if l := r.labels[name]; r.names[name] || l != nil && l.hinted {
		return ""
	}
	hint, _ := suggest(name, append(slices.Collect(maps.Keys(r.names)), seriesLabels...))
	return fmt.Sprintf("no alert is known to have the label %.64q%s", name, hint)
}

// checkTerm returns a warning if no alert is known to have a term's label or value, or "".
func (r *Review) checkTerm(t tags.Term) string {
	l := r.labels[t.Key]
	if doubt := r.checkName(t.Key); doubt != "" || t.Value == "" || l.values[t.Value] {
		return doubt
	}

	// Where values cannot be listed, only one that is close to a known value is suspect. Digits do
	// not count: web2 is not a misspelling of web1.
	known := slices.Collect(maps.Keys(l.values))
	anyValue := l.free || l.hinted
	if anyValue {
		stem := withoutDigits(t.Value)
		known = slices.DeleteFunc(known, func(value string) bool { return withoutDigits(value) == stem })
	}
	hint, near := suggest(t.Value, known)
	if anyValue && !near {
		return ""
	}
	return fmt.Sprintf("no alert is known to have %s=%.64q%s", t.Key, t.Value, hint)
}

// suggest returns a hint to append, if one of the known words is near.
func suggest(unknown string, known []string) (hint string, near bool) {
	known = slices.DeleteFunc(known, func(word string) bool { return word == unknown })
	slices.Sort(known)
	best, near := yamlfile.Nearest(unknown, known, min(max(len(unknown)/3, 1), 3)) // ui is no misspelt db
	if !near {
		return "", false
	}
	return " (did you mean " + best + "?)", true
}

func withoutDigits(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= '0' && r <= '9' {
			return -1
		}
		return r
	}, text)
}
