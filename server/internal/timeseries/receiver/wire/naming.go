package wire

import (
	"crypto/sha256"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"banyan/internal/text/clip"
	"banyan/server/internal/timeseries/buckets"

	common "go.opentelemetry.io/proto/otlp/common/v1"
)

// LabelSentAs distinguishes two series whose names differ only in characters that become underscores.
const LabelSentAs = "banyan_sent_as"

// maxValueBytes is the length to which the value of a label is shortened, where one has to be.
const maxValueBytes = 256

var spellingSeed = maphash.MakeSeed()

// Naming holds the details of a data point's names that its keys omit. A series of remote write has
// one only if its names had to be changed. The methods accept nil.
type Naming struct {
	// Spelling is a hash of the names as sent. It distinguishes series that have the same key.
	Spelling uint64
	// Start is when a cumulative series or a gauge began, in Unix milliseconds; otherwise 0.
	Start int64
	// Gauge is set for a gauge, and for a cumulative sum that can fall.
	Gauge bool

	name       string // of an OTLP metric
	sentAs     string
	metric     *Metric
	origin     *origin
	attributes []*common.KeyValue
}

// Metric returns the metadata of a series with a standard name, and otherwise nil.
func (n *Naming) Metric() *Metric {
	if n == nil {
		return nil
	}
	return n.metric
}

// Sender returns the OTLP resource, or nil.
func (n *Naming) Sender() *Sender {
	if n == nil || n.origin == nil {
		return nil
	}
	return n.origin.resource.sender
}

// Apart returns the alternative key for a series whose usual key belongs to another series.
func (n *Naming) Apart(key Key) (Key, error) {
	return n.apart(key, n.Metric() != nil)
}

func (n *Naming) apart(key Key, standard bool) (Key, error) {
	name, all := key.Split()
	labels := []Label{{LabelSentAs, name}}
	if n != nil {
		labels[0].Value = shortened(n.sentAs)
	}
	if n.Sender() != nil {
		labels = append(labels, n.origin.distinguishingLabels(standard)...)
	}
	for name, value := range all {
		labels = append(labels, Label{name, value})
	}
	return ExactKeyOf(name, labels)
}

// Twins returns the keys that an OTLP series can have if standard names are switched the other way.
// The first is the usual one, and the last is the most specific.
func (n *Naming) Twins(key Key) []Key {
	if n.Sender() == nil {
		return nil
	}

	name, all := key.Split()
	if sent := buckets.StoredMetric(n.name); strings.HasPrefix(name, asciiMetricName(sent)) { // the key may be folded
		name = sent + name[len(asciiMetricName(sent)):]
	}
	other := n.metric == nil
	steps := []Label{{"le", all["le"]}, {"quantile", all["quantile"]}, {buckets.Label, all[buckets.Label]}, {buckets.LabelBound, all[buckets.LabelBound]}}
	twin, folded, err := KeysOf(name, n.origin.withSharedLabels(name, append(steps, pointLabels(n.attributes, other)...), other))
	if err != nil {
		return nil
	}
	apart, _ := n.apart(twin, other) // no series has the empty key
	if folded != nil && !other {
		foldedApart, _ := n.apart(folded.Key, other)
		return []Key{folded.Key, foldedApart, twin, apart}
	}
	return []Key{twin, apart}
}

// namingOf returns the Naming of a series of remote write, or nil if its key changes no name.
func namingOf(name string, labels []Label) *Naming {
	sentAs := spell(name, labels[:min(len(labels), maxLabels)])
	if sentAs == name && asciiMetricName(name) == name {
		return nil
	}
	return &Naming{Spelling: maphash.String(spellingSeed, sentAs), sentAs: shortened(sentAs)}
}

// spell returns a metric's name as sent, followed by the label names that a key changes and the
// label values that a key may lose.
func spell(name string, labels []Label, more ...string) string {
	var stored []string
	for i, l := range labels {
		if asciiName(l.Name) == l.Name {
			continue
		}
		for _, other := range labels[len(stored):] {
			stored = append(stored, asciiName(other.Name))
		}
		more = append(more, l.Name)
		for j, other := range labels {
			if j != i && stored[j] == stored[i] {
				more = append(more, l.Name+"="+shortened(l.Value), other.Name+"="+shortened(other.Value))
				break
			}
		}
	}

	if len(more) == 0 {
		return name
	}
	slices.Sort(more)
	return name + "{" + strings.Join(slices.Compact(more), ",") + "}"
}

// shortened ends a long value with a hash of all of it, so that different ones stay different.
func shortened(value string) string {
	if len(value) <= maxValueBytes {
		return value
	}
	sum := sha256.Sum256([]byte(value))
	end := fmt.Sprintf("...%x", sum[:8])
	return clip.Prefix(value, maxValueBytes-len(end)) + end
}
