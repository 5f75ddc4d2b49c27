package snmp

import (
	"slices"
	"sync/atomic"

	"banyan/devices"
	"banyan/model"
	"banyan/profiles"
)

var _ devices.Checked = (*device)(nil)

// candidate is a check that the profiles of a plan have. Whether it applies depends on what the
// device answers.
type candidate struct {
	profiles.DeviceCheck
	source  int             // index in the plan's sources; -1 for one from a checks section
	summary bool            // it watches the health variable, because its source is not shown
	table   *profiles.Table // nil for a point
	value   ref

	separate bool // it displaces no fallback
}

// gatherChecks lists the candidates of a plan, fallbacks last. A check on a point or table that
// another profile's has replaced is left out.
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
		c.Added, c.separate = s.profile.Adds(s.check), s.separate
		if s.table == nil && !shown(s.value.point) {
			whole := summaryCheck(s.variable)
			c.Variable, c.Where, c.summary = whole.Variable, "", true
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
	pl.keepNotifying()
	preferred := slices.DeleteFunc(slices.Clone(pl.candidates), func(c candidate) bool { return c.Fallback })
	pl.candidates = append(preferred, slices.DeleteFunc(pl.candidates, func(c candidate) bool { return !c.Fallback })...)
}

// keepNotifying takes the mark Added from the checks on a table that has replaced one with a released
// check of the same name. Otherwise an upgrade would silence what has notified before.
func (pl *plan) keepNotifying() {
	for _, part := range pl.parts {
		declared := slices.Clone(part.Checks)
		for _, s := range part.Driver.(*extras).health {
			if s.check != nil {
				declared = append(declared, *s.check)
			}
		}
		for i := range pl.candidates {
			c := &pl.candidates[i]
			own := slices.IndexFunc(part.Tables, func(t profiles.Table) bool { return t.Name == c.Table })
			if own >= 0 && c.table != &part.Tables[own] {
				c.Added = c.Added && !slices.ContainsFunc(declared, func(old profiles.DeviceCheck) bool {
					return old.Name == c.Name && old.Table == c.Table && !part.Adds(&old)
				})
			}
		}
	}
}

// watch selects the checks of one device. Only polls use it, apart from checks.
type watch struct {
	plan     *plan
	states   []candidateState
	outcomes []bool // what the present checks were made from
	checks   atomic.Pointer[[]profiles.DeviceCheck]
}

// candidateState is what polls have found out about a candidate.
type candidateState struct {
	valued bool // its variable has had a value
	alone  int  // consecutive polls in which a fallback has shown a fault that no other source has
	hold   int  // polls for which a fallback still applies because of such a fault
}

// confirmPolls is how many polls a fallback source must report a fault that no other source explains
// before its check applies. The check stays for as many polls afterwards, so that its alert can clear.
const confirmPolls = 2

// Checks returns the checks as of the last complete poll.
func (d *device) Checks() (checks []profiles.DeviceCheck, known bool) {
	if list := d.watch.checks.Load(); list != nil {
		return *list, true
	}
	return nil, false
}

func (w *watch) begin(p *plan) {
	w.plan = p
	w.states = make([]candidateState, len(p.candidates))
	w.outcomes = nil
	for i := range w.states {
		w.states[i].alone = confirmPolls - 1 // an alert from before a restart needs its check at once
	}
}

// see notes which candidates of the checks sections have a value in a row, or with a nil table in
// the device's points.
func (w *watch) see(t *tableState, row []devices.Update, get getter) {
	for i := range w.states {
		c, s := &w.plan.candidates[i], &w.states[i]
		if s.valued || c.source >= 0 || c.summary {
			continue
		}
		onPoints := t == nil && c.table == nil
		if onPoints || row != nil && c.table == t.declared {
			_, q := get(c.value)
			s.valued = q.Level != model.Bad
		}
	}
}

