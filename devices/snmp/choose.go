package snmp

import (
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
)

// fallbackProfile is for devices that no other profile fits.
const fallbackProfile = "generic-snmp"

// settledAfter is the uptime by which a device is assumed to have started fully. Subagents register
// their objects some time after the master agent first answers.
const settledAfter = 10 * time.Minute

// identity is what a device reports in the system group.
type identity struct {
	description string
	objectID    string
	name        string
	uptime      time.Duration // 0 if not reported
}

const oidName oid = ".1.3.6.1.2.1.1.5.0"

// identify reads a device's system description, object ID, name and uptime.
func identify(ctx context.Context, s *session) (identity, error) {
	answers := make([]reading, 4)
	if err := s.getAny(ctx, []oid{oidDescr, oidObject, oidName, oidUptime + ".0"}, answers); err != nil {
		return identity{}, err
	}
	text := func(r reading) string {
		if r.form != octets {
			return ""
		}
		shown, _ := show(r.text, asText)
		return shown
	}
	id := identity{description: text(answers[0]), name: text(answers[2])}
	if answers[1].form == objectID {
		id.objectID = answers[1].text
	}
	if answers[3].form == ticks {
		id.uptime = tickDuration(answers[3].number)
	}
	return id, nil
}

// presence is a collector that records which subtrees of a device are not empty.
type presence []bool

func (presence) stamp(reading, time.Time) {}

func (p presence) collect(column int, _ string, _ reading) bool {
	p[column] = true
	return false
}

// choose returns the profiles whose conditions all hold for a device, or else the fallback. sure is
// false if probing one of the subtrees failed.
func choose(ctx context.Context, s *session, id identity, all []*profiles.Profile) (fitting []*profiles.Profile, sure bool, err error) {
	var subtrees []oid
	for _, p := range all {
		for _, o := range p.Driver.(*profileData).match.has {
			indexOrAppend(o, &subtrees)
		}
	}
	has := make(presence, len(subtrees))
	errs, err := s.walkColumns(ctx, subtrees, "", has)
	if err != nil {
		return nil, false, err
	}
	for _, p := range all {
		m := &p.Driver.(*profileData).match
		if _, fits := m.fits(id); fits && !slices.ContainsFunc(m.has, func(o oid) bool { return !has[slices.Index(subtrees, o)] }) {
			fitting = append(fitting, p)
		}
	}
	if at := slices.IndexFunc(all, func(p *profiles.Profile) bool { return p.Name == fallbackProfile }); at >= 0 && len(fitting) == 0 {
		fitting = append(fitting, all[at])
	}
	rank(fitting, id)
	return fitting, errs == nil, nil
}

// rank sorts profiles, best fit first: by priority, then by the length of the matching sysObjectID
// prefix, then by the number of conditions, then by name.
func rank(list []*profiles.Profile, id identity) {
	slices.SortFunc(list, func(a, b *profiles.Profile) int {
		x, _ := a.Driver.(*profileData).match.fits(id)
		y, _ := b.Driver.(*profileData).match.fits(id)
		return cmp.Or(y.compare(x), cmp.Compare(a.Name, b.Name))
	})
}

// score says how well a profile fits. The fields are compared in order.
type score struct{ priority, objectID, conditions int }

func (a score) compare(b score) int {
	return cmp.Or(cmp.Compare(a.priority, b.priority), cmp.Compare(a.objectID, b.objectID), cmp.Compare(a.conditions, b.conditions))
}

// fits reports whether the device matches one of the profile's object IDs or descriptions, if it
// lists any. A profile without conditions is never chosen automatically.
func (m *match) fits(id identity) (score, bool) {
	got := score{priority: m.priority, conditions: len(m.has)}
	named := false
	for _, o := range m.objectIDs {
		device := oid("." + id.objectID)
		if _, below := device.below(o); below || device == o {
			got.objectID = max(got.objectID, len(arcs(string(o))))
			named = true
		}
	}
	for _, d := range m.descriptions {
		if d.MatchString(id.description) {
			got.conditions++
			named = true
		}
	}
	if len(m.objectIDs)+len(m.descriptions) == 0 {
		return got, len(m.has) > 0
	}
	return got, named
}

// catalog returns all SNMP profiles that are available.
func (dr Driver) catalog() []*profiles.Profile {
	if dr.Profiles == nil {
		return nil
	}
	return dr.Profiles.All(Kind)
}

// redetectPolls is the number of polls after which a failed profile detection is repeated.
const redetectPolls = 3

// dueToDetect reports whether to repeat profile detection: after a restart, because the device may
// have been replaced; once more when it has started fully; after a failed detection; and when
// profile files have changed.
func (d *device) dueToDetect() bool {
	if d.fixedProfile {
		return false
	}
	finishedStarting := d.detectedEarly && tickDuration(d.clock.ticks) >= settledAfter
	retryDue := d.detectionIncomplete && d.polls%redetectPolls == 0
	if d.restarted || finishedStarting || retryDue {
		return true
	}
	return !slices.Equal(d.catalog, d.driver.catalog())
}

// detectProfiles detects which profiles fit the device, and returns ErrReshaped if they have changed.
func (d *device) detectProfiles(ctx context.Context) error {
	id, err := identify(ctx, d.session)
	if err != nil {
		return err
	}
	catalog, before := d.driver.catalog(), d.currentPlan()
	chosen, sure, err := choose(ctx, d.session, id, catalog)
	if err != nil {
		return err
	}
	if before != nil && id.objectID == d.objectID {
		chosen = keepFitting(chosen, before.chosen, catalog, id)
	}
	made, err := newPlan(chosen, d.driver.profileByName)
	if err != nil {
		return err
	}
	uptime := max(id.uptime, tickDuration(d.clock.ticks)) // the clock's value includes wraps
	d.objectID = id.objectID
	d.catalog = catalog
	d.detectionIncomplete = !sure
	d.restarted = false
	d.detectedEarly = uptime > 0 && uptime < settledAfter
	if before != nil && slices.Equal(made.parts, before.parts) && slices.Equal(made.problems, before.problems) {
		return nil
	}
	d.usePlan(made)
	return devices.ErrReshaped
}

// keepFitting adds the profiles that a device had before, if their files are unchanged. It ignores
// missing subtrees: after a restart a subagent may be late or down, and dropping its profile would
// remove its variables.
func keepFitting(chosen, had, catalog []*profiles.Profile, id identity) []*profiles.Profile {
	for _, p := range had {
		if _, fits := p.Driver.(*profileData).match.fits(id); fits && slices.Contains(catalog, p) && !slices.Contains(chosen, p) {
			chosen = append(slices.DeleteFunc(chosen, func(other *profiles.Profile) bool { return other.Name == fallbackProfile }), p)
		}
	}
	rank(chosen, id)
	return chosen
}
