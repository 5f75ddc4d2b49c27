package wire

import (
	"slices"
	"strings"
	"unicode/utf8"

	"banyan/server/internal/timeseries/buckets"
)

const exportedPrefix = "exported_"

// ExactKeyOf is like KeyOf, but names keep their characters beyond ASCII.
func ExactKeyOf(name string, labels []Label) (Key, error) {
	return keyOf(name, labels, buckets.StoredMetric, buckets.StoredLabel)
}

// Folded is the key that an older release gives a series. Its names have only ASCII characters.
type Folded struct {
	Key   Key
	Lossy bool // it lacks a label
}

// KeysOf returns the exact key, which loses no name and no label, and the folded key if it differs.
func KeysOf(name string, labels []Label) (Key, *Folded, error) {
	count, ascii := 0, isASCII(name)
	for _, l := range labels {
		if l.Name != "" && l.Value != "" {
			count++
			ascii = ascii && isASCII(l.Name)
		}
	}
	folded, err := KeyOf(name, slices.Clone(labels))
	if err != nil || ascii && folded.labelCount() == count {
		return folded, nil, err
	}

	exact, err := ExactKeyOf(name, distinctNames(labels))
	if exact == folded {
		return exact, nil, nil
	}
	return exact, &Folded{Key: folded, Lossy: folded.labelCount() < exact.labelCount()}, err
}

func (k Key) labelCount() int { return strings.Count(string(k), separator) / 2 }

// HasASCIIName reports whether an earlier release could have stored the metric's name.
func (k Key) HasASCIIName() bool { return isASCII(k.Name()) }

// VariableName returns the name of a metric's variable.
func VariableName(metric string) string { return asciiName(metric) }

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf })
}

// distinctNames renames each label whose name differs from an earlier label's as sent, but is the
// same as stored. If the names are the same as sent, the earlier label wins, as a data point's
// attribute does over its resource's.
func distinctNames(labels []Label) []Label {
	var distinct, displaced []Label
	seen := map[string]bool{}
	for _, l := range labels {
		if l.Value == "" || seen[l.Name] {
			continue
		}
		seen[l.Name] = true
		l.Name = buckets.StoredLabel(l.Name)
		if first := valueOf(distinct, l.Name); first == "" {
			distinct = append(distinct, l)
		} else if first != l.Value {
			displaced = append(displaced, l)
		}
	}

	for _, l := range displaced {
		distinct = append(distinct, Label{exportedName(l.Name, distinct), l.Value})
	}
	return distinct
}

// exportedName prefixes a name until it is free, as Prometheus does in a scrape.
func exportedName(name string, taken []Label) string {
	name = exportedPrefix + name
	for valueOf(taken, name) != "" {
		name = exportedPrefix + name
	}
	return name
}

// renameTargetClashes renames the attributes job and instance if others has a different value for
// them.
func renameTargetClashes(attributes, others []Label) []Label {
	for _, name := range [...]string{"job", "instance"} {
		i := slices.IndexFunc(attributes, func(l Label) bool { return l.Name == name })
		if i < 0 {
			continue
		}
		if value := valueOf(others, name); value != "" && value != attributes[i].Value {
			attributes = slices.Clone(attributes)
			attributes[i].Name = exportedName(name, slices.Concat(attributes, others))
		}
	}
	return attributes
}
