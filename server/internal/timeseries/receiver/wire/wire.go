// Package wire decodes Prometheus remote write and OTLP metrics into labelled samples. It knows
// nothing of HTTP, the tree or history.
package wire

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"banyan/model"
)

// Limits of one request, and of one series in it.
const (
	MaxBytes   = 16 << 20 // after decompression
	maxSamples = 500_000
	// maxKeyBytes bounds all keys together: OTLP names a resource once for all of its series.
	maxKeyBytes = 64 << 20

	maxLabels     = 64
	maxLabelBytes = 4096
	maxNameBytes  = 200
)

// ErrTooLarge is the error of a request beyond the limits.
var ErrTooLarge = model.Errorf(model.KindExhausted, "the request is too large: send at most %d samples and %d MiB at a time", maxSamples, MaxBytes>>20)

// Label is a name and a value.
type Label struct{ Name, Value string }

// Sample has a time in Unix milliseconds.
type Sample struct {
	Time  int64
	Value float64
}

// Key is a metric's name and its labels in a canonical form.
type Key string

const separator = "\xff" // never part of UTF-8

// Split returns the name and the labels.
func (k Key) Split() (name string, labels map[string]string) {
	parts := strings.Split(string(k), separator)
	labels = map[string]string{}
	for i := 1; i+1 < len(parts); i += 2 {
		labels[parts[i]] = parts[i+1]
	}
	return parts[0], labels
}

// reserved are the labels that queries give every variable.
var reserved = []string{"kind", "node", "node_id", "path"}

// KeyOf validates a series and returns its key. Names are reduced to letters, digits and
// underscores, and the metric's name may also have colons. Empty labels are dropped. Of two labels
// with the same name, the first wins. KeyOf reorders labels.
func KeyOf(name string, labels []Label) (Key, error) {
	return keyOf(name, labels, asciiMetricName, asciiName)
}

func keyOf(name string, labels []Label, metricName, labelName func(string) string) (Key, error) {
	if name == "" || len(name) > maxNameBytes {
		return "", fmt.Errorf("a metric needs a name of at most %d bytes", maxNameBytes)
	}
	size := len(name)
	labels = slices.DeleteFunc(labels, func(l Label) bool { return l.Name == "" || l.Value == "" })
	for i := range labels {
		l := &labels[i]
		if l.Name = labelName(l.Name); l.Name == "__name__" {
			l.Name = "exported_" + l.Name
		}
		size += len(l.Name) + len(l.Value) + 2
		if size > maxLabelBytes || i == maxLabels {
			return "", fmt.Errorf("%q has more than %d labels or %d bytes of them", name, maxLabels, maxLabelBytes)
		}
		if !utf8.ValidString(l.Value) {
			return "", fmt.Errorf("the label %s of %q is not UTF-8", l.Name, name)
		}
	}
	return join(metricName(name), labels, size), nil
}

func asciiMetricName(name string) string {
	if !strings.Contains(name, ":") {
		return asciiName(name)
	}
	parts := strings.Split(name, ":")
	for i := range parts {
		parts[i] = asciiName(parts[i])
	}
	return strings.Join(parts, ":")
}

func join(name string, labels []Label, size int) Key {
	slices.SortStableFunc(labels, func(a, b Label) int { return cmp.Compare(a.Name, b.Name) })
	var key strings.Builder
	key.Grow(size)
	key.WriteString(name)
	for _, l := range slices.CompactFunc(labels, func(a, b Label) bool { return a.Name == b.Name }) {
		for _, text := range [...]string{separator, l.Name, separator, l.Value} {
			key.WriteString(text)
		}
	}
	return Key(key.String())
}

// asciiName replaces everything but ASCII letters and digits with underscores.
func asciiName(name string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, name)
}

// Series is the samples of one series in a request. A key can occur more than once.
type Series struct {
	Key     Key
	Unit    string
	Quality model.Quality // of all its samples; only recording rules give one that is not good
	Samples []Sample
	Naming  *Naming
	Folded  *Folded // nil if the folded key is the same as Key

	point *Point // set if the series is a part of a Point
}

// SharesPoint reports whether two series are parts of one data point.
func (s *Series) SharesPoint(other *Series) bool {
	if s.point != nil {
		return s.point == other.point
	}
	return s.Naming != nil && s.Naming == other.Naming
}

// Options are the settings of a receiver that affect decoding.
type Options struct {
	// Standard follows OpenTelemetry's specification for Prometheus.
	Standard bool
	// Restriction, unless empty, makes decoding reject the data that an older release rejected. Its
	// text tells the user how to enable that data.
	Restriction string
}

// Batch is a decoded request.
type Batch struct {
	Series   []Series
	Rejected int      // samples that cannot be stored
	Harmless int      // those of them whose loss raises no alert
	Reason   string   // of the first of them, or of the most serious
	Families []Metric // the metadata of remote write
	Named    bool     // some series has a Naming

	HasFolded bool
	HasDeltas bool
	Senders   map[uint64]int64 // the latest time of each OTLP sender, by a hash of its labels

	samples, keyBytes, sentBuckets int
	restriction                    string // as in Options
	hasPoints                      bool
	tolerated                      int // rejected samples that do not fail the request
}

// NewBatch returns an empty batch.
func NewBatch(options Options) *Batch { return &Batch{restriction: options.Restriction} }

// Reject counts samples that cannot be stored.
func (b *Batch) Reject(samples int, reason string) {
	if samples <= 0 {
		return
	}
	if b.Rejected == b.tolerated {
		b.Reason = reason
	}
	b.Rejected += samples
}

// tolerate is Reject for samples that do not fail the request. Any other reason takes precedence.
func (b *Batch) tolerate(samples int, reason string) {
	if samples > 0 {
		b.Reason = cmp.Or(b.Reason, reason)
		b.Rejected += samples
		b.tolerated += samples
	}
}

// IsRestricted reports whether the batch was decoded with a restriction.
func (b *Batch) IsRestricted() bool { return b.restriction != "" }

// rejectIfRestricted rejects some data points if the batch is restricted, and reports whether it did.
func (b *Batch) rejectIfRestricted(points int, what string) bool {
	if points == 0 || !b.IsRestricted() {
		return false
	}
	b.Reject(points, what+" are turned off: "+b.restriction)
	return true
}

func (b *Batch) full() bool {
	return max(b.samples, b.sentBuckets/4) > maxSamples || b.keyBytes > maxKeyBytes
}

func (b *Batch) add(name, unit string, labels []Label, samples []Sample) {
	b.addNamed(name, unit, labels, samples, namingOf(name, labels))
}

func (b *Batch) addNamed(name, unit string, labels []Label, samples []Sample, naming *Naming) {
	b.samples += len(samples)
	if len(samples) == 0 || b.full() {
		return
	}
	key, folded, err := KeysOf(name, labels)
	if err != nil && folded != nil && b.IsRestricted() { // the folded key of an older release is within the limits
		key, folded, err = folded.Key, nil, nil
	}
	if err != nil {
		b.Reject(len(samples), err.Error())
		return
	}
	b.Series = append(b.Series, Series{Key: key, Unit: unit, Samples: samples, Naming: naming, Folded: folded})
	b.keyBytes = b.keyBytes + len(key)
	b.Named = b.Named || naming != nil
	b.HasFolded = b.HasFolded || folded != nil
}
