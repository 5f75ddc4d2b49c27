package devices

import (
	"encoding/json"
	"iter"
	"maps"
	"slices"
	"strings"

	"banyan/internal/text/clip"
	"banyan/model"
)

// LeftOutMetrics is the variable in which a scrape target or a receiver publishes its LeftOut.
var LeftOutMetrics = model.Variable{
	Name: "left_out_metrics", Type: model.TypeString,
	Description: "The metrics of which a limit keeps series out, and labels that all those have. Queries warn of them.",
}

// LeftOut describes the series that were dropped because of a limit, as metric names and common
// labels: `a_total,b_* {"job":"web"}`. It is empty if there are none.
type LeftOut string

// maxLeftOutNames bounds the bytes of the names. Beyond it they are shortened to prefixes.
const maxLeftOutNames = 16 << 10

// NewLeftOut builds a LeftOut from the metric names and the labels that all the series share.
func NewLeftOut(metrics []string, labels map[string]string) LeftOut {
	text := joinNames(metrics, maxLeftOutNames)
	for length := 64; len(text) > maxLeftOutNames; length = length * 3 / 4 {
		text = joinNames(metrics, length)
	}

	if len(metrics) > 0 && len(labels) > 0 {
		encoded, _ := json.Marshal(labels) // texts always encode
		text += " " + string(encoded)
	}
	return LeftOut(text)
}

// joinNames returns the sorted, comma-separated names. A name is cut to a prefix with a trailing *
// if it exceeds length, or contains a comma, a space or a *.
func joinNames(metrics []string, length int) string {
	names := make([]string, len(metrics))
	for i, name := range metrics {
		names[i] = name
		// The appended comma makes the index len(name) for a name without any of these characters.
		if end := min(length, strings.IndexAny(name+",", ", *")); end < len(name) {
			names[i] = clip.Prefix(name, end) + "*"
		}
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ",")
}

// Within widens a description until it has at most limit bytes: it drops the labels, and shortens the names.
func (l LeftOut) Within(limit int) LeftOut {
	metrics := slices.Collect(l.Metrics())
	for length := 64; len(l) > max(limit, 1); length = length * 3 / 4 {
		l = LeftOut(joinNames(metrics, length))
	}
	return l
}

// Metrics returns the names. One that ends in * stands for any with that prefix.
func (l LeftOut) Metrics() iter.Seq[string] {
	names, _, _ := strings.Cut(string(l), " ")
	return strings.FieldsFuncSeq(names, func(r rune) bool { return r == ',' })
}

// postponedLabel is a label name that no series can have, so that earlier releases ignore it.
const postponedLabel, postponed = "", "postponed"

// Postpone marks the series as not yet created by the node, rather than dropped by a limit.
func (l LeftOut) Postpone() LeftOut {
	labels := map[string]string{postponedLabel: postponed}
	maps.Copy(labels, l.Labels())
	return NewLeftOut(slices.Collect(l.Metrics()), labels)
}

// Postponed reports whether the description was marked by Postpone.
func (l LeftOut) Postponed() bool { return l.Labels()[postponedLabel] == postponed }

// Labels returns labels that all the series have.
func (l LeftOut) Labels() (labels map[string]string) {
	_, encoded, _ := strings.Cut(string(l), " ")
	_ = json.Unmarshal([]byte(encoded), &labels) // a provider may send anything
	return labels
}