// selectChecks updates the device's checks after a poll, and reports whether a check of a profile
// has found a value. Of the fallbacks of one name, only those apply that have no predecessor with
// values, or that show a fault which the predecessors do not.
func (d *device) selectChecks(p *plan) (valued bool) {
	w := &d.watch
	points := func(r ref) (model.Value, model.Quality) {
		u := &d.current[p.pointAt[r.point]]
		return u.Value, u.Quality
	}
	outcomes := make([]bool, len(p.candidates), len(w.outcomes)+len(p.candidates)+1)
	covered, faulty := map[string]bool{}, map[string]bool{}
	for i := range p.candidates {
		c, s, fault := &p.candidates[i], &w.states[i], false
		if c.source >= 0 {
			t := &d.tallies[c.source]
			s.valued, fault = s.valued || t.count > 0, t.levels != nil && t.worst > 0
			outcomes = t.pointClauses(outcomes, points)
		}
		s.note(fault, faulty[c.Name])
		outcomes[i] = !c.Fallback || !covered[c.Name] || s.hold > 0
		if outcomes[i] && !c.separate {
			covered[c.Name], faulty[c.Name] = covered[c.Name] || s.valued, faulty[c.Name] || fault
		}
		valued = valued || s.valued && !slices.Contains(notHardware, c.Name)
	}
	if outcomes = append(outcomes, true); !slices.Equal(outcomes, w.outcomes) {
		list := d.listChecks(p, outcomes, points)
		w.outcomes = outcomes
		w.checks.Store(&list)
	}
	return valued
}

// notHardware are the checks of profiles that say nothing about the health of the device itself.
var notHardware = []string{"access-point", "bgp-peer", "licence", "link-monitor", "ospf-neighbour", "virtual-server", "vpn-tunnel", "process", "windows-service"}

func (s *candidateState) note(fault, explained bool) {
	s.alone++
	if !fault || explained {
		s.alone = 0
	}
	if s.hold = max(0, s.hold-1); s.alone >= confirmPolls || fault && s.hold > 0 {
		s.hold = confirmPolls + 1
	}
}

// listChecks makes the checks: those of the profiles first, so that they can replace the driver's.
func (d *device) listChecks(p *plan, applies []bool, points getter) []profiles.DeviceCheck {
	var list []profiles.DeviceCheck
	displaced := map[string]bool{} // released fallbacks with values: what applies in their place must notify as they did
	for i, c := range p.candidates {
		if !applies[i] && !c.Added && d.watch.states[i].valued {
			displaced[c.Name] = true
		}
	}
	for i, c := range p.candidates {
		switch c.Added = c.Added && !displaced[c.Name]; {
		case !applies[i]:
		case c.source >= 0 && !c.summary:
			list = widen(list, p.sources[c.source].conditioned(c.DeviceCheck, points))
		default:
			list = append(list, c.DeviceCheck)
		}
	}
	for i := range list {
		d.watchLoss(&list[i])
	}
	for _, c := range deviceChecks() {
		// A profile's own point may have the name of a health variable, and mean something else.
		if at := p.schema.VariableIndex(c.Variable); at >= 0 && (at < ownVariables || at >= p.firstHealth) {
			list = append(list, c)
		}
	}
	if slices.ContainsFunc(d.tables, func(t *tableState) bool { return t.usage }) {
		list = append(list, portChecks()...)
	}
	if len(d.processes.names) > 0 {
		list = append(list, devices.ProcessCheck())
	}
	return list
}

// widen appends a check, or adds its rows to an earlier one that differs in nothing else. Of two
// checks of one name on one variable, only the first would count.
func widen(list []profiles.DeviceCheck, c profiles.DeviceCheck) []profiles.DeviceCheck {
	for i, earlier := range list {
		if earlier.Where, earlier.Fallback = c.Where, c.Fallback; earlier == c && c.Where != "" && list[i].Where != "" {
			list[i].Where = profiles.Any(list[i].Where, c.Where)
			return list
		}
	}
	return append(list, c)
}
