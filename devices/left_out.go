package devices

import (
	"encoding/json"
	"iter"
	"maps"
	"slices"
	"strings"

	"banyan/internal/clip"
	"banyan/model"
)

// LeftOutMetrics is the variable in which a scrape target or a receiver has its LeftOut.
var LeftOutMetrics = model.Variable{
	Name: "left_out_metrics", Type: model.TypeString,
	Description: "The metrics of which a limit keeps series out, and labels that all those have. Queries warn of them.",
}

// LeftOut describes series that a limit keeps out, like `a_total,b_* {"job":"web"}`. It is empty if
// there are none.
type LeftOut string

// maxLeftOutNames bounds the bytes of the names. Beyond it they are shortened to prefixes.
const maxLeftOutNames = 16 << 10

// NewLeftOut takes the names of the metrics, and labels that all the series have.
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

// joinNames cuts a name at a length, and before a character that the list could not have.
func joinNames(metrics []string, length int) string {
	names := make([]string, len(metrics))
	for i, name := range metrics {
		names[i] = name
		if end := min(length, strings.IndexAny(name+",", ", *")); end < len(name) {
			names[i] = clip.Prefix(name, end) + "*"
		}
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ",")
}

// Metrics returns the names. One that ends in * stands for any with that prefix.
func (l LeftOut) Metrics() iter.Seq[string] {
	names, _, _ := strings.Cut(string(l), " ")
	return strings.FieldsFuncSeq(names, func(r rune) bool { return r == ',' })
}

// postponedLabel has a name that no series can have, so that earlier releases ignore it.
const postponedLabel, postponed = "", "postponed"

// Postpone adds that no limit keeps the series out: the node has yet to create them.
func (l LeftOut) Postpone() LeftOut {
	labels := map[string]string{postponedLabel: postponed}
	maps.Copy(labels, l.Labels())
	return NewLeftOut(slices.Collect(l.Metrics()), labels)
}

// Postponed reports whether the description is one that Postpone has returned.
func (l LeftOut) Postponed() bool { return l.Labels()[postponedLabel] == postponed }

// Labels returns labels that all the series have.
func (l LeftOut) Labels() (labels map[string]string) {
	_, encoded, _ := strings.Cut(string(l), " ")
	_ = json.Unmarshal([]byte(encoded), &labels) // a provider may send anything
	return labels
}
