package snmp

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
)

// vanishedFor is how long a row that has disappeared is still shown.
const vanishedFor = 30 * 24 * time.Hour

// tableServices is the table whose rows the setting watch_services names.
const tableServices = "services"

// vanishing configures a table that lists only what works, such as running services. A row that
// disappears is kept with a given state, so that a check can alert on it.
type vanishing struct {
	column int            // the column that holds the state
	state  reading        // its value in a vanished row
	labels *regexp.Regexp // the rows that are kept; nil for all

	// indexed means that the label is the first part of the index. Otherwise a vanished row has
	// only its label and its state.
	indexed bool
}

// checkVanished reads the keys vanished and vanished_labels of a table.
func checkVanished(t *profiles.Table, parsed *table, keys *tableKeys) {
	if len(keys.Vanished) == 0 && keys.VanishedLabels == "" {
		return
	}
	label, labelled := t.Column(t.Label)
	if len(keys.Vanished) != 1 || !labelled || label.Type != model.TypeString {
		t.Source.Fault("vanished", "give one COLUMN: STATE, and label the rows by a column of text", "rows that vanish cannot be shown")
		return
	}
	indexed := label.Driver.(*object).part == 0 && slices.Contains([]string{indexString, indexIP}, parsed.index[0].kind)
	for name, state := range keys.Vanished {
		at := columnOf(&t.Source, "vanished", name, t)
		if at < 0 {
			return
		}
		for number, text := range t.Columns[at].Values {
			if o := t.Columns[at].Driver.(*object); text == state && len(o.oids) > 0 && o.by < 0 {
				parsed.vanishing = &vanishing{column: at, state: reading{form: integer, number: uint64(number)}, indexed: indexed}
			}
		}
	}
	if parsed.vanishing == nil {
		t.Source.Fault("vanished", "name one of the values of a column that has an oid", "there is no such state")
	} else if keys.VanishedLabels != "" {
		parsed.vanishing.labels = pattern(&t.Source, "vanished_labels", keys.VanishedLabels)
	}
}

// expectedRows lists, by name, the rows that a table with vanishing should have.
type expectedRows struct {
	seen    map[string]time.Time // when the device last listed each
	decoded map[string]string    // the names from before the start, by their octets
	named   []string             // the rows that the settings name
	listed  int                  // how many rows the device listed in the last complete reading
}

// restoreExpected initializes expectedRows with the children from before a restart of the node.
func (t *tableState) restoreExpected(d *device, publish devices.Publisher) error {
	if t.vanishing == nil || t.expected.seen != nil {
		return nil
	}
	seen := map[string]time.Time{}
	if slices.ContainsFunc(devices.StoredChildren(publish), func(c devices.StoredChild) bool { return c.Segment == t.declared.Name }) {
		folder, err := publish.Child(t.declared.Name, t.declared.Title, devices.FolderSchema)
		if err != nil {
			return err
		}
		var noted map[string]notedRow
		devices.ReadNote(publish, t.noteName(), &noted)
		t.expected.decoded = map[string]string{}
		for _, child := range devices.StoredChildren(folder) {
			name := child.Label
			if !t.vanishing.indexed {
				name = storedPart(child, nil).name
			}
			t.expected.decoded[string(noted[child.Label].Octets)] = name
			// A label that is not ASCII may have been converted from what the index has.
			converted := t.vanishing.indexed && strings.ContainsFunc(name, func(r rune) bool { return r > '~' })
			if t.expects(name) && !converted {
				seen[name] = d.session.now()
			}
		}
	}
	t.expected.seen = seen
	if t.declared.Name == tableServices {
		t.expected.named = d.services
	}
	return nil
}

func (t *tableState) expects(label string) bool {
	return t.vanishing.labels == nil || t.vanishing.labels.MatchString(label)
}

// addVanished adds the expected rows that a complete read has not found.
func (t *tableState) addVanished(d *device) {
	if t.vanishing == nil {
		return
	}
	t.expected.listed = t.scratch.lines
	now, there := d.session.now(), map[string]bool{}
	for _, w := range t.rows {
		if label, listed := t.listedAs(d, w); listed {
			there[strings.ToLower(label)] = true
			if w.octets != "" && !t.vanishing.indexed { // it is not missing under a name from another encoding
				for _, earlier := range []string{formerName(w.octets), t.expected.decoded[w.octets]} {
					there[strings.ToLower(earlier)] = true
					delete(t.expected.seen, earlier)
				}
			}
			if t.expects(label) {
				t.expected.seen[label] = now
			}
		}
	}
	maps.DeleteFunc(t.expected.seen, func(_ string, at time.Time) bool { return now.Sub(at) > vanishedFor })

	t.knownRowsOnly = false
	t.walkedColumns = t.points[t.vanishing.column].from[:1]
	t.now = t.clock.at(reading{}, now)
	for _, label := range slices.Concat(slices.Sorted(maps.Keys(t.expected.seen)), t.expected.named) {
		if index, valid := t.vanishedIndex(label); valid && !there[strings.ToLower(label)] {
			there[strings.ToLower(label)] = true
			if t.collect(0, index, t.vanishing.state) && !t.vanishing.indexed {
				t.rows[index].gone = label
			}
		}
	}
}

// listedAs returns the name under which this poll has found a row.
func (t *tableState) listedAs(d *device, w *row) (name string, listed bool) {
	if w.seenInPoll != t.polls {
		return "", false
	}
	if !t.vanishing.indexed {
		return t.nameOf(d, w, t.labelColumn()), t.guard.empty() || !t.excludes(d, w)
	}
	parts, err := decodeIndex(t.index, w.index)
	if err != nil {
		return "", false
	}
	return strings.TrimSpace(parts[0].value.text), true
}

// vanishedIndex returns a synthetic index for a row that the device no longer lists.
func (t *tableState) vanishedIndex(label string) (index string, valid bool) {
	if !t.vanishing.indexed {
		return "4294967295." + dotted(label), true
	}
	first := reading{form: octets, text: label}
	if t.index[0].kind == indexIP {
		first.form = address
	}
	index, valid = encodePart(t.index[0].kind, first)
	return index + strings.Repeat(".0", len(t.index)-1), valid
}

// vanishedValue returns a value of a row that is known only by its name.
func (t *tableState) vanishedValue(w *row, p *point) (model.Value, model.Quality) {
	switch p {
	case &t.points[t.vanishing.column]:
		return p.convert(t.vanishing.state)
	case &t.points[t.labelColumn()]:
		return model.String(w.gone), model.QualityGood
	}
	return model.Value{}, qualityUnsupported
}
