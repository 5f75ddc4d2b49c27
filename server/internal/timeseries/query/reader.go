package query

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/promql"
)

// maxSeriesGaps bounds the gaps that are named for one series. The last one covers all the rest.
const maxSeriesGaps = 16

var staleMarker = math.Float64frombits(value.StaleNaN)

// reader fetches the samples of one query.
type reader struct {
	engine *Engine
	who    access.Principal
	recent bool         // as in history.Request
	held   atomic.Int64 // samples in memory
}

// hold counts samples of a series against the limit, until release.
func (r *reader) hold(s *series, samples int) error {
	s.held += samples
	return r.reserve(samples)
}

// reserve is hold for samples that are never released.
func (r *reader) reserve(samples int) error {
	if r.held.Add(int64(samples)) > int64(r.engine.cfg.MaxSamples) {
		return r.engine.errTooManySamples()
	}
	return nil
}

// release stops counting the samples of series that are no longer needed.
func (r *reader) release(all []series) {
	for i := range all {
		r.held.Add(-int64(all[i].held))
	}
}

// read returns the series of one owner, also with an error. If the owner fails, a series that was
// not read to its end and has no copy is left empty.
func (r *reader) read(ctx context.Context, addresses []model.Address, w window) ([]series, error) {
	return r.readFrom(ctx, addresses, w, false)
}

// idlePoints pools the memory for the points of a page, which are converted before the next is fetched.
var idlePoints = sync.Pool{New: func() any { return new([]archive.Point) }}

// readFrom implements read. If silent is set, the owner has already timed out, and only copies are read.
// Waiting for it again would leave no time for the answers of the others.
func (r *reader) readFrom(ctx context.Context, addresses []model.Address, w window, silent bool) ([]series, error) {
	all := make([]series, len(addresses))
	queue := make([]int, len(addresses))
	for i := range all {
		queue[i] = i
		all[i].next = w.from
	}
	scratch := idlePoints.Get().(*[]archive.Point) //nolint:forcetypeassert // nothing else is stored
	defer idlePoints.Put(scratch)

	for size := history.MaxAddresses; len(queue) > 0; {
		part := queue[:min(len(queue), size)]
		q := &history.Request{Until: w.until, Limit: history.MaxSamples, Recent: r.recent, Silent: silent, Counted: w.sums(), Steps: w.steps}
		*scratch = (*scratch)[:0]
		q.Scratch = scratch
		q.Addresses = make([]model.Address, len(part))
		q.From = make([]int64, len(part))
		for n, i := range part {
			q.Addresses[n], q.From[n] = addresses[i], all[i].next
		}
		pages, err := r.fetch(ctx, q)
		if err != nil {
			return all, err
		}
		var again []int
		unread := 0
		for n, i := range part {
			page := &pages[n]
			silent = silent || page.Failure == history.TimedOut
			if page.Next == all[i].next {
				unread++
			}
			if err := r.hold(&all[i], all[i].add(page, w)); err != nil {
				return all, err
			}
			if all[i].next != 0 {
				again = append(again, i)
			}
		}
		// Each address costs the owner a lookup, so ask for about as many as fit in a page.
		size = min(history.MaxAddresses, 2*(len(part)-unread)+2)
		queue = queue[len(part)-len(again):]
		copy(queue, again)
	}
	for i := range all {
		if err := r.complete(ctx, addresses[i], w, &all[i], &silent); err != nil {
			return all, err
		}
	}
	return all, nil
}

func (r *reader) fetch(ctx context.Context, q *history.Request) ([]history.Series, error) {
	pages, err := r.engine.cfg.History.Fetch(ctx, r.who, q)
	if err == nil {
		err = ctx.Err()
	}
	return pages, err
}

// add appends a page, and returns how many samples were new. A point that is not a good sample becomes a
// stale marker, which ends the series. The exception is a recorded result of incomplete input.
func (s *series) add(page *history.Series, w window) int {
	if page.Failure != "" && !page.Copied {
		*s = series{held: s.held, failure: page.Failure} // the samples so far are dropped
		if page.Failure == history.NotFound {
			s.failure = ""
		}
		return 0
	}
	if page.Failure != "" {
		s.failure = page.Failure
	}
	if page.Next == s.next { // the limit was used up before it
		return 0
	}
	if page.Partial && page.Failure == "" && len(s.floats) == 0 { // thinned samples replace those that the owner has lost
		s.gaps = append(s.gaps, gap{reasonLost, w.from, w.until})
	}

	s.holes = s.holes || page.HasHoles(s.next)
	dropMissedPolls(page, s.next, w)
	s.next = page.Next
	s.found = true
	s.removed = page.Removed
	s.state = page.Result
	s.state.Points = nil
	s.missed = append(s.missed, page.Holes...)
	if w.sums() {
		s.sameTime = cmp.Or(s.sameTime, page.SameTime)
	}

	before := len(s.floats)
	s.addPoints(page, w)
	return len(s.floats) - before
}

