package blind

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/liveness"
	"banyan/server/internal/core/controller"
)

// minTogether is how many MQTT devices of one source make one outage if they become blind at once.
const minTogether = 5

// review is what one look finds of a piece of equipment.
type review struct {
	*equipment
	due      map[*tracker]string // the values that are newly blind, with their causes
	nearly   []*tracker          // those whose silence will soon be too long
	isFresh  bool                // a further value has become blind
	released bool                // it no longer counts among many that became blind at once
	back     bool                // one that was blind can be judged again
}

// Conclude ends a look. It returns a finding for each piece of equipment that has or had a blind limit.
func (m *Monitor) Conclude() []Finding {
	bySource := map[equipmentKey][]*review{}
	for _, q := range m.equipment {
		if r := m.review(q); r != nil {
			key := equipmentKey{scope: q.scope, subject: q.source}
			bySource[key] = append(bySource[key], r)
		}
	}

	var found []Finding
	for source, reviews := range bySource {
		m.tell(reviews)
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

// review counts the time of a piece of equipment. It returns nil if there is nothing to say of it.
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
			m.follow(r, t, m.sight(t, c))
			isBlind = isBlind || t.isReported() && !t.dropped
		}
		if len(g.trackers) == 0 && g.alive != m.look && g.overflow != m.look {
			m.dropGroup(g)
		}
	}
	if len(q.groups) == 0 {
		m.dropEquipment(q)
		return nil
	}

	m.followOutage(r, c)
	hasNews := r.back || len(r.due)+len(r.nearly) > 0
	if !isBlind && q.outage.Told == "" && !hasNews {
		q.together = false
		return nil
	}
	return r
}

// follow applies a sighting to a tracker.
func (m *Monitor) follow(r *review, t *tracker, s sighting) {
	if s.forget {
		m.drop(t)
		return
	}
	t.unseen += t.advance(m.now)
	if t.seen == m.look || !r.condition.answers {
		t.unseen = 0
	}
	s = t.settle(s, m.now)
	t.state = s.state
	t.Pass(0, s.state)
	if s.ended {
		t.accept()
	}
	if t.Told != "" && t.isBack() {
		t.Told = ""
		r.back = r.back || !t.group.ofModel
	}

	length, allowed, cause := t.allowance(s, &r.condition)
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
		r.nearly = append(r.nearly, t)
	}

	if t.isSpare() {
		m.drop(t)
	} else {
		m.noteProgress(t, length, allowed)
	}
}

// isSpare reports whether a value needs no tracker any more.
func (t *tracker) isSpare() bool {
	g := t.group
	needsItsRhythm := t.Rhythm != nil && !g.comesAndGoes()
	if t.isOutage() || t.state != liveness.Alive || needsItsRhythm {
		return false
	}
	return g.wildcard && t != g.standIn && !t.HasPauses()
}

// followOutage counts the time in which the equipment is down. That blinds its limits too, and their
// routes need not take the alert of the outage.
func (m *Monitor) followOutage(r *review, c *condition) {
	t, s := r.outage, sighting{}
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

	wasBack := r.back
	m.follow(r, t, s)
	for _, value := range watched { // the outage can be over before its values are back
		r.back = r.back && (wasBack || value.state == liveness.Alive)
	}
}

// watchedThroughOutage returns the values whose limits rely on the outage of their equipment being told.
// A check has device-down for that.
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

// needsHistory reports whether a tracker should now learn from the past of its value. A rhythm does at
// once, unless that would copy weeks of samples over a link. Anything else waits until it matters.
func (m *Monitor) needsHistory(t *tracker, length, allowed time.Duration) bool {
	if t.Seeded || t.seeding || t.group.Author == nil {
		return false
	}
	source, there := m.Tree.Lookup(t.group.of.source)
	own := there && controller.Own(&source)

	switch {
	case !own && !t.group.of.condition.answers:
		return false
	case own && t.Rhythm != nil:
		return true
	case !t.WasGood:
		return t.state != liveness.Alive && !t.isOutage()
	}
	return t.state == liveness.Broken && length >= allowed/2
}

// tell marks the values of one source that are newly blind. Sensors that fell silent together reach
// their limits one by one, so those that are nearly there are told with the first.
func (m *Monitor) tell(reviews []*review) {
	anySilent := false
	var affected []*review
	for _, r := range reviews {
		for _, cause := range r.due {
			anySilent = anySilent || cause == causeSilent
		}
		_, isDown := r.due[r.outage]
		if !isDown && len(r.due)+len(r.nearly) > 0 && r.subject != r.source {
			affected = append(affected, r)
		}
	}
	if !anySilent {
		affected = keepDue(affected)
	}
	together := len(affected) >= minTogether
	for _, r := range affected {
		if together {
			r.together, r.fewSince = true, 0
		}
	}

	for _, r := range reviews {
		if len(r.due) == 0 && !(together && anySilent) {
			continue
		}
		for _, t := range r.nearly {
			m.markTold(r, t, causeSilent)
		}
		for t, cause := range r.due {
			m.markTold(r, t, cause)
		}
	}
}

// releaseStragglers gives the few devices that have not returned with the others an alert of their own,
// once they have had the time to report.
func (m *Monitor) releaseStragglers(reviews []*review) {
	members := slices.DeleteFunc(slices.Clone(reviews), func(r *review) bool { return !r.together })
	for _, r := range members {
		if len(members) >= minTogether || r.fewSince == 0 {
			r.fewSince = m.now
		}
		wait := Grace
		for _, t := range r.told() {
			if t.Rhythm != nil {
				wait = max(wait, 2*t.Rhythm.Period())
			}
		}
		if time.Duration(m.now-r.fewSince) >= wait {
			r.together = false
			r.released = true
			r.isFresh = true
			r.fewSince = 0
			for _, t := range r.told() {
				m.store(t)
			}
		}
	}
}

func keepDue(all []*review) (due []*review) {
	for _, r := range all {
		if len(r.due) > 0 {
			due = append(due, r)
		}
	}
	return due
}

func (m *Monitor) markTold(r *review, t *tracker, cause string) {
	t.Told = cause
	r.isFresh = r.isFresh || !t.isOutage()
	m.store(t)
}

// Accept makes the monitor forget the blind values of a finding, until each is good again. For the
// finding of many MQTT devices, it applies to all of them.
func (m *Monitor) Accept(scope, subject model.Path, ofMany bool) {
	for _, q := range m.equipment {
		named := q.subject == subject
		if ofMany {
			named = q.source == subject && q.together
		}
		if !named || q.scope != scope {
			continue
		}

		accepted := q.told()
		if len(accepted) == 0 && q.outage.Told != "" {
			accepted = q.watchedThroughOutage()
		}
		for _, t := range accepted {
			t.accept()
			m.store(t)
		}
		q.together = false
	}
}

// told returns the blind values.
func (q *equipment) told() (blind []*tracker) {
	for _, g := range q.groups {
		for _, t := range g.trackers {
			if t.isReported() {
				blind = append(blind, t)
			}
		}
	}
	return blind
}
