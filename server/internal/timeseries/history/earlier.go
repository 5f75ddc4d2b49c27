package history

import (
	"cmp"
	"context"
	"slices"

	"banyan/model"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/codec"
)

// handoverMargin allows for clock differences between owners, and for the new owner's start-up time.
const handoverMargin = archive.Hour / 6

// addEarlier completes answers with the history from when other nodes owned the variables: from the
// predecessors of a device that was handed over, and from orphans at the same address. If those have
// only coarser rollups than the answer, it returns the step with which to ask again, and otherwise 0.
func (r *resolver) addEarlier(ctx context.Context, q *Request, wanted []source, out []Series) (step int64, err error) {
	rules := *r.copies.Load()
	hasNone := len(rules) == 0 && len(r.handovers.index.Load().lineages) == 0 && !q.Earlier
	if hasNone || !q.Left.IsZero() { // what is known by path belongs to the latest device there
		return 0, nil
	}

	all, rounds := make([][]source, len(wanted)), 0
	for i := range wanted {
		s := &out[i]
		if since := r.vacatedUntil(r.who, wanted[i].key.Address); since != 0 {
			s.dropBefore(q, q.From[i], since)
		}
		if answered := s.Failure == "" || s.Copied; answered && s.hasHoles(q.From[i]) {
			if all[i], err = r.earlierSources(ctx, &wanted[i], q.From[i], rules); err != nil {
				return 0, err
			}
			if q.Earlier {
				all[i] = append(all[i], r.earlierAt(ctx, wanted[i].key)...)
			}
			rounds = max(rounds, len(all[i]))
		}
	}

	// Round n reads the nth earlier source of every series that has one.
	for round := range rounds {
		sub := &Request{Until: q.Until, Limit: q.Limit, Zone: q.Zone, Silent: q.Silent, Verbatim: q.Verbatim, Counted: q.Counted}
		var sources []source
		var indexes []int
		for i := range all {
			if round < len(all[i]) && out[i].Next != q.From[i] {
				sources = append(sources, all[i][round])
				indexes = append(indexes, i)
				sub.Addresses = append(sub.Addresses, all[i][round].key.Address)
				sub.From = append(sub.From, q.From[i])
				sub.Step = out[i].Step
			}
		}

		for n, old := range r.readEarlier(ctx, sub, sources) {
			i := indexes[n]
			if old.Step > out[i].Step {
				return old.Step, nil
			}
			old.dropFrom(sources[n].until)
			out[i].continueFrom(q, q.From[i], &old, sources[n].unit, wanted[i].unit)
		}
	}

	for i, left := 0, q.Limit; i < len(out) && rounds > 0; i++ {
		left = out[i].trim(q.From[i], left)
	}
	return 0, nil
}

// earlierSources returns the series that may hold a part of a variable's past from a time on, latest first.
func (r *resolver) earlierSources(ctx context.Context, current *source, from int64, rules copyRules) (found []source, err error) {
	orphans := &orphanList{}
	if rules.match(current.key.Address) != nil {
		found = r.beforeRerouting(ctx, current)
		orphans, err = r.listOrphans(ctx)
	}
	_, isApart := subjects.KeptApart(r.cfg.Tree, current.key.Path)
	found = append(found, r.beforeMoves(ctx, orphans, current.key, isApart)...)
	for _, o := range orphans.at(current.key.Address) {
		key := archive.KeyOf(o.Context, o.Variable)
		if slices.ContainsFunc(found, func(s source) bool { return s.key == key }) {
			continue
		}
		fits := key.Kind == current.key.Kind && codec.Continues(key.Type, current.key.Type) && key.Context != current.key.Context
		isOfAnother := isApart || r.leftBy(ctx, key.Context, key.Address) != nil
		if fits && from <= o.Until && !isOfAnother && !r.isHandedOver(r.who, key.Context, o.Variable) {
			found = append(found, source{key: key, unit: o.Variable.Unit, orphan: true})
		}
	}

	for _, p := range r.predecessorsOf(current.key.Path) {
		if until := p.until + handoverMargin; from < until {
			p.key.Name = current.key.Name
			p.key.Kind = cmp.Or(p.key.Kind, current.key.Kind)
			p.key.Type = current.key.Type
			listed, _ := r.removedAround(ctx, p.key.Path)
			if i, found := slices.BinarySearchFunc(listed, p.key.Address, compareAddress); found && listed[i].Context.ID == p.key.Context {
				p.orphan = false // a tier below has a copy
			}
			v := r.variableAt(ctx, p.key.Address, &model.Variable{Type: current.key.Type, Unit: current.unit})
			if codec.Continues(v.Type, p.key.Type) {
				p.key.Type = v.Type
			}
			// No series has a key of another type, so such a past is read as missing.
			found = append(found, source{key: p.key, unit: v.Unit, orphan: p.orphan || v.Type != p.key.Type, until: until})
		}
	}
	return found, err
}

// variableAt returns a predecessor's variable from the tree or from the list of removed series, or
// else fallback.
func (r *resolver) variableAt(ctx context.Context, at model.Address, fallback *model.Variable) *model.Variable {
	if c, exists := r.cfg.Tree.Lookup(at.Path); exists && c.Schema.VariableIndex(at.Name) >= 0 {
		return &c.Schema.Variables[c.Schema.VariableIndex(at.Name)]
	}
	listed, _ := r.removedAround(ctx, at.Path) // if it fails, so does reading the series
	if i, found := slices.BinarySearchFunc(listed, at, compareAddress); found {
		return listed[i].Variable
	}
	return fallback
}

