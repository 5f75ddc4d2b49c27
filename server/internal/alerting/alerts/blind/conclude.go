package blind

import (
	"slices"
	"time"

	"banyan/internal/liveness"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// minGroupOutage is how many MQTT devices of one source must become blind at once to count as a
// single outage.
const minGroupOutage = 5

// review is the result of one scan for a piece of equipment.
type review struct {
	*equipment
	due       map[*tracker]string // the values that are newly blind, with their causes
	nearlyDue []*tracker          // silent values that will soon be blind
	worsened  bool                // a further value has become blind
	released  bool                // it has left a group outage
	recovered bool                // one that was blind can be judged again
}

// Conclude ends a scan. It returns a finding for each piece of equipment that has or had a blind
// limit.
func (m *Monitor) Conclude() []Finding {
	bySource := map[equipmentKey][]*review{}
	for _, q := range m.equipment {
		if r := m.review(q); r != nil {
			key := equipmentKey{scope: q.scope, subject: q.source}
			bySource[key] = append(bySource[key], r)
		}
	}

	clear(m.imported)

	var found []Finding
	for source, reviews := range bySource {
		m.markNewlyBlind(reviews)
		m.releaseStragglers(reviews)
		found = append(found, m.findings(source, reviews)...)
	}
	if len(m.unsaved) > 0 {
		controller.Signal(m.save)
	}
	if len(m.unseeded) > 0 {
		controller.Signal(m.seed)
	}
	return found
}

// review advances the trackers of a piece of equipment. It returns nil if there is nothing to
// report.
func (m *Monitor) review(q *equipment) *review {
	since := q.condition.since
	c := m.conditionOf(q)
	if c.disabled {
		m.dropEquipment(q)
		return nil
	}

	r, isBlind := &review{equipment: q}, false
	for _, g := range q.groups {
		for _, t := range g.trackers {
			if !c.answers || c.since != since {
				t.present = false
			}
			m.applyObservation(r, t, m.observe(t, c))
			isBlind = isBlind || t.isReported() && !t.dropped
		}
		if len(g.trackers) == 0 && g.aliveScan != m.scan && g.overflowScan != m.scan {
			m.dropGroup(g)
		}
	}
	if len(q.groups) == 0 {
		m.dropEquipment(q)
		return nil
	}

	m.trackOutage(r, c)
	hasNews := r.recovered || len(r.due)+len(r.nearlyDue) > 0
	if !isBlind && q.outage.Told == "" && !hasNews {
		q.inGroupOutage = false
		return nil
	}
	return r
}

// applyObservation advances a tracker, and notes in r whether its value is due, nearly due or
// recovered.
func (m *Monitor) applyObservation(r *review, t *tracker, s observation) {
	if s.forget {
		m.drop(t)
		return
	}
	t.unseen += t.advance(m.now)
	if t.seenScan == m.scan || !r.condition.answers {
		t.unseen = 0
	}
	s = t.debounce(s, m.now)
	t.state = s.state
	t.Pass(0, s.state)
	if s.ended {
		t.accept()
	}
	if t.Told != "" && t.hasRecovered() {
		t.Told = ""
		r.recovered = r.recovered || !t.group.ofModel
	}

	length, allowed, cause := t.allowance(s, &r.condition)
	m.followImports(t)
	if m.needsHistory(t, length, allowed) {
		t.seeding = true
		m.unseeded = append(m.unseeded, t)
	}
	switch {
	case allowed == 0, t.seeding, !t.WasGood:
	case t.Told != "":
		t.Told = cause
	case t.group.ofModel:
		if length >= allowed && cause == causeSilent {
			t.Told = cause
		}
	case length >= allowed:
		if r.due == nil {
			r.due = map[*tracker]string{}
		}
		r.due[t] = cause
	case cause == causeSilent && length >= allowed*3/4:
		r.nearlyDue = append(r.nearlyDue, t)
	}

	if t.isUnneeded() {
		m.drop(t)
	} else {
		m.noteProgress(t, length, allowed)
	}
}

// isUnneeded reports whether a value no longer needs a tracker.
func (t *tracker) isUnneeded() bool {
	g := t.group
	needsItsRhythm := t.Rhythm != nil && !g.comesAndGoes()
	if t.isOutage() || t.state != liveness.Alive || needsItsRhythm {
		return false
	}
	return g.wildcard && t != g.representative && !t.HasPauses()
}

// trackOutage counts the time in which the equipment is down. An outage blinds its limits too, and
// the routes of those limits may not match the outage's own alert.
func (m *Monitor) trackOutage(r *review, c *condition) {
	t, s := r.outage, observation{}
	watched := r.watchedThroughOutage()
	switch {
	case len(watched) == 0:
		t.Accept()
		t.Told = ""
	case !c.outage.IsRoot():
		t.WasGood = true
		t.at = watched[0].at // its history has the earlier outages
		t.group.Author = watched[0].group.Author
		s = broken("its device is down")
		if _, stale := m.Tree.Staleness(r.subject); stale {
			s = broken("its site is unreachable")
		}
	case c.answers:
		s.state = liveness.Alive
	}

	wasBack := r.recovered
	m.applyObservation(r, t, s)
	for _, value := range watched { // the outage can be over before its values are back
		r.recovered = r.recovered && (wasBack || value.state == liveness.Alive)
	}
}

// watchedThroughOutage returns the values whose limits need an alert when their equipment is down.
// Checks are left out, because device-down covers them.
func (q *equipment) watchedThroughOutage() (watched []*tracker) {
	for _, g := range q.groups {
		for _, t := range g.trackers {
			relies := g.check == "" && !g.ofModel
			if relies && !t.missingFor && t.WasGood {
				watched = append(watched, t)
			}
		}
	}
	return watched
}

// needsHistory reports whether a tracker should now be seeded from its value's history. A pushed
// value is seeded at once, unless that would copy weeks of samples over a link. Any other is seeded
// only once it has a fault.
func (m *Monitor) needsHistory(t *tracker, length, allowed time.Duration) bool {
	if t.Seeded || t.seeding || t.group.Author == nil {
		return false
	}
	source, there := m.Tree.Lookup(t.group.equipment.source)
	own := there && controller.Own(&source)

	switch {
	case !own && !t.group.equipment.condition.answers:
		return false
	case own && t.Rhythm != nil:
		return true
	case !t.WasGood:
		return t.state != liveness.Alive && !t.isOutage()
	}
	return t.state == liveness.Broken && length >= allowed/2
}

// markNewlyBlind marks the values of one source that have just become blind. Sensors that fell
// silent together reach their limits one by one, so those that are nearly due are marked with the
// first.
func (m *Monitor) markNewlyBlind(reviews []*review) {
	anySilent := false
	var affected []*review
	for _, r := range reviews {
		for _, cause := range r.due {
			anySilent = anySilent || cause == causeSilent
		}
		_, isDown := r.due[r.outage]
		if !isDown && len(r.due)+len(r.nearlyDue) > 0 && r.subject != r.source {
			affected = append(affected, r)
		}
	}
	if !anySilent {
		affected = keepDue(affected)
	}
	together := len(affected) >= minGroupOutage
	for _, r := range affected {
		if together {
			r.inGroupOutage, r.fewSince = true, 0
		}
	}

	for _, r := range reviews {
		if len(r.due) == 0 && !(together && anySilent) {
			continue
		}
		for _, t := range r.nearlyDue {
			m.markBlind(r, t, causeSilent)
		}
		for t, cause := range r.due {
			m.markBlind(r, t, cause)
		}
	}
}

// releaseStragglers takes devices out of a group outage once most others have recovered and they
// have had time to report. Each then gets an alert of its own.
func (m *Monitor) releaseStragglers(reviews []*review) {
	members := slices.DeleteFunc(slices.Clone(reviews), func(r *review) bool { return !r.inGroupOutage })
	for _, r := range members {
		if len(members) >= minGroupOutage || r.fewSince == 0 {
			r.fewSince = m.now
		}
		wait := Grace
		for _, t := range r.blindValues() {
			if t.Rhythm != nil {
				wait = max(wait, 2*t.Rhythm.Period())
			}
		}
		if time.Duration(m.now-r.fewSince) >= wait {
			r.inGroupOutage = false
			r.released = true
			r.worsened = true
			r.fewSince = 0
			for _, t := range r.blindValues() {
				m.store(t)
			}
		}
	}
}

// keepDue returns the reviews that have a newly blind value.
func keepDue(all []*review) (due []*review) {
	for _, r := range all {
		if len(r.due) > 0 {
			due = append(due, r)
		}
	}
	return due
}

func (m *Monitor) markBlind(r *review, t *tracker, cause string) {
	t.Told = cause
	r.worsened = r.worsened || !t.isOutage()
	m.store(t)
}

// Accept makes the monitor forget the blind values of a finding, until each is good again. For the
// finding of many MQTT devices, it applies to all of them.
func (m *Monitor) Accept(scope, subject model.Path, ofMany bool) {
	for _, q := range m.equipment {
		named := q.subject == subject
		if ofMany {
			named = q.source == subject && q.inGroupOutage
		}
		if !named || q.scope != scope {
			continue
		}

		accepted := q.blindValues()
		if len(accepted) == 0 && q.outage.Told != "" {
			accepted = q.watchedThroughOutage()
		}
		for _, t := range accepted {
			t.accept()
			m.store(t)
		}
		q.inGroupOutage = false
	}
}

// blindValues returns the values that a finding reports as blind.
func (q *equipment) blindValues() (blind []*tracker) {
	for _, g := range q.groups {
		for _, t := range g.trackers {
			if t.isReported() {
				blind = append(blind, t)
			}
		}
	}
	return blind
}
