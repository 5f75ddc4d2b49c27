// Package lineage works out which series of a PromQL result an input series can affect. It follows
// the input's labels through the expression, and needs no samples, so it also works for an input
// that cannot be read. It may name a series that is not affected, but never misses one that is.
package lineage

import (
	"maps"
	"slices"
	"strings"
)

const (
	labelName = "__name__"
	// unknown stands for any value of a label. It is not valid UTF-8, so no series has it.
	unknown = "\xff"
)

// Pattern describes series by what is known of their labels. It says nothing of the metric's name,
// which operators drop. The zero value matches every series. It is immutable.
type Pattern struct {
	labels   map[string]string // an empty value means that the series lacks the label
	complete bool              // the series has no other labels
}

// Exactly returns the pattern of the series that have these labels and no others.
func Exactly(labels map[string]string) Pattern { return Pattern{labels, true}.with("", labelName) }

// AtLeast returns the pattern of the series that have these labels, and perhaps others.
func AtLeast(labels map[string]string) Pattern { return Exactly(labels).open() }

// Matches reports whether a series with these labels fits the pattern.
func (p Pattern) Matches(labels map[string]string) bool {
	for name, value := range p.labels {
		if value != unknown && labels[name] != value {
			return false
		}
	}
	for name, value := range labels {
		if want, known := p.value(name); known && want != value {
			return false
		}
	}
	return true
}

// Agrees is Matches for the labels that both have. It is for a pattern that was not made from the
// labels which the query gave its input.
func (p Pattern) Agrees(labels map[string]string) bool {
	for name, value := range labels {
		if want, listed := p.labels[name]; listed && want != unknown && want != value {
			return false
		}
	}
	return true
}

// Recorded returns the pattern under which a query finds the series, after a recording rule has set
// these labels. The query may add Banyan's own.
func (p Pattern) Recorded(labels map[string]string) Pattern { return p.labelled(labels).open() }

func (p Pattern) labelled(labels map[string]string) Pattern {
	for name, value := range labels {
		p = p.with(value, name)
	}
	return p
}

// value returns the value of a label, if the pattern determines it.
func (p Pattern) value(name string) (value string, known bool) {
	value, listed := p.labels[name]
	determined := listed || p.complete
	return value, name != labelName && value != unknown && determined
}

// open returns the pattern with other labels allowed.
func (p Pattern) open() Pattern { return Pattern{p.labels, false} }

// with gives labels a value, which may be unknown. The empty value removes them.
func (p Pattern) with(value string, names ...string) Pattern {
	labels := make(map[string]string, len(p.labels)+len(names))
	maps.Copy(labels, p.labels)
	for _, name := range names {
		labels[name] = value
		if name == labelName || value == "" && p.complete {
			delete(labels, name)
		}
	}
	return Pattern{labels, p.complete}
}

// keep removes all labels but the named ones.
func (p Pattern) keep(names []string) Pattern {
	labels := make(map[string]string, len(names))
	for _, name := range names {
		value, known := p.value(name)
		if !known {
			value = unknown
		}
		if value != "" && name != labelName {
			labels[name] = value
		}
	}
	return Pattern{labels, true}
}

// group returns the labels of the group that a series belongs to, as with by and without.
func (p Pattern) group(names []string, without bool) Pattern {
	if without {
		return p.with("", names...)
	}
	return p.keep(names)
}

// peers returns the pattern of all series in the same group.
func (p Pattern) peers(names []string, without bool) Pattern {
	if without {
		return p.with(unknown, names...)
	}

	peers := Pattern{labels: map[string]string{}}
	for _, name := range names {
		if value, known := p.value(name); known {
			peers.labels[name] = value
		}
	}
	return peers
}

// names returns the labels whose values are known, in order.
func (p Pattern) names() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(p.labels)), func(name string) bool { return p.labels[name] == unknown })
}

func (p Pattern) equal(other Pattern) bool {
	return p.complete == other.complete && maps.Equal(p.labels, other.labels)
}

// keyOf joins the values of some labels.
func keyOf(labels map[string]string, names []string) string {
	var key strings.Builder
	for _, name := range names {
		key.WriteString(labels[name])
		key.WriteString(unknown)
	}
	return key.String()
}
