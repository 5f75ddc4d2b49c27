package snmp

import (
	"slices"
	"sync/atomic"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
)

var _ devices.Checked = (*device)(nil)

// candidate is an alert check that one of the plan's profiles defines. Whether it applies depends
// on what the device answers. A fallback candidate, typically from a standard MIB, applies only if
// no preferred candidate of the same name has values; see selectChecks.
type candidate struct {
	profiles.DeviceCheck
	source  int             // index in the plan's health sources; -1 for a check from a checks section
	summary bool            // it checks the health variable, because the source's own point is not published
	table   *profiles.Table // nil for a point
	value   ref             // the point or column that it checks

	separate bool // it never replaces a fallback
}

// gatherChecks lists the candidates of a plan, fallbacks last. It omits checks on a point or table
// that was replaced by one of the same name from another profile.
func (pl *plan) gatherChecks() {
	shown := func(p *profiles.Point) bool {
		at, read := pl.pointAt[p]
		return read && pl.points[at].variable >= 0
	}
	for i, s := range pl.sources {
		if s.check == nil {
			continue
		}
		c := candidate{DeviceCheck: *s.check, source: i, table: s.table, value: *s.value}
		c.separate = s.separate
		if s.table == nil && !shown(s.value.point) {
			whole := summaryCheck(s.variable)
			c.Variable = whole.Variable
			c.Where = ""
			c.summary = true
			if s.variable != healthTemperature {
				c.Warning, c.Critical = whole.Warning, whole.Critical
			}
			// The point may be hidden by another profile's point for the same sensor.
			c.Fallback = c.Fallback || s.value.point.Name != whole.Variable
		}
		pl.candidates = append(pl.candidates, c)
	}

	for _, part := range pl.parts {
		for _, check := range part.Checks {
			c := candidate{DeviceCheck: check, source: -1}
			if at := slices.IndexFunc(part.Tables, func(t profiles.Table) bool { return t.Name == check.Table }); at >= 0 {
				c.table = &part.Tables[at]
			}
			var declared *profiles.Point
			c.value, declared = scope{c.table, part}.resolve(&profiles.Source{}, "", check.Variable)
			// The state of a temperature sensor does not replace thresholds on its reading.
			c.separate = c.Name == partChecks[healthTemperature] && declared != nil && declared.Values != nil
			c.summary = c.table == nil && slices.ContainsFunc(part.Derived, func(v model.Variable) bool { return v.Name == check.Variable })
			onShownPoint := c.summary || c.table == nil && shown(declared)
			if onShownPoint || slices.ContainsFunc(pl.tables, func(t *tablePlan) bool { return t.declared == c.table }) {
				pl.candidates = append(pl.candidates, c)
			}
		}
	}

	preferred := slices.DeleteFunc(slices.Clone(pl.candidates), func(c candidate) bool { return c.Fallback })
	pl.candidates = append(preferred, slices.DeleteFunc(pl.candidates, func(c candidate) bool { return !c.Fallback })...)
}

// checkSelector holds the state from which the checks of one device are selected. Only polls use
// it, except for the field checks.
type checkSelector struct {
	plan     *plan
	states   []candidateState
	outcomes []bool // the decisions from which checks was built
	checks   atomic.Pointer[[]profiles.DeviceCheck]
}

// candidateState is what polls have found out about a candidate.
type candidateState struct {
	hasValue         bool // its variable has had a value
	unexplainedPolls int  // consecutive polls in which a fallback has shown a fault that no other source has
	holdPolls        int  // remaining polls for which a fallback still applies because of such a fault
}

// confirmPolls is how many polls a fallback source must report a fault that no other source explains
// before its check applies. The check stays for as many polls afterwards, so that its alert can clear.
const confirmPolls = 2

// Checks returns the checks as of the last complete poll.
func (d *device) Checks() (checks []profiles.DeviceCheck, known bool) {
	if list := d.selector.checks.Load(); list != nil {
		return *list, true
	}
	return nil, false
}

func (w *checkSelector) begin(p *plan) {
	w.plan = p
	w.states = make([]candidateState, len(p.candidates))
	w.outcomes = nil
	for i := range w.states {
		w.states[i].unexplainedPolls = confirmPolls - 1 // an alert from before a restart needs its check at once
	}
}