// addPoints converts the points of a page to samples, and tracks the gaps among them.
func (s *series) addPoints(page *history.Series, w window) {
	floats := slices.Grow(s.floats, len(page.Points))
	counts := w.counts()
	for i := range page.Points {
		p := &page.Points[i]
		if n := len(floats); n > 0 && p.Time <= floats[n-1].T {
			continue // each page begins with the sample before it
		}
		if s.inBad || p.Code != 0 {
			s.noteFailure(p, w)
		}
		if s.inGap {
			s.endGap(p.Time, w)
		}
		number := staleMarker
		s.heldBack = p.Code == model.QualityHeldBack.Code()|tree.NoValue
		uncounted := counts && i > 0 && p.Repeats(page.Points[i-1])
		if p.Code == 0 && page.Type == model.TypeFloat64 && !uncounted { // nearly all; the methods would copy the point
			number = math.Float64frombits(p.Bits)
		} else if p.Usable() && !uncounted {
			number = p.Number(page.Type)
		} else if p.IsGap() && w.isMissingData(p, page) {
			s.beginGap(p, w)
		}
		floats = append(floats, promql.FPoint{T: p.Time, F: number})
	}
	s.floats = floats
}

// noteFailure tracks the times in which a value exists but is not good. The wait for a first reading
// counts only if it outlasts the window, since otherwise every new device would leave a gap.
func (s *series) noteFailure(p *archive.Point, w window) {
	// If a receiver marks a series as absent one millisecond after a stale marker, that marker was the end
	// of a target and not a failure.
	if s.inBad && p.Code == devices.QualityAbsent.Code()|tree.NoValue && p.Time == s.badSince+1 {
		s.bad = s.earlier
	} else if s.inBad {
		s.bad.until = p.Time
		if p.Time <= w.from || s.unread {
			s.bad = gap{}
		}
	}
	q := model.QualityFromCode(p.Code &^ tree.NoValue)
	// This is how a device reports what it does not have, such as the certificate of a check without TLS.
	unset := q.Level == model.Uncertain && q.Reason == model.ReasonNotSet && !p.HasValue()
	none := q.Reason == model.ReasonUnsupported || unset
	s.inBad = !p.IsGap() && q.Level != model.Good && !none
	if s.inBad {
		s.earlier, s.badSince = s.bad, p.Time
		restored := q.Reason == model.ReasonStale && s.inGap && p.Time > w.from // the restart is already reported as a gap
		s.unread = s.bad.reason == "" && (q.Reason == model.ReasonNotRead || restored)
		s.bad = gap{ReasonBad, cmp.Or(s.bad.from, p.Time), w.until}
	}
}

func (s *series) beginGap(p *archive.Point, w window) {
	s.inGap = true
	if len(s.gaps) < maxSeriesGaps {
		_, reason := p.Quality()
		s.gaps = append(s.gaps, gap{reason, p.Time, 0})
	}
	s.gaps[len(s.gaps)-1].until = w.until
}

func (s *series) endGap(at int64, w window) {
	last := len(s.gaps) - 1
	s.inGap = false
	s.gaps[last].until = at
	if at <= w.from {
		s.gaps = s.gaps[:last]
	}
}

// complete finishes a series whose samples were read: it settles its gaps, and adds rollups where samples
// have expired.
func (r *reader) complete(ctx context.Context, at model.Address, w window, s *series, silent *bool) error {
	if !s.found {
		return nil
	}
	if s.removed && s.inGap && slices.Contains([]string{reasonNotRecorded, reasonNoData}, s.gaps[len(s.gaps)-1].reason) { // nothing is missing after its end
		s.gaps = s.gaps[:len(s.gaps)-1]
	}
	if s.bad.reason != "" {
		if s.heldBack {
			s.bad.reason = reasonHeld
		}
		s.gaps = append(s.gaps, s.bad)
	}

	s.addHoles(w)
	noSamples := s.failure == "" && len(s.floats) == 0 && s.state.SamplesFrom == 0
	off := !s.state.Recording && !s.removed && noSamples
	switch {
	case s.failure != "": // the owner is named as missing
		s.gaps = nil
	case len(s.gaps) == 0 && !off && !s.state.Unrecorded: // the series is complete
	case r.hasEnded(at): // only the gaps before its end count
		end := s.lastValueTime()
		s.gaps = slices.DeleteFunc(s.gaps, func(g gap) bool {
			if g.reason == ReasonBad { // the window can end between the marker and the next point
				return g.from == w.until-1
			}
			return g.from > end
		})
	case r.quality(at).Reason == model.ReasonUnsupported: // there is nothing to record
		s.gaps = nil
	case s.state.Unrecorded:
		s.gaps = append(s.gaps, gap{reasonLimit, w.from, w.until})
	case off && r.quality(at).Level == model.Good:
		s.gaps = append(s.gaps, gap{reasonOff, w.from, w.until})
	}
	if w.from >= s.state.SamplesFrom {
		return nil
	}
	return r.addRollups(ctx, at, w, s, silent)
}

// hasEnded reports whether a variable is a pushed series that its sender has ended.
func (r *reader) hasEnded(at model.Address) bool {
	if r.quality(at) != devices.QualityAbsent {
		return false
	}
	c, exists := r.engine.cfg.Tree.Lookup(at.Path)
	return exists && c.Schema.Kind == archive.KindReceived
}

func (s *series) lastValueTime() int64 {
	for _, p := range slices.Backward(s.floats) {
		if !value.IsStaleNaN(p.F) {
			return p.T
		}
	}
	return 0
}

func (r *reader) quality(at model.Address) model.Quality {
	reading, _ := r.engine.cfg.Tree.Read(at)
	return reading.Sample.Quality
}
