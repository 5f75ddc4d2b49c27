package snmp

import (
	"slices"
	"strconv"
	"strings"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
)

// derivedKeys holds the keys of columns that are computed from other rows, for use in checks.
type derivedKeys struct {
	listedIn []string // the column is true if one of these tables has a row with the same label
	sizeIn   []string // tables in which the row with the same label has the correct size
	sameAs   []int    // the column is true if an earlier row has the same values in all these columns
	limit    int      // 1 + the index in limitNames; 0 for none
}

// The limits that the key limit can pick from Cisco's entSensorThresholdTable, in ascending order.
var limitNames = []string{"low_critical", "low_warning", "high_warning", "high_critical"}

// compares reports whether the column is computed by comparing rows.
func (k *derivedKeys) compares() bool { return len(k.listedIn)+len(k.sameAs) > 0 }

func checkDerived(p *profiles.Point, o *object, keys *pointKeys, t *profiles.Table) {
	o.listedIn = keys.ListedIn
	o.limit = 1 + slices.Index(limitNames, keys.Limit)
	if o.sizeIn = keys.SizeIn; len(o.sizeIn) > 0 && keys.Times == "" {
		p.Source.Fault("size_in", "add times", "only a count of allocation units is compared with a size")
	}
	if t == nil {
		if len(keys.ListedIn)+len(keys.SameAs)+len(keys.Limit) > 0 {
			p.Source.Fault("", "leave listed_in, same_as and limit out", "only a column of a table can have one of these")
		}
		return
	}
	for _, name := range keys.SameAs {
		if at := columnOf(&p.Source, "same_as", name, t); at >= 0 {
			o.sameAs = append(o.sameAs, at)
		}
	}
	if o.compares() && p.Type == model.TypeNone {
		p.Type = model.TypeBool
	}
	readOnlyBool := p.Type == model.TypeBool && !p.Writable
	hasSource := len(keys.OIDs) > 0 || keys.Index+keys.By != ""
	switch {
	case o.compares() && (!readOnlyBool || hasSource):
		p.Source.Fault("", "make it a read-only bool without oid, index and by", "listed_in and same_as do not fit its other keys")
	case keys.Limit != "" && o.limit == 0:
		p.Source.Fault("limit", "write one of "+strings.Join(limitNames, ", "), "%.40q is not a limit", keys.Limit)
	case keys.Limit != "" && keys.Decimals+keys.SIScale == "":
		p.Source.Fault("limit", "add decimals or si_scale", "a limit is scaled like its sensor")
	}
}

// seenValues records which values the rows of one poll have had in their same_as columns.
type seenValues struct {
	poll int64
	seen map[string]bool
}

// fillComparisons fills in a row's columns that have listed_in or same_as. Rows must come in order.
func (t *tableState) fillComparisons(d *device, w *row, batch []devices.Update) {
	for i := range t.points {
		if p := &t.points[i]; p.compares() {
			repeated := len(p.sameAs) > 0 && t.repeats(i, batch)
			batch[i].Value = model.Bool(repeated || d.listsRow(p.listedIn, w.label))
			batch[i].Quality = model.QualityGood
		}
	}
}

// repeats reports whether an earlier row of this poll had the same values in a column's same_as columns.
func (t *tableState) repeats(column int, batch []devices.Update) bool {
	if t.seenValues.poll != t.polls {
		t.seenValues = seenValues{t.polls, map[string]bool{}}
	}
	key := strconv.Itoa(column)
	for _, at := range t.points[column].sameAs {
		if batch[at].Quality != model.QualityGood {
			return false
		}
		key += "\x00" + batch[at].Value.String()
	}
	before := t.seenValues.seen[key]
	t.seenValues.seen[key] = true
	return before
}

// listsRow reports whether one of the tables shows a row with this label.
func (d *device) listsRow(tables []string, label string) bool {
	return slices.ContainsFunc(d.tables, func(t *tableState) bool {
		return slices.Contains(tables, t.declared.Name) && slices.ContainsFunc(t.order, func(w *row) bool { return !w.hidden && w.label == label })
	})
}

// Values of entSensorThresholdEntry.
const (
	maxThresholds     = 24     // of one sensor
	severityOther     = 1      // entSensorThresholdSeverity
	severityMinor     = 10     // the higher ones are major and critical
	relationBelow     = 2      // entSensorThresholdRelation: up to this, less than; then greater than
	relationAbove     = 4      // the higher ones test for equality
	thresholdNotInUse = -32768 // entSensorThresholdValue
)

// sensorLimit picks one limit of a sensor from a walk of entSensorThresholdEntry. limit is an index
// in limitNames. The keys of entries are COLUMN.SENSOR.NUMBER, where column 2 is the severity, 3 the
// relation and 4 the value. If several thresholds fit, the one that would be reached first is used.
func sensorLimit(entries map[string]reading, sensor string, limit int) reading {
	if failed, there := entries[""]; there {
		return failed
	}
	var fitting, unranked []reading
	inUse := map[uint64]bool{} // by severity; IOS XR reports 0 for all limits of an unused severity
	for n := 1; n <= maxThresholds; n++ {
		index := "." + sensor + "." + strconv.Itoa(n)
		if entries["4"+index].number != 0 {
			inUse[entries["2"+index].number] = true
		}
	}

	high, warning := limit >= 2, limit == 1 || limit == 2
	for n := 1; n <= maxThresholds; n++ {
		index := "." + sensor + "." + strconv.Itoa(n)
		value := entries["4"+index]
		if number, _ := value.signed(); !value.numeric() || number == thresholdNotInUse || !inUse[entries["2"+index].number] {
			continue
		}
		severity := entries["2"+index].number
		relation := entries["3"+index].number
		sameDirection := relation >= 1 && relation <= relationAbove && (relation > relationBelow) == high
		sameLevel := (severity == severityMinor) == warning
		switch {
		case severity == severityOther:
			unranked = append(unranked, value)
		case sameDirection && sameLevel:
			fitting = append(fitting, value)
		}
	}

	ascending := func(a, b reading) int {
		x, _ := a.signed()
		y, _ := b.signed()
		return int(x - y)
	}
	switch {
	case len(fitting) > 0 && high:
		return slices.MinFunc(fitting, ascending)
	case len(fitting) > 0:
		return slices.MaxFunc(fitting, ascending)
	case len(unranked) == len(limitNames): // a Nexus gives the four limits of a transceiver without their meaning
		slices.SortFunc(unranked, ascending)
		if unranked[0] != unranked[len(unranked)-1] {
			return unranked[limit]
		}
	}
	return reading{}
}