// readEarlier reads earlier sources with the node's own rights, because a device's past follows the
// device, as it does in a move.
func (h *History) readEarlier(ctx context.Context, q *Request, sources []source) []Series {
	out := h.readSources(ctx, nodeItself, q, sources)
	for i, s := range sources {
		old := &out[i]
		if old.Failure == NotFound && s.key.IsCopy() { // the old owner has lost it, so try the local copy
			s.orphan = true
			single := *q
			single.Addresses, single.From = q.Addresses[i:i+1], q.From[i:i+1]
			*old = h.readSources(ctx, nodeItself, &single, []source{s})[0]
			continue
		}

		unanswered := old.Failure != "" && old.Failure != NotFound && !old.Copied
		emptyOrphan := s.orphan && len(old.Points)+len(old.Buckets) == 0 && old.Next == 0
		if unanswered || emptyOrphan && !h.hasCopy(ctx, s.key) {
			old.Result = missingSince(q, q.From[i])
		}
	}
	return out
}

func (h *History) hasCopy(ctx context.Context, key archive.Key) bool {
	tail, err := h.archive.Tail(ctx, key)
	return err == nil && tail.Time != 0 && !h.isWithheld(key)
}

// missingSince returns the result for a series that cannot be read. It is a gap, so that a partial
// answer does not look complete.
func missingSince(q *Request, from int64) archive.Result {
	if q.Step == 0 {
		return archive.Result{Points: []archive.Point{{Time: from, Code: archive.GapNotCopied}}}
	}
	start := archive.Periods{Step: q.Step, Zone: q.Zone}.Start(from)
	return archive.Result{Step: q.Step, Buckets: []archive.Bucket{{Time: start, Begin: from, LastTime: from, Gap: true}}}
}

// continueFrom fills the times for which s has no data from an earlier series.
func (s *Series) continueFrom(q *Request, from int64, old *Series, oldUnit, unit string) {
	if old.Unit != "" { // it was read here
		oldUnit = old.Unit
	}
	codec.Retype(old.Points, old.Type, s.Type)
	old.Convert(s.Type, oldUnit, unit)

	// If both nodes polled the device for much of one period, only one of the rollups can be used.
	for i := range old.Buckets {
		b := &old.Buckets[i]
		j, both := slices.BinarySearchFunc(s.Buckets, b.Time, func(own archive.Bucket, at int64) int { return cmp.Compare(own.Time, at) })
		if !both || b.Count == 0 || s.Buckets[j].Count == 0 {
			continue
		}
		trimOverlap(b, &s.Buckets[j])
		if !precedes(b, &s.Buckets[j]) {
			b.Estimated, s.Buckets[j].Estimated = true, true
		}
	}

	s.splice(q, from, &old.Result, unknownOrElsewhere)
	s.SamplesFrom = max(s.SamplesFrom, old.SamplesFrom)
	s.HoursFrom = max(s.HoursFrom, old.HoursFrom)
	s.KeptFrom = max(s.KeptFrom, old.KeptFrom)
}

// maxOverlap is a generous bound on how long both nodes poll a device in a normal handover.
const maxOverlap = archive.Hour / 60

// trimOverlap ends an old owner's rollup where the new owner's begins, if they overlap only briefly.
// The old owner's last reading of a counter may be above the new one's first, which would otherwise
// look like a reset.
func trimOverlap(old, next *archive.Bucket) {
	overlap := old.LastTime - next.FirstTime
	brief := overlap > 0 && overlap <= maxOverlap
	if old.Holds || old.FirstTime >= next.FirstTime || !brief {
		return
	}

	overlap = min(overlap, old.Held)
	old.Held = old.Held - overlap
	old.Area = old.Area - old.Last*float64(overlap)
	if old.ReadTime >= next.FirstTime && old.First <= next.First && next.First < old.Last {
		old.Increase = old.Increase - (old.Last - next.First)
		old.Last = next.First
	}
	old.ReadTime = min(old.ReadTime, next.FirstTime-1)
}

// dropFrom ends a series at a time, unless that is 0.
func (s *Series) dropFrom(until int64) {
	if until == 0 {
		return
	}
	if s.Next >= until {
		s.Next = 0
	}
	if i := slices.IndexFunc(s.Points, func(p archive.Point) bool { return p.Time >= until }); i >= 0 {
		s.Points = append(s.Points[:i], archive.Point{Time: until, Code: archive.GapDisabled})
	}
	s.Buckets = slices.DeleteFunc(s.Buckets, func(b archive.Bucket) bool { return b.Begin >= until })
}

// dropBefore removes the data before since. A rollup that also has earlier samples stays, as an estimate.
func (s *Series) dropBefore(q *Request, from, since int64) {
	if s.Next == from { // it has not been read yet
		return
	}
	s.Points = slices.DeleteFunc(s.Points, func(p archive.Point) bool { return p.Time < since })
	if s.Next != 0 && len(s.Points) == 0 { // a page must have a point, and the next one can skip the rest
		s.Points = []archive.Point{{Time: from, Code: archive.GapNoData}}
		if s.Next = max(s.Next, since); s.Next >= q.Until {
			s.Next = 0
		}
	}

	s.Buckets = slices.DeleteFunc(s.Buckets, func(b archive.Bucket) bool { return b.LastTime < since || b.Count > 0 && b.ReadTime < since })
	if len(s.Buckets) > 0 && s.Buckets[0].Count > 0 && s.Buckets[0].FirstTime < since {
		s.Buckets[0].Estimated = true
	}
}
