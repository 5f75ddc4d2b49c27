// Package cadence interprets a series by the interval at which readings are expected. It decides
// which silences are just the wait for the next reading, and where a reading is missing. It does no
// I/O. All times are Unix milliseconds.
package cadence

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/tree"
)

// Mode is the interpretation that a reader wants. The numbers are sent over links.
type Mode uint32

// The modes.
const (
	Verbatim Mode = iota // the points as they are stored
	Held                 // a reading holds until the next is due
	Counted              // for a sum: missing readings are listed, and no other silence matters
)

// Special values of Question.Interval: learn the interval from the readings, or expect none.
const (
	Learn = 0
	None  = -1
)

// Neighbours is how many points on each side of a range Apply needs.
const Neighbours = 4 * learnFrom

// UsualAge is how far back the usual interval is learnt. For that long, a sender that loses, say,
// every other reading counts as missing readings and not as having become slower.
const UsualAge = 7 * codec.Day

const minute = 60_000

// Hole is the time from a missing reading until the next one that exists.
type Hole struct{ From, Until int64 }

// MaxHoles is how many separate holes are reported for a series.
const MaxHoles = 16

// Bounded limits holes to MaxHoles, by widening the last one to cover all the rest.
func Bounded(holes []Hole) []Hole {
	for i := MaxHoles; i < len(holes); i++ {
		last := &holes[MaxHoles-1]
		*last = Hole{min(last.From, holes[i].From), max(last.Until, holes[i].Until)}
	}
	return holes[:min(len(holes), MaxHoles)]
}

// Question holds the parameters for interpreting the range [From, Until) of a series.
type Question struct {
	Mode             Mode
	Interval         int64 // the declared interval, or Learn or None
	From, Until, Now int64
	// Usual is the interval that was learnt UsualAge before, or 0.
	Usual int64
	// Transient is set for a series that is meant to begin and end, like a container's metric.
	Transient bool
}

func reasonOf(p codec.Point) model.Reason {
	return model.QualityFromCode(p.Code &^ tree.NoValue).Reason
}

// IsWait reports whether a point says only that no reading has arrived.
func IsWait(p codec.Point) bool {
	switch {
	case p.Good():
		return false
	case p.IsGap():
		return p.Code == codec.GapNoData || p.Code == codec.GapStopped
	}
	return p.Silent() || reasonOf(p) == model.ReasonNotRead
}

func isExpiry(p codec.Point) bool {
	return p.Code == codec.GapNoData || p.Code == model.QualityStale.Code()
}

func isRestart(p codec.Point) bool {
	return p.Code == codec.GapStopped || !p.IsGap() && reasonOf(p) == model.ReasonNotRead
}

// ExpiresByDefault reports whether end expires a reading after one of the default validity times, 5
// or 15 minutes. Any other time was chosen by a user, and takes precedence over a learnt interval.
func ExpiresByDefault(reading, end codec.Point) bool {
	const noticedWithin = 15_000 // a driver notices an expiry within this time
	return isExpiry(end) && slices.ContainsFunc([]int64{5 * minute, 15 * minute}, func(hold int64) bool {
		over := end.Time - reading.Time - hold
		return over >= -noticedWithin && over <= noticedWithin
	})
}

// stretch is the time from one reading to the next.
type stretch struct {
	rhythm
	reading codec.Point
	waits   []codec.Point // the points right after it for which IsWait is true
	end     int64         // the time of the next other point; 0 if there is none
	closed  bool          // that point is a reading
}

// Apply returns the points as q.Mode interprets them, and the holes. points must include Neighbours
// points on each side of the range.
func (q *Question) Apply(points []codec.Point) (out []codec.Point, holes []Hole) {
	readings := readingsIn(points)
	done, shortest := 0, q.shortest(points, readings)
	for n, i := range readings {
		s := stretchAt(points[i:])
		prompt := n > 0 && s.closed && !shortest.isLate(s.end-s.reading.Time)
		if len(s.waits) == 0 && (prompt || q.Mode != Counted) { // the common case, which avoids the cost of learning
			continue
		}
		s.rhythm = q.rhythmAt(points, readings, n)
		if s.interval == 0 {
			continue
		}
		if n == 0 && q.beginsLate(&s) {
			holes = append(holes, Hole{q.From, s.reading.Time})
		}
		hole, lacks := q.holeIn(&s)
		if lacks {
			holes = append(holes, hole)
		}

		if len(s.waits) > 0 && !q.Transient {
			out = append(append(out, points[done:i+1]...), q.waitsOf(&s, lacks)...)
			done = i + 1 + len(s.waits)
		}
	}
	if done == 0 {
		return points, Bounded(holes)
	}
	return append(out, points[done:]...), Bounded(holes)
}

func stretchAt(points []codec.Point) stretch {
	s := stretch{reading: points[0], waits: points[1:]}
	if n := slices.IndexFunc(s.waits, func(p codec.Point) bool { return !IsWait(p) }); n >= 0 {
		s.end = s.waits[n].Time
		s.closed = !s.waits[n].IsGap()
		s.waits = s.waits[:n]
	}
	return s
}

// beginsLate reports whether the readings of a sum begin only late in its range. That does not count
// as a hole for a device that is polled often, which has probably just been added.
func (q *Question) beginsLate(first *stretch) bool {
	logged := first.interval >= minute || q.Interval != Learn
	lacks := first.reading.Time < q.Until && first.reading.Time-first.interval-first.jitter >= q.From
	isSum := q.Mode == Counted && !q.Transient
	return isSum && logged && lacks
}

// holeIn returns the hole of a stretch, if a reading was due within the range.
func (q *Question) holeIn(s *stretch) (_ Hole, lacks bool) {
	if q.Mode != Counted || q.Transient && !s.closed {
		return Hole{}, false
	}

	hole := Hole{s.reading.Time + s.interval, s.end}
	overdue := s.end - s.interval/2 // a reading that was due before then is missing
	if s.end == 0 {
		hole.Until = q.Until
		overdue = q.Now - max(s.interval/2, minute)
	}
	due := hole.From + codec.RoundUp(max(0, q.From-s.jitter-hole.From), s.interval)
	hole.From = min(hole.From, q.Until-1)
	return hole, due < overdue && due-s.jitter < q.Until
}

// waitsOf returns the waits of a stretch that remain once the expected interval is considered.
func (q *Question) waitsOf(s *stretch, lacks bool) []codec.Point {
	first, due := s.waits[0], s.reading.Time+s.interval
	onTime := s.closed && !s.isLate(s.end-s.reading.Time)
	extends := q.Interval != Learn || ExpiresByDefault(s.reading, first)
	lateExpiry := isExpiry(first) && !onTime
	harmless := extends || isRestart(first) || lateExpiry

	switch {
	case extends && onTime:
		return nil
	case q.Mode == Counted && harmless && !lacks:
		return nil
	case !extends, first.Time >= due:
		return s.waits
	case due > q.Now: // the live value is stale, and history must not show it as good
		return s.waits
	case s.end != 0 && s.end <= due:
		return nil
	}

	// The reading holds for one interval.
	left := slices.Clone(s.waits[codec.FirstFrom(s.waits, due+1)-1:])
	left[0].Time = due
	return left
}
