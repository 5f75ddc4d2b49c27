package snmp

import (
	"cmp"
	"slices"
	"strings"
)

// goneAfter is in how many polls in a row a row has to be missing that may be there, since a column failed: after that it is gone. It is long enough for a
// column that fails now and then.
const goneAfter = 10

// maxLabel bounds the label of a row, in bytes.
const maxLabel = 200

// row is what is kept of a row from one poll to the next.
type row struct {
	index    string
	seen     int64
	missed   int // polls in a row that read other rows, and could not tell whether this one is there
	line     int // in the scratch
	at       *moment
	label    string
	hidden   bool
	counters []counter // of rates, by point
	began    uint64    // ifCounterDiscontinuityTime
}

// forget drops rows that are gone: those that are missing, where it is sure which there are. Else they are kept for some polls, as long as there is room
// for them beside those that were read. A poll that read no row at all tells nothing.
func (t *tableState) forget(sure bool) {
	var missing []*row
	for index, w := range t.rows {
		if w.seen == t.polls {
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
		slices.SortFunc(missing, func(a, b *row) int { return cmp.Or(cmp.Compare(a.seen, b.seen), oid(b.index).compare(oid(a.index))) })
		for _, w := range missing[:over] {
			delete(t.rows, w.index)
		}
	}
}

// settle orders the rows, and lets columns sleep that are of no use.
func (t *tableState) settle(failed bool) {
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
	if !failed && !t.cut {
		t.rest()
	}
}

// name finds out what each row is called. The first of several with one name keeps it, the others get their index behind.
func (t *tableState) name(d *device) {
	taken := make(map[string]bool, len(t.order))
	for _, w := range t.order {
		label := w.label
		if w.seen == t.polls {
			label = t.labelOf(d, w)
		}
		hidden := t.usage && !d.filter.shows(label)
		if !t.guard.empty() {
			if hidden = t.excludes(d, w); hidden {
				t.moved = t.moved || !w.hidden
				w.hidden = true
				continue
			}
		}
		if taken[label] {
			label += " (" + w.index + ")"
		}
		taken[label] = true
		if label != w.label || hidden != w.hidden {
			w.label, w.hidden, t.moved = label, hidden, true
		}
	}
}

// excludes reports whether the table's conditions hide a row. Where that cannot be told, a row stays as it was, and a new one hidden.
func (t *tableState) excludes(d *device, w *row) bool {
	if w.seen == t.polls {
		if admitted, known := t.guard.admits(t.getter(d, w)); known {
			return !admitted
		}
	}
	t.partial = true
	return w.hidden || w.label == ""
}

func (t *tableState) labelOf(d *device, w *row) string {
	label := ""
	if i := slices.IndexFunc(t.points, func(p point) bool { return p.declared.Name == t.declared.Label }); i >= 0 {
		v, _ := t.value(d, w, &t.points[i])
		label = strings.TrimSpace(latin(v.String()))
		if v.IsNone() {
			label = ""
		}
	}
	if label == "" && t.usage {
		label = "if" + w.index
	}
	if label == "" {
		label = t.indexLabel(w.index)
	}
	if len(label) > maxLabel {
		label = strings.ToValidUTF8(label[:maxLabel], "")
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
