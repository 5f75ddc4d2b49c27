package snmp

import (
	"math"
	"regexp"
	"slices"
	"time"

	"banyan/devices"
	"banyan/model"
)

// Indexes in healthVariables.
const (
	healthCPU = iota
	healthMemory
	healthTemperature
	healthFans
	healthPowerSupplies
)

// healthVariable is a variable that has the same name and unit on the devices of all vendors.
type healthVariable struct {
	model.Variable
	low, high float64 // valid range; a value outside it is a vendor's "no value" marker, not a measurement
	all       bool    // all sources count, not only the first that has a value
	lowest    bool    // of several values the lowest is the worst
}

var healthVariables = [...]healthVariable{
	{high: 100, Variable: model.Variable{Name: "cpu_percent", Type: model.TypeFloat64, Unit: "%", Description: "CPU utilization: the average of all cores, or that of the busiest module."}},
	{high: 100, Variable: model.Variable{Name: "memory_used_percent", Type: model.TypeFloat64, Unit: "%", Description: "Memory in use on the fullest module, without buffers and caches where the device reports them."}},
	{low: -100, high: 200, all: true, Variable: model.Variable{Name: "temperature", Type: model.TypeFloat64, Unit: "°C", Description: "The highest temperature of any working sensor."}},
	{high: 2, all: true, Variable: model.Variable{Name: "fan_status", Type: model.TypeString, Description: "The worst state of any installed fan: ok, warning or failed."}},
	{high: 2, all: true, Variable: model.Variable{Name: "power_supply_status", Type: model.TypeString, Description: "The worst state of any installed power supply: ok, warning or failed."}},
	{high: 100, lowest: true, Variable: model.Variable{Name: "battery_charge", Type: model.TypeFloat64, Unit: "%", Description: "Remaining battery charge."}},
	{high: 1e9, lowest: true, Variable: model.Variable{Name: "battery_runtime", Type: model.TypeDuration, Description: "How long the battery will last at the present load."}},
	{high: 2, all: true, Variable: model.Variable{Name: "battery_health", Type: model.TypeString, Description: "The state of the battery: ok, warning (low, or to be replaced) or failed."}},
	{high: 1, all: true, Variable: model.Variable{Name: "on_battery", Type: model.TypeBool, Description: "Whether the load runs on battery."}},
}

var statusNames = [...]string{"ok", "warning", "failed"}

// tally accumulates one source's values during one poll. States are counted by their level.
type tally struct {
	*source
	count       int
	sum, worst  float64
	used, total float64 // usage of the fullest row
	cache       float64 // total of the reclaimable rows
	incomplete  bool    // something that could change the result was unreadable
	invalid     bool    // a value was out of range, or an unknown state
}

// add accumulates one row, or the device's points.
func (t *tally) add(get getter) {
	cached, known := t.reclaimable.holds(get)
	admitted, sure := t.guard.admits(get)
	switch {
	case !known || !sure:
		t.incomplete = true
	case cached:
		amount, _ := t.number(get, *t.source.used)
		t.cache += amount
	case !admitted:
	case t.levels != nil:
		t.addState(get)
	case t.value == nil:
		t.addMemory(get)
	default:
		t.addNumber(get)
	}
}

// read returns a value if it is good and not to be ignored. Otherwise it records the reason.
func (t *tally) read(get getter, r ref) (model.Value, bool) {
	v, q := get(r)
	switch {
	case !v.IsNone() && t.ignore != nil && t.ignore.MatchString(v.String()), q == qualityUnsupported:
	case q == model.QualityGood:
		return v, true
	case q.Reason == model.ReasonRange:
		t.invalid = true
	default:
		t.incomplete = true
	}
	return v, false
}

func (t *tally) number(get getter, r ref) (float64, bool) {
	switch v, ok := t.read(get, r); {
	case !ok:
		return 0, false
	case v.Type() == model.TypeInt64:
		return float64(v.Int64()), true
	case v.Type() == model.TypeDuration:
		return v.Duration().Seconds(), true
	default:
		return v.Float64(), true
	}
}

func (t *tally) addNumber(get getter) {
	n, ok := t.number(get, *t.value)
	if !ok {
		return
	}
	fahrenheit, known := t.fahrenheit.holds(get)
	if !known {
		t.incomplete = true
		return
	}
	if fahrenheit {
		n = celsius(n)
	}
	t.record(n)
}

func (t *tally) addState(get getter) {
	if v, ok := t.read(get, *t.value); ok {
		level := slices.IndexFunc(t.levels, func(p *regexp.Regexp) bool { return p != nil && p.MatchString(v.String()) })
		if len(t.levels) == 2 && t.levels[1] != nil && t.levels[1].MatchString(v.String()) {
			level = 1 // true takes precedence, so that false can be ".*"
		}
		t.incomplete = t.incomplete || level < 0 // a part in an unknown state may be a failed one
		t.record(float64(level))
	}
}

