package archive

import (
	"cmp"
	"math"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/fill"
	"banyan/tree"
)

// The limits for a scraped sample that has its own timestamp are the same as in Prometheus.
const (
	stampedHold  = int64(devices.MaxSampleAge / time.Millisecond)   // how long the sample stays valid
	stampedAhead = int64(devices.MaxSampleAhead / time.Millisecond) // how far it may be in the future
	stampedAge   = Hour                                             // how old it may be
)

// codeNaN is how the live value shows a scraped NaN, or a rate or percentile that is not known.
var codeNaN = model.QualityNotRead.Code() | tree.NoValue

// isStamped reports whether the source time of a scraped sample is its own. See BeginScrape.
func isStamped(source model.Time) bool { return source != 0 && source%1e6 == 0 }

// recordScraped is record for a scraped series, with the rules of Prometheus. mu is held.
func (r *recorder) recordScraped(s *series, p Point, source model.Time, published int64, position uint64) {
	if p.Code == codeNaN && isSent(s.key.unpack().Name) {
		p = Point{Bits: math.Float64bits(math.NaN())}
	}
	measured := p.Good() || p.Code == codeNaN
	if measured && !isStamped(source) { // nearly all are
		r.record(s, p, source, published)
		return
	}

	sc := r.scrapes.containing(s.key.Path, position)
	if sc != nil {
		published = sc.at // a failure ends the series at the time at which up is 0
	}
	outdated := p.Code == model.QualityStale.Code()
	switch {
	case !isStamped(source), measured && sc == nil:
		r.record(s, p, source, published)
	case p.Code&^tree.NoValue == devices.QualityAbsent.Code():
		r.gap(s, max(published, s.fence+1), GapNoData)
	case sc == nil, !measured && !outdated: // the device has failed, or was switched off
		r.markStale(s, published)
	case outdated: // it was good at its own time
		r.recordStamped(s, Point{Bits: p.Bits}, source, sc)
	default:
		r.recordStamped(s, p, source, sc)
	}
}

// isSent reports whether a variable that can have codeNaN is sent by the target, and not computed.
func isSent(variable string) bool {
	return variable == "value" || variable == "count" || variable == "sum"
}

// recordStamped stores a sample at its own timestamp, unless the series already had a sample with
// that timestamp or a later one.
func (r *recorder) recordStamped(s *series, p Point, source model.Time, sc *scrape) {
	p.Time = millis(source)
	newest := millis(s.source)
	if newest > sc.at+stampedAhead { // the clock was set back
		newest = 0
	}
	isNew := p.Time > newest
	current := sc.at-p.Time <= stampedHold

	// End the previous sample if it expired before this scrape, and the new one does not follow in time.
	expiry := newest + stampedHold
	superseded := isNew && current && p.Time <= expiry
	if s.holds() && expiry < sc.at && !superseded {
		r.markStale(s, expiry)
	}

	switch {
	case p.Time < sc.at-stampedAge, !isNew && !isStamped(s.source): // refused, and no earlier value holds
		r.markStale(s, sc.at)
	case isNew:
		r.scrapes.noteStamped(sc, s.key.unpack().Address, p.Time)
		r.storeStamped(s, p, source, sc)
	case p.Time == newest && current && !s.holds(): // the target is back, and the first value still counts
		if s.last.HasValue() {
			p.Bits = s.last.Bits
		}
		r.storeStamped(s, p, source, sc)
	}
}

// storeStamped appends a sample if it continues its series, and otherwise hands it to a commit as
// a late reading.
func (r *recorder) storeStamped(s *series, p Point, source model.Time, sc *scrape) {
	end := max(s.last.Time, s.fence, r.started)
	current := sc.at-p.Time <= stampedHold
	if current && p.Time > end {
		r.record(s, p, source, p.Time)
		return
	}

	commit := r.openCommit()
	if commit.count >= maxLate { // the recorder cannot wait
		r.recordLoss(s, sc.at, GapOverload)
		return
	}

	late := fill.Reading{Point: p, Hold: stampedHold, Until: p.Time + stampedHold, Live: current}
	late.Claim = fill.Claim{Corrects: true, Yields: true} // the first sample with a timestamp wins, also across a restart
	if current {
		late.Until = max(sc.at, end) + 1
		s.last = p
		s.fence = end
	} else if late.Until > s.last.Time {
		s.last = Point{Time: late.Until, Code: GapNoData}
		s.fence = max(s.fence, late.Until)
	}
	s.source = source
	s.since = cmp.Or(s.since, p.Time)

	commit.add(s.key.unpack(), late)
	sc.commit = commit
	r.status.Samples++
}

// holds reports whether the last point of a series is a sample that nothing has ended.
func (s *series) holds() bool { return s.since != 0 && !s.last.IsGap() && !s.last.Silent() }

// markStale ends a series that has its own timestamps. Unlike an error, this mark is replaced by
// samples that arrive later and cover its time.
func (r *recorder) markStale(s *series, at int64) {
	r.releaseWithheld(s, math.MaxInt64)
	mark := Point{Time: max(at, s.last.Time+1, s.fence+1), Bits: s.last.Bits, Code: model.QualityStale.Code()}
	if s.since == 0 || !s.last.HasValue() {
		mark.Code |= tree.NoValue
	}
	if mark.Code != s.last.Code {
		r.append(s, mark)
	}
}
