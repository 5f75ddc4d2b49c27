package snmp

import (
	"cmp"
	"slices"
	"strings"

	"banyan/internal/text/clip"
	"banyan/model"
)

// goneAfter is the number of consecutive polls in which a row must be missing before it is removed,
// when a failed column leaves its existence uncertain. It is high enough to ride out intermittent
// failures.
const goneAfter = 10

// maxLabel bounds the label of a row, in bytes.
const maxLabel = 200

// row is the state of a table row that is kept between polls.
type row struct {
	index         string
	seenInPoll    int64      // the last poll that found the row
	missed        int        // consecutive polls that read other rows but could not confirm this one
	line          int        // its line in the scratch buffer
	at            *moment    // when it was last read
	cached        []reading  // its cached static cells; see staticCache
	cachedAt      model.Time // when those were read; 0 if none are cached
	name          string     // the name that the device reports
	octets        string     // the bytes of that name before decoding, unless they are ASCII
	label         string     // the name, made unique; set while the row is shown
	gone          string     // its name, if the device no longer lists it and its index is synthetic; see vanishing
	size          float64    // the value of its column called size, for size_in; 0 if that is not good
	wrappedSize   uint64     // a count of allocation units that is known to have wrapped; 0 if there is none
	hidden        bool
	counters      []counter // counter state for rates, by point
	discontinuity uint64    // ifCounterDiscontinuityTime
	flaps         flaps
}

// removeMissing removes the rows that this poll has not found. If sure is set, the list of rows is
// complete and they are removed at once. Otherwise they stay for goneAfter polls, as long as maxRows
// allows. A poll that read no rows does not count.
func (t *tableState) removeMissing(sure bool) {
	var missing []*row
	for index, w := range t.rows {
		if w.seenInPoll == t.polls {
			continue
		}
		if t.scratch.lines > 0 {
			w.missed++
		}
		if sure || w.missed >= goneAfter {
			delete(t.rows, index)
		} else {
			missing = append(missing, w)
		}
	}
	if over := len(t.rows) - t.maxRows; over > 0 {
		slices.SortFunc(missing, func(a, b *row) int {
			return cmp.Or(cmp.Compare(a.seenInPoll, b.seenInPoll), oid(b.index).compare(oid(a.index)))
		})
		for _, w := range missing[:over] {
			delete(t.rows, w.index)
		}
	}
}

// finishRead sorts the rows, and stops requesting columns that are not needed.
func (t *tableState) finishRead(failed bool) {
	known := len(t.order)
	stays := func(w *row) bool { return t.rows[w.index] == w }
	same := known == len(t.rows)
	for _, w := range t.order {
		same = same && stays(w)
	}
	if !same {
		t.moved = true
		t.order = t.order[:0]
		for _, w := range t.rows {
			t.order = append(t.order, w)
		}
		slices.SortFunc(t.order, func(a, b *row) int { return oid(a.index).compare(oid(b.index)) })
	}
	if !failed && !t.truncated {
		t.chooseSkippedColumns()
	}
}

// nameRows determines the name of each row, and whether it is shown.
func (t *tableState) nameRows(d *device) {
	column := t.labelColumn()
	for _, w := range t.order {
		name := w.name
		if w.seenInPoll == t.polls {
			name = t.nameOf(d, w, column)
		}
		if t.guard.empty() || w.gone != "" {
			w.hidden = t.isInterfaces && !d.filter.shows(w.nameForFilter(name))
		} else if w.hidden = t.excludes(d, w); w.hidden {
			continue
		}
		w.name = name
	}
	if t.distinct {
		t.hideRepeats()
	}
}

// labelColumn returns the index of the column that names the rows, or -1.
func (t *tableState) labelColumn() int {
	return slices.IndexFunc(t.points, func(p point) bool { return p.declared.Name == t.declared.Label })
}

// hideRepeats leaves the first row of each name.
func (t *tableState) hideRepeats() {
	shown := make(map[string]bool, len(t.order))
	for _, w := range t.order {
		if !w.hidden {
			w.hidden, shown[w.name] = shown[w.name], true
		}
	}
}

// excludes reports whether the table's conditions hide a row. If they cannot be evaluated, an
// existing row keeps its visibility and a new one is hidden.
func (t *tableState) excludes(d *device, w *row) bool {
	if w.seenInPoll == t.polls {
		if admitted, known := t.guard.admits(t.getter(d, w)); known {
			return !admitted
		}
	}
	t.partial = true
	return w.hidden || w.name == ""
}

// nameOf returns the text in a row's label column, or else its index. A row whose label cannot be
// read keeps the name that it has.
func (t *tableState) nameOf(d *device, w *row, column int) string {
	label := ""
	if column >= 0 {
		p := &t.points[column]
		raw := ""
		v, quality := t.value(d, w, p, func(p *point, r reading) (model.Value, model.Quality) {
			if r.form == octets && !isASCII(r.text) {
				raw = r.text
			}
			return d.texts.convertForCondition(p, r)
		})
		if w.name != "" {
			unreadable := quality == qualityFailed || len(p.from) > 0 && t.cells(w)[p.from[0]].form == broken
			if unreadable {
				return w.name
			}
		}
		w.octets = raw
		label = strings.TrimSpace(withoutControls(v.String()))
		if v.IsNone() {
			label = ""
		}
	}
	if label == "" && t.isInterfaces {
		label = "if" + w.index
	}
	if label == "" {
		label = t.indexLabel(w.index)
	}
	if len(label) > maxLabel {
		label = clip.Prefix(label, maxLabel)
	}
	return label
}

func (t *tableState) indexLabel(index string) string {
	values, err := decodeIndex(t.index, index)
	if err != nil || len(values) == 0 {
		return index
	}
	texts := make([]string, len(values))
	for i, v := range values {
		texts[i] = v.value.plain()
	}
	return cmp.Or(strings.Join(texts, "/"), index)
}
