package wire

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"banyan/server/internal/timeseries/buckets"

	"github.com/prometheus/prometheus/model/histogram"
	"github.com/prometheus/prometheus/model/value"
)

// Point is a data point whose samples depend on what is stored: a delta, a native histogram, or the
// end of a histogram that does not list its buckets.
type Point struct {
	// Each of these has one sample, or no key. Total is a sum or a histogram's _count, and Bucket is
	// the bucket +Inf.
	Total, Sum, Bucket Series

	Steps buckets.Steps
	Form  buckets.Form // empty for explicit buckets

	Delta  bool
	Start  int64  // of a delta's interval; 0 if it is not known
	Sender uint64 // as in Batch.Senders
}

// Time is when the point was measured.
func (p *Point) Time() int64 { return p.Total.Samples[0].Time }

// Value is the sum, or the count of the histogram.
func (p *Point) Value() float64 { return p.Total.Samples[0].Value }

// Ends reports whether the point is a stale marker.
func (p *Point) Ends() bool { return value.IsStaleNaN(p.Value()) }

// BucketKey returns the key of one of the point's buckets.
func (p *Point) BucketKey(bound float64) Key {
	format := buckets.FormatBound
	if p.Form == "" {
		format = formatFloat
	}
	_, label := p.Form.Names()
	before, _, after := p.Bucket.Key.cut(label)
	return before + separator + Key(label) + separator + Key(format(bound)) + after
}

// WithSuffix replaces the end of the metric's name.
func (k Key) WithSuffix(old, suffix string) Key {
	name := k.Name()
	return Key(strings.TrimSuffix(name, old)+suffix) + k[len(name):]
}

// Label returns the value of a label, or nothing.
func (k Key) Label(name string) string {
	_, text, _ := k.cut(name)
	return text
}

// Bound returns the upper bound of a classic or native bucket, or nothing.
func (k Key) Bound() string { return cmp.Or(k.Label("le"), k.Label(buckets.LabelBound)) }

// Family removes the labels that only the buckets of a histogram have.
func (k Key) Family() Key { return k.Without("le").Without(buckets.LabelBound).Without(buckets.Label) }

// Classic returns the key of the classic bucket with the bound of a native one.
func (k Key) Classic() Key {
	name, all := k.Family().Split()
	labels := []Label{{"le", k.Bound()}}
	for label, text := range all {
		labels = append(labels, Label{label, text})
	}
	return join(buckets.QueryName(name), labels, len(k))
}

// Without removes a label.
func (k Key) Without(name string) Key {
	before, _, after := k.cut(name)
	return before + after
}

func (k Key) cut(label string) (before Key, text string, after Key) {
	for at := len(k.Name()); at < len(k); {
		name, rest, _ := strings.Cut(string(k[at+1:]), separator)
		text, _, _ = strings.Cut(rest, separator)
		end := at + len(name) + len(text) + 2
		if name == label {
			return k[:at], text, k[end:]
		}
		at = end
	}
	return k, "", ""
}

// adder adds a series of a data point to its batch, with a suffix to the metric's name.
type adder = func(suffix string, v float64, extra ...Label)

// buildSeries calls add, and moves the new series out of the batch to return it. The series has no
// key if it was rejected.
func (b *Batch) buildSeries(add adder, suffix string, v float64, extra ...Label) (s Series) {
	before := len(b.Series)
	add(suffix, v, extra...)
	if len(b.Series) > before {
		s = b.Series[len(b.Series)-1]
		b.Series = b.Series[:len(b.Series)-1]
	}
	return s
}

func (p *Point) parts() []*Series {
	return slices.DeleteFunc([]*Series{&p.Bucket, &p.Sum, &p.Total}, func(s *Series) bool { return s.Key == "" })
}

// addPoint adds the series of a point to b.Series, so that a receiver resolves their keys in the same
// way as those of other series.
func (b *Batch) addPoint(p *Point) {
	b.hasPoints = true
	b.HasDeltas = b.HasDeltas || p.Delta
	for _, s := range p.parts() {
		b.Series = append(b.Series, *s)
		b.Series[len(b.Series)-1].point = p
	}
}

// TakePoints removes the points from Series and returns them, with the keys that their series have
// by now. It drops a point if any of its series was rejected.
func (b *Batch) TakePoints() (points []*Point) {
	if !b.hasPoints {
		return nil
	}

	for i := range b.Series {
		p := b.Series[i].point
		if p == nil {
			continue
		}
		parts := p.parts()
		if last := i + len(parts) - 1; last >= len(b.Series) || b.Series[last].point != p {
			continue
		}
		for n, part := range parts {
			part.Key = b.Series[i+n].Key
		}
		if p.isTooLong() {
			b.Reject(1, fmt.Sprintf("the name or the labels of %s are too long for a histogram", buckets.QueryName(p.Bucket.Key.Name())))
		} else {
			points = append(points, p)
		}
	}
	b.Series = slices.DeleteFunc(b.Series, func(s Series) bool { return s.point != nil })
	return points
}

// isTooLong reports whether KeyOf might refuse one of the point's buckets.
func (p *Point) isTooLong() bool {
	const more = len(buckets.StoredBeside) - len(buckets.Stored)
	return len(p.Bucket.Key)+boundBytes > maxLabelBytes || len(p.Bucket.Key.Name())+more > maxNameBytes
}

// boundBytes is more than the longest value of le.
const boundBytes = 400

// addHistogram completes a point that has its steps and its form. sum may be nil.
func (b *Batch) addHistogram(add adder, p Point, count float64, sum *float64) {
	b.samples += len(p.Steps)
	suffix, bound := p.Form.Names()
	if p.Bucket = b.buildSeries(add, suffix, count, Label{bound, "+Inf"}, Label{buckets.Label, string(p.Form)}); p.Bucket.Key == "" {
		return
	}

	if len(p.Steps) > buckets.Max {
		b.Reject(1, fmt.Sprintf("%s has more than %d explicit buckets", buckets.QueryName(p.Bucket.Key.Name()), buckets.Max))
		return
	}

	if sum != nil {
		p.Sum = b.buildSeries(add, "_sum", *sum)
	}
	switch p.Total = b.buildSeries(add, "_count", count); {
	case p.Total.Key == "":
	case p.Total.Key != p.Total.Key.Family():
		b.Reject(1, fmt.Sprintf("%s has a label le, %s or %s, which its buckets need", p.Total.Key.Name(), buckets.LabelBound, buckets.Label))
	case !p.Ends() && !p.Steps.Valid():
		b.Reject(1, fmt.Sprintf("the buckets of %s are not valid: check their scale, their order and their counts", buckets.QueryName(p.Bucket.Key.Name())))
	default:
		b.addPoint(&p)
	}
}

// stepsOf returns nil for a histogram that contradicts itself.
func stepsOf(h *histogram.FloatHistogram) buckets.Steps {
	total := 0.0
	for _, count := range slices.Concat(h.NegativeBuckets, h.PositiveBuckets, []float64{h.ZeroCount}) {
		if count < 0 {
			return nil
		}
		total += count
	}

	const rounding = 1e-3
	counted := total <= h.Count+rounding+h.Count*1e-9
	bounded := h.ZeroThreshold >= 0 && h.ZeroThreshold <= buckets.MaxBound
	if !counted || !bounded || math.IsInf(h.Count, 0) {
		return nil
	}
	return buckets.Cumulate(h)
}