func (t *tally) addMemory(get getter) {
	complete := true
	amount := func(r *ref) float64 {
		if r == nil {
			return 0
		}
		n, ok := t.number(get, *r)
		complete = complete && ok
		return n
	}
	used := amount(t.source.used)
	total := amount(t.source.total)
	free := 0.0
	for i, r := range t.free {
		if _, q := get(r); i == 0 || q != qualityUnsupported { // not every system has buffers and caches
			free += amount(&r)
		}
	}
	switch {
	case t.source.total == nil:
		total = used + free
	case t.source.used == nil:
		used = total - free
	}
	if complete && total > 0 && t.record(100*used/total) {
		t.used, t.total = used, total
	}
}

// record counts a number, and reports whether it is the worst so far.
func (t *tally) record(n float64) bool {
	h := &healthVariables[t.variable]
	if !(n >= h.low && n <= h.high) {
		t.invalid = true
		return false
	}
	t.count++
	t.sum += n
	if t.count > 1 && !h.worse(n, t.worst) {
		return false
	}
	t.worst = n
	return true
}

func (h *healthVariable) worse(a, b float64) bool { return a != b && a < b == h.lowest }

func (t *tally) result() float64 {
	switch {
	case t.average:
		return t.sum / float64(t.count)
	case t.cache > 0 && t.cache <= t.used: // if the cache exceeds the used memory, the agent has already subtracted it
		return 100 * (t.used - t.cache) / t.total
	}
	return t.worst
}

// summarize returns the value of a health variable. A result from incomplete readings is uncertain,
// unless nothing that is missing could make it worse.
func summarize(variable int, tallies []tally) (model.Value, model.Quality) {
	h := &healthVariables[variable]
	n := 0.0
	found := false
	incomplete := false
	invalid := false
	for i := range tallies {
		t := &tallies[i]
		if t.variable != variable || found && !h.all {
			continue
		}
		incomplete, invalid = incomplete || t.incomplete, invalid || t.invalid
		if t.count > 0 && (!found || h.worse(t.result(), n)) {
			n, found = t.result(), true
		}
	}
	quality := model.QualityGood
	switch {
	case !found && invalid:
		return model.Value{}, model.Quality{Level: model.Bad, Reason: model.ReasonRange}
	case !found && incomplete:
		return model.Value{}, qualityFailed
	case !found:
		return model.Value{}, qualityUnsupported
	case incomplete && (n < h.high || h.lowest):
		quality = model.Quality{Level: model.Uncertain, Reason: model.ReasonFailed}
	}
	switch h.Type {
	case model.TypeString:
		return model.String(statusNames[int(n)]), quality
	case model.TypeBool:
		return model.Bool(n == 1), quality
	case model.TypeDuration:
		return model.Duration(time.Duration(n * float64(time.Second))), quality
	}
	return model.Float64(math.Round(n*100) / 100), quality
}

// tallyRow feeds a table row to the health sources that read it. With a nil table it feeds the
// device's points instead. A table with a nil row stands for rows that could not be read.
func (d *device) tallyRow(t *tableState, row []devices.Update) {
	get := func(r ref) (model.Value, model.Quality) {
		if r.point == nil {
			return row[r.column].Value, row[r.column].Quality
		}
		u := &d.current[d.plan.pointAt[r.point]]
		return u.Value, u.Quality
	}
	d.selector.observe(t, row, get)
	for i := range d.tallies {
		one := &d.tallies[i]
		readsPoints := t == nil && one.table == nil
		readsTable := t != nil && one.table == t.declared
		switch {
		case readsPoints, readsTable && row != nil:
			one.add(get)
		case readsTable:
			one.incomplete = true
		}
	}
}

// healthNote is the variable that says that nothing is known about a device's health.
var healthNote = model.Variable{Name: "health_note", Type: model.TypeString, Description: "Says so if no profile gives health values for this device; otherwise empty."}

const noHealth = "No profile gives health values for this device, so its hardware is not checked. Add a profile for it, or check the agent's view."

// appendHealth appends the health variables and selects the checks, once all tables have been read.
func (d *device) appendHealth(batch []devices.Update, p *plan, at model.Time) []devices.Update {
	note := noHealth
	if d.selectChecks(p) {
		note = ""
	}
	for i, variable := range p.health {
		v, q := summarize(variable, d.tallies)
		if q != qualityUnsupported {
			note = ""
		}
		batch = append(batch, devices.Update{Variable: p.firstHealth + i, Value: v, Quality: q, Source: at})
	}
	if p.hasHealthNote {
		batch = append(batch, devices.Update{Variable: p.firstHealth + len(p.health), Value: model.String(note), Source: at})
	}
	return batch
}
