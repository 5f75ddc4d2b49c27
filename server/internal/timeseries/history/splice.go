package history

import (
	"cmp"
	"context"
	"slices"

	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/cadence"
)

// useCopies completes the answers of one mount from this node's copies: entirely if the owner did not
// answer, and otherwise where the owner has no data. The owner's own points always win.
func (h *History) useCopies(ctx context.Context, q *Request, keys []archive.Key, part []int, limit int, out []Series) {
	rules := *h.copies.Load()
	left := limit
	used := false
	for _, i := range part {
		s, from := &out[i], q.From[i]
		answered := s.Failure == "" || s.Copied
		if rules.match(keys[i].Address) == nil || s.Failure == NotFound {
			continue
		}
		if answered && !s.hasHoles(from) {
			continue
		}
		if !answered && h.isWithheld(keys[i]) { // if the owner answered, the series is exported again
			continue
		}
		copied, err := h.archive.Read(ctx, keys[i], archive.Range{
			From: from, Until: cmp.Or(s.Next, q.Until), Step: cmp.Or(s.Step, q.Step), Zone: q.Zone, Limit: left,
			Cadence: q.cadence(), Steps: q.Steps.CutAt(s.seams()...),
		})
		switch {
		case err != nil || len(copied.Points)+len(copied.Buckets) == 0:
			continue
		case !answered:
			s.Result, s.Copied = copied, true
		default:
			s.splice(q, from, &copied, isUnknownGap)
		}
		left, used = left-len(copied.Points), true
	}
	if q.Recent {
		for _, i := range part {
			used = h.useRecent(q, keys[i], q.From[i], &out[i]) || used
		}
	}
	if used {
		for _, i := range part {
			limit = out[i].trim(q.From[i], limit)
		}
	}
}

// seams returns the times at which the result may switch between the series and a copy.
func (s *Series) seams() (times []int64) {
	for i, p := range s.Points {
		if i == 0 || isUnknownGap(p) || isUnknownGap(s.Points[i-1]) {
			times = append(times, p.Time)
		}
	}
	return times
}

// splice fills the times for which the series has no data from another result for the same range.
// isUnknown identifies the gaps that may be filled.
func (s *Series) splice(q *Request, from int64, other *archive.Result, isUnknown func(archive.Point) bool) {
	s.SameTime = cmp.Or(other.SameTime, s.SameTime)
	switch {
	case q.Step == 0:
		if other.Next != 0 {
			s.Next = min(other.Next, cmp.Or(s.Next, other.Next))
		}
		s.Holes = append(unfilled(s.Holes, other.Points), unfilled(other.Holes, s.Points)...)
		s.Points = splicePoints(s.Points, other.Points, from, cmp.Or(s.Next, q.Until), isUnknown)
	case other.Step == s.Step:
		s.Buckets = spliceBuckets(s.Buckets, other.Buckets, s.firstPeriod(q, from))
	}
}

// unfilled returns the holes in which another node has no sample either.
func unfilled(holes []cadence.Hole, others []archive.Point) []cadence.Hole {
	return slices.DeleteFunc(holes, func(h cadence.Hole) bool {
		return slices.ContainsFunc(others, func(p archive.Point) bool { return p.Good() && h.From <= p.Time && p.Time < h.Until })
	})
}

// isUnknownGap reports whether a point says only that the answering node has no history from then on.
func isUnknownGap(p archive.Point) bool {
	switch p.Code {
	case archive.GapStopped, archive.GapNotCopied, archive.GapLost:
		return true
	}
	return lostByCluster(p)
}

// unknownOrElsewhere is isUnknownGap for a variable that another node may have owned while this one did not.
func unknownOrElsewhere(p archive.Point) bool {
	return isUnknownGap(p) || p.Code == archive.GapDisabled
}

// firstPeriod returns the beginning of the first rollup that was asked for.
func (s *Series) firstPeriod(q *Request, from int64) int64 {
	return archive.Periods{Step: s.Step, Zone: q.Zone}.Start(from)
}