// observe records which candidates from checks sections have a value in a row. With a nil table it
// does so for the device's points.
func (w *checkSelector) observe(t *tableState, row []devices.Update, get getter) {
	for i := range w.states {
		c, s := &w.plan.candidates[i], &w.states[i]
		if s.hasValue || c.source >= 0 || c.summary {
			continue
		}
		onPoints := t == nil && c.table == nil
		if onPoints || row != nil && c.table == t.declared {
			_, q := get(c.value)
			s.hasValue = q.Level != model.Bad
		}
	}
}

// selectChecks updates the device's checks after a poll, and reports whether any hardware check of
// a profile has had a value. A fallback applies only if no earlier candidate of the same name has
// values, or if it shows a fault that the earlier ones do not.
func (d *device) selectChecks(p *plan) (valued bool) {
	w := &d.selector
	points := func(r ref) (model.Value, model.Quality) {
		u := &d.current[p.pointAt[r.point]]
		return u.Value, u.Quality
	}
	outcomes := make([]bool, len(p.candidates), len(w.outcomes)+len(p.candidates)+1)
	covered, faulty := map[string]bool{}, map[string]bool{}
	for i := range p.candidates {
		c := &p.candidates[i]
		s := &w.states[i]
		fault := false
		if c.source >= 0 {
			t := &d.tallies[c.source]
			s.hasValue = s.hasValue || t.count > 0
			fault = t.levels != nil && t.worst > 0
			outcomes = t.pointClauses(outcomes, points)
		}
		s.recordFault(fault, faulty[c.Name])
		outcomes[i] = !c.Fallback || !covered[c.Name] || s.holdPolls > 0
		if outcomes[i] && !c.separate {
			covered[c.Name] = covered[c.Name] || s.hasValue
			faulty[c.Name] = faulty[c.Name] || fault
		}
		valued = valued || s.hasValue && !slices.Contains(notHardware, c.Name)
	}

	// Rebuild the list only if a decision has changed. The last element also forces the first build.
	if outcomes = append(outcomes, d.hasStalled); !slices.Equal(outcomes, w.outcomes) {
		list := d.listChecks(p, outcomes, points)
		w.outcomes = outcomes
		w.checks.Store(&list)
	}
	return valued
}

// notHardware lists the profile checks that say nothing about the health of the device itself.
var notHardware = []string{"access-point", "bgp-peer", "licence", "link-monitor", "ospf-neighbour", "virtual-server", "vpn-tunnel", "process", "windows-service",
	"restart-loop", "host-clock"}

// recordFault updates the counters after a poll. explained means that an earlier candidate of the
// same name shows a fault too.
func (s *candidateState) recordFault(fault, explained bool) {
	s.unexplainedPolls++
	if !fault || explained {
		s.unexplainedPolls = 0
	}
	if s.holdPolls = max(0, s.holdPolls-1); s.unexplainedPolls >= confirmPolls || fault && s.holdPolls > 0 {
		s.holdPolls = confirmPolls + 1
	}
}

// listChecks builds the list of checks. Those of the profiles come first, so that they can replace
// the driver's own.
func (d *device) listChecks(p *plan, applies []bool, points getter) []profiles.DeviceCheck {
	var list []profiles.DeviceCheck
	for i, c := range p.candidates {
		switch {
		case !applies[i]:
		case c.source >= 0 && !c.summary:
			list = appendOrMerge(list, p.sources[c.source].withConditions(c.DeviceCheck, points))
		default:
			list = append(list, c.DeviceCheck)
		}
	}
	for i := range list {
		d.alertOnLoss(&list[i])
	}

	for _, c := range deviceChecks() {
		// A profile's own point may have the name of a health variable, and mean something else.
		if at := p.schema.VariableIndex(c.Variable); at >= 0 && (at < ownVariables || at >= p.firstHealth) {
			list = append(list, c)
		}
	}
	if slices.ContainsFunc(d.tables, func(t *tableState) bool { return t.isInterfaces }) {
		list = append(list, portChecks()...)
	}
	if len(d.processes.names) > 0 {
		list = append(list, devices.ProcessChecks()...)
	}
	if d.hasStalled {
		list = append(list, stallCheck)
	}
	return list
}

// appendOrMerge appends a check. If an earlier one differs only in the rows that it applies to, it
// extends that one instead, because only the first of two such checks would count.
func appendOrMerge(list []profiles.DeviceCheck, c profiles.DeviceCheck) []profiles.DeviceCheck {
	for i, earlier := range list {
		earlier.Where, earlier.Fallback = c.Where, c.Fallback
		if earlier == c && c.Where != "" && list[i].Where != "" {
			list[i].Where = profiles.Any(list[i].Where, c.Where)
			return list
		}
	}
	return append(list, c)
}
