package snmp

import (
	"slices"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/internal/text/lazyregexp"
	"banyan/model"
)

const (
	// missingAfter is how long a part may be unlisted before it counts as missing. Agents leave out
	// rows for a moment while they rebuild a table.
	missingAfter = time.Minute
	// missingAfterStart replaces it for a part that the device has not listed since the node started.
	missingAfterStart = 15 * time.Second
	// startingFor is the uptime below which no part counts as missing, because stack members and
	// line cards start later than the agent.
	startingFor = 10 * time.Minute

	stateMissing = "missing"
	isMissing    = `(value == "` + stateMissing + `")`
	// isAbsent holds for the states with which devices, and this driver, report an empty slot.
	isAbsent = `(value in ["` + stateMissing + `", "notPresent", "notpresent", "absent", "entityAbsent", "fault_absent", "empty", "noDisk"])`
)

// removable names the checks on parts whose loss is a fault.
var removable = []string{"fan", "power-supply", "disk", "raid"}

// redundancy is the check on the members of a stack or a cluster, whose loss is a fault too.
const redundancy = "redundancy"

// slotAndPort matches the names of ports on stack members and line cards, such as Gi2/0/1, 10GE2/0/1,
// 2:1, 2/A1, 2/g1 and "Unit: 2 Slot: 0 Port: 1 Gigabit - Level". Other interfaces are not kept, because
// many come and go in normal operation.
var slotAndPort = lazyregexp.New(`^(?:(?:\d*[A-Za-z-]+ ?)?\d+(?:/[A-Za-z]{0,3}\d+)+(?::\d+)?|\d+(?::\d+)+|(?i:unit):? ?\d+.* (?i:port):? ?\d+.*)$`)

// missingParts holds the hardware parts that the device no longer lists. For vanishedFor they keep
// their children, and with them their alerts and what their checks have learned.
type missingParts struct {
	states   []int // the variables that show the loss; empty if the table does not keep missing parts
	parts    []part
	recalled bool // the children stored before the node's start have been looked up
}

// stateVariables returns the variables of a table that hold the state of a removable part.
func (pl *plan) stateVariables(t *tablePlan) (states []int) {
	if t.isInterfaces {
		return []int{ifColumns.oper}
	}
	var members []int
	for _, c := range pl.candidates {
		switch at := t.schema.VariableIndex(c.Variable); {
		case c.table != t.declared || at < 0 || t.schema.Variables[at].Type != model.TypeString:
		case slices.Contains(removable, c.Name):
			states = append(states, at)
		case c.Name == redundancy && c.Transient == "":
			members = append(members, at)
		}
	}
	if len(states) == 0 { // one check is enough to report a loss
		return members[:min(len(members), 1)]
	}
	return states
}

// alertOnLoss changes a check on a removable part, so that it fails when a part that was installed
// is absent. Other checks on the same variable are changed to ignore the state "missing", which
// does not come from the device.
func (d *device) alertOnLoss(c *profiles.DeviceCheck) {
	c.Replaceable = slices.ContainsFunc(d.tables, func(t *tableState) bool {
		return !t.isInterfaces && t.declared.Name == c.Table && len(t.missing.states) > 0
	})
	switch {
	case !slices.ContainsFunc(d.tables, func(t *tableState) bool {
		return !t.isInterfaces && t.declared.Name == c.Table && slices.Contains(t.missing.states, t.schema.VariableIndex(c.Variable))
	}): // the check is not on a state variable
	case c.Name == redundancy || slices.Contains(removable, c.Name) && c.Learn != "":
		c.Learn = profiles.All("!"+isMissing, c.Learn)
		c.Critical.When = profiles.Any(isMissing, c.Critical.When)
		if c.Where != "" {
			c.Where = profiles.Any(isMissing, c.Where)
		}
		if c.Unless != "" {
			c.Unless = profiles.All("!"+isMissing, c.Unless)
		}
		if c.Warning.When != "" {
			c.Warning.When = profiles.All("!"+isMissing, c.Warning.When)
		}
	case !slices.Contains(removable, c.Name):
		c.Unless = profiles.Any(isMissing, c.Unless)
	default:
		c.Learn = profiles.All("!"+isAbsent, c.Where)
		c.Critical.When = profiles.Any(isAbsent, c.Critical.When)
		if c.Where != "" {
			c.Where = profiles.Any(isAbsent, c.Where)
		}
		if c.Warning.When != "" {
			c.Warning.When = profiles.All("!"+isAbsent, c.Warning.When)
		}
	}
}

// hasStoredParts reports whether the table has children from before the node's start, which may be
// missing parts. Only its first call can return true.
func (t *tableState) hasStoredParts(to devices.Publisher) bool {
	if t.missing.recalled || len(t.missing.states) == 0 {
		return false
	}
	t.missing.recalled = true
	return slices.ContainsFunc(devices.StoredChildren(to), func(c devices.StoredChild) bool { return c.Segment == t.declared.Name })
}

func expired(p part, now time.Time) bool { return !p.lost.IsZero() && now.Sub(p.lost) > vanishedFor }

// keepMissing decides which of the parts without a row are kept. Each new row counts as the
// replacement for one of them, because a part may come back under any name. A new port replaces only
// a port that disappeared in the same poll, as when a port is split.
func (t *tableState) keepMissing(d *device, m *matching, taken map[string]bool) {
	now := d.session.now()
	stays := func(p part) bool {
		if len(t.missing.states) == 0 {
			return false
		}
		return !t.isInterfaces || slotAndPort.MatchString(p.name) && d.filter.shows(p.name)
	}
	added := 0
	for i, was := range m.was {
		if was == nil && stays(m.now[i]) {
			added++
		}
	}
	var missing []part
	for i, p := range m.before {
		present := m.used[&m.before[i]] || taken[p.label]
		switch {
		case present || !stays(p) || expired(p, now):
		case added > 0 && (p.lost.IsZero() || !t.isInterfaces):
			added--
		case len(missing) < t.maxRows:
			if p.lost.IsZero() && p.row == nil { // restored after a restart: an existing alert is unknown until then, so wait less
				p.lost = now.Add(missingAfterStart - missingAfter)
			} else if p.lost.IsZero() {
				p.lost = now
			}
			missing = append(missing, p)
		}
	}
	t.missing.parts = missing
}

// missingBatch returns the updates for a missing part. Until its loss is certain, all values are bad.
func (t *tableState) missingBatch(p part, now time.Time) []devices.Update {
	batch := t.failedBatch()
	deviceStarting := t.clock.ticks > 0 && tickDuration(t.clock.ticks) < startingFor
	if t.partial || now.Sub(p.lost) < missingAfter || deviceStarting {
		return batch
	}
	for i := range batch {
		switch {
		case !slices.Contains(t.missing.states, i):
			batch[i].Quality = qualityUnsupported
		case t.isInterfaces:
			batch[i].Value = model.String("notPresent")
			batch[i].Quality = model.QualityGood
		default:
			batch[i].Value = model.String(stateMissing)
			batch[i].Quality = model.QualityGood
		}
	}
	return batch
}