// lostByCluster reports whether a point begins a time that a cluster's leader lacks, and a former one had.
func lostByCluster(p archive.Point) bool {
	return p.Code == archive.GapFailover || p.Code == archive.GapNotLeader
}

// hasHoles reports whether a copy could add to an answer.
func (s *Series) hasHoles(from int64) bool {
	switch {
	case s.Next == from: // it has not been read yet
		return false
	case len(s.Buckets) > 0:
		return s.Buckets[0].Time >= from-from%s.Step || slices.ContainsFunc(s.Buckets, func(b archive.Bucket) bool { return b.Gap })
	}
	return len(s.Points) == 0 || s.Points[0].Time > from || slices.ContainsFunc(s.Points, unknownOrElsewhere)
}

// splicePoints merges the points of the owner and of a copy. A copied point is used only where the
// owner's last point is unknown. It returns the points before until, and of those before from only the last.
func splicePoints(own, copied []archive.Point, from, until int64, isUnknown func(archive.Point) bool) (all []archive.Point) {
	if len(copied) > 0 && copied[0].Time <= from {
		own = withoutTakeover(own)
	}
	var lastCopied archive.Point
	for known := false; len(own)+len(copied) > 0; {
		var p archive.Point
		if len(copied) == 0 || len(own) > 0 && own[0].Time <= copied[0].Time {
			p = own[0]
			known = !isUnknown(own[0])
			own = own[1:]
			// The copy may have got further before a failover than the new leader has.
			goesOn := len(copied) > 0 && (len(own) == 0 || copied[0].Time < own[0].Time)
			followsCopied := len(all) > 0 && all[len(all)-1] == lastCopied
			if lostByCluster(p) && goesOn && followsCopied {
				continue
			}
			if p.Code == archive.GapLost && followsCopied {
				continue // the copy has what the owner has lost
			}
		} else {
			p = copied[0]
			lastCopied = copied[0]
			copied = copied[1:]
			// A sample that was still on its way to the recorder at a failover can be older than the gap.
			lost := !p.IsGap() && len(own) > 0 && lostByCluster(own[0])
			if known && !lost {
				continue
			}
		}
		switch n := len(all); {
		case p.Time >= until:
			return all
		case n > 0 && all[n-1].Time == p.Time:
		case p.Time < from:
			all = append(all[:0], p)
		default:
			all = append(all, p)
		}
	}
	return all
}

// spliceBuckets is like splicePoints. It adds two rollups of a period if the copy ends before the
// other begins, and otherwise takes the one with more samples.
func spliceBuckets(own, copied []archive.Bucket, from int64) (all []archive.Bucket) {
	for known := false; len(own)+len(copied) > 0; {
		var b archive.Bucket
		if len(copied) == 0 || len(own) > 0 && own[0].Time <= copied[0].Time {
			b, own, known = own[0], own[1:], own[0].Holds
			if len(copied) > 0 && copied[0].Time == b.Time {
				if precedes(&copied[0], &b) {
					b = joinBuckets(copied[0], b)
				} else if copied[0].Count > b.Count {
					b = copied[0]
				}
				copied = copied[1:]
			}
		} else {
			b, copied = copied[0], copied[1:]
			if known {
				continue
			}
		}
		if b.Time < from {
			all = all[:0]
		}
		all = append(all, b)
	}
	return all
}

// precedes reports whether the values of a rollup end before those of another begin.
func precedes(a, b *archive.Bucket) bool {
	haveValues := a.Count > 0 && b.Count > 0
	return haveValues && !a.Holds && a.ReadTime < b.FirstTime
}

// joinBuckets adds two rollups that come from reads, and so already cover their whole period.
func joinBuckets(first, second archive.Bucket) archive.Bucket {
	area := first.Area + second.Area
	first.Add(&second)
	first.Area = area
	return first
}

// trim ends the page where the limit is used up, but keeps at least one point of the range. It returns
// what is left of the limit.
func (s *Series) trim(from int64, left int) int {
	for i, p := range s.Points {
		if left <= 0 && i > 0 && s.Points[i-1].Time >= from {
			s.Points, s.Next = s.Points[:i], p.Time
			break
		}
		left -= p.Cost()
	}
	return left
}
