package codec

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"banyan/model"
	"banyan/tree"
)

// The lengths of stored rollups. All times in this package are Unix milliseconds.
const (
	Hour = 3_600_000
	Day  = 24 * Hour
)

// MaxText is the length in bytes of the longest string or bytes value that is recorded.
const MaxText = 1024

// Recordable reports whether values of a type can be recorded.
func Recordable(t model.Type) bool {
	return Numeric(t) || t == model.TypeString || t == model.TypeBytes
}

// Numeric reports whether values of a type have rollups and can be queried as numbers.
func Numeric(t model.Type) bool { return t != model.TypeNone && t.IsScalar() }

// Point is a sample, or the beginning of a gap.
type Point struct {
	Time int64
	Bits uint64 // of a scalar
	Text string // of a string or bytes
	Code uint16 // model.Quality.Code, with tree.NoValue if there is no value; or one of the gaps
	// Float is set in a series of integers if Bits is a float64. The value then has a fraction,
	// because the variable had another type or unit at that time. It is not encoded; see Widen.
	Float bool
}

const gapFlag = 1 << 14

// The codes of gaps. They are stored, and sent over links.
const (
	GapStopped   = gapFlag + iota // the node was not running
	GapOverload                   // samples came faster than they are recorded
	GapStorage                    // the disk did not take them
	GapDisabled                   // the variable was removed, or recording was switched off
	GapTooLong                    // a value was longer than MaxText
	GapNoData                     // an imported or received sample is no longer valid
	GapNotCopied                  // the copy ends here, or does not continue the owner's history
	GapNotLeader                  // another member of the cluster may have it; added to answers, never stored
	GapFailover                   // between two leaders of a cluster
	GapOtherUnit                  // the values have another unit than the variable has now; added to answers, never stored
	GapDeleted                    // a user deleted the history of this time
	GapLost                       // history.db or a segment was lost; stored only when that segment is removed
	GapClock                      // the clock jumped away from this time, or ahead to the next sample
)

// MarkThrough is the code of archive.Addition.Through in a buffer. It is never stored in a block.
const MarkThrough = gapFlag + 0xff

// CodeRepeat marks the sample right after it as not being a new reading: a broker has resent the last
// one, so its value holds again. The code is an uncertain quality with a reason that no live value
// has, so that earlier releases pass it on. It is stored, and sent over links.
const CodeRepeat = uint16(model.Uncertain)<<8 | 0x80

var gapNames = [...]string{
	"node-stopped", "overload", "storage", "not-recorded", "too-long", "no-data", "not-copied", "not-leader", "failover", "other-unit", "deleted", "lost",
	"clock",
}

// PointOf converts a sample; it ignores the sample's times.
func PointOf(at int64, value model.Value, quality model.Quality) Point {
	p := Point{Time: at, Bits: value.Bits(), Text: value.Text() + string(value.Bytes()), Code: quality.Code()}
	if value.IsNone() {
		p.Code |= tree.NoValue
	}
	return p
}

// IsGap reports whether nothing is known from this point until the next.
func (p Point) IsGap() bool { return p.Code&gapFlag != 0 }

func (p Point) HasValue() bool { return p.Code&(gapFlag|tree.NoValue) == 0 }

// Good reports whether the point is a value of good quality.
func (p Point) Good() bool { return p.Code == 0 }

// Usable reports whether the point is good, or is a recorded result that lacks only a failed input. In
// a large fleet some device is always down, and the totals must still have a history.
func (p Point) Usable() bool { return p.Good() || p.Code == model.QualityIncomplete.Code() }

// Quality returns the quality and its reason in words. A gap has the quality "gap".
func (p Point) Quality() (quality, reason string) {
	if p.Code == CodeRepeat {
		return model.Uncertain.String(), "repeated"
	}
	if !p.IsGap() {
		q := model.QualityFromCode(p.Code &^ tree.NoValue)
		return q.Level.String(), q.Reason.String()
	}
	if n := int(p.Code &^ gapFlag); n < len(gapNames) {
		return "gap", gapNames[n]
	}
	return "gap", fmt.Sprintf("reason-%d", p.Code&^gapFlag)
}

// Value returns the point's value in a series of type t.
func (p Point) Value(t model.Type) model.Value {
	switch {
	case !p.HasValue():
		return model.Value{}
	case p.Float:
		return model.Scalar(model.TypeFloat64, p.Bits)
	case t == model.TypeString:
		return model.String(p.Text)
	case t == model.TypeBytes:
		return model.Bytes([]byte(p.Text))
	}
	return model.Scalar(t, p.Bits)
}

// Number returns the value of a numeric type: booleans as 0 or 1, durations and times in seconds.
func (p Point) Number(t model.Type) float64 {
	switch {
	case t == model.TypeFloat64, p.Float:
		return math.Float64frombits(p.Bits)
	case t == model.TypeTime, t == model.TypeDuration:
		return float64(int64(p.Bits)) / 1e9
	}
	return float64(int64(p.Bits))
}

// Cost is what the point counts against the limit of a read: long texts count as several points.
func (p Point) Cost() int { return 1 + len(p.Text)/32 }

// At returns Time.
func (p Point) At() int64 { return p.Time }

// InOrder sorts points by time. Of several with the same time it keeps the first.
func InOrder(points []Point) []Point {
	slices.SortStableFunc(points, func(a, b Point) int { return cmp.Compare(a.Time, b.Time) })
	return slices.CompactFunc(points, func(a, b Point) bool { return a.Time == b.Time })
}

// Silent reports whether a point is a mark of silence: it says only that the node received nothing,
// so a late reading may replace it. A gap for samples that were shed or too long is not silent.
func (p Point) Silent() bool {
	if p.IsGap() {
		return p.Code != GapOverload && p.Code != GapStorage && p.Code != GapTooLong
	}
	reason := model.QualityFromCode(p.Code &^ tree.NoValue).Reason
	return reason == model.ReasonStale || reason == model.ReasonNoReply || reason == model.ReasonParent
}

// SameAs reports whether two points are equal apart from their times.
func (p Point) SameAs(other Point) bool {
	other.Time = p.Time
	return p == other
}

// Repeats reports whether the preceding point marks p as a resent reading; see CodeRepeat.
func (p Point) Repeats(before Point) bool {
	before.Code ^= CodeRepeat
	return p.Good() && p.SameAs(before)
}
