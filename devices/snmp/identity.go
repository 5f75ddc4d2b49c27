package snmp

import (
	"cmp"
	"slices"
	"strings"
	"time"
	"unicode"

	"banyan/devices"
	"banyan/internal/text/lazyregexp"
	"banyan/model"
)

// part is the physical or logical component behind a table row, such as a port or a fan. It keeps
// its child context even when the device changes the row's index or name.
type part struct {
	index  string // empty if unknown, as for most parts if the device restarted while the node was stopped
	name   string // the name that the device reports
	octets string // as in row; empty also if they are not known
	label  string // the name, with the index appended if another row has the same name
	row    *row   // nil for a part restored after a restart of the node

	noted *notedRow // of a restored part, if the device has not restarted since
	lost  time.Time // when the device stopped listing it; see missingParts
}

// hasTrueIndex reports whether the index was read from the device, and is not a guess from the label.
func (p *part) hasTrueIndex() bool { return p.row != nil || p.noted != nil }

// indexSuffix matches what is appended to tell two rows with one name apart.
var indexSuffix = lazyregexp.New(`^(.+) \(([0-9.]+)\)$`)

// notedRow is what is stored of a row beside its child context. A table's note has them by label.
type notedRow struct {
	Index  string       `json:"index"`
	Name   string       `json:"name,omitempty"` // if it is not the label
	Octets []byte       `json:"octets,omitempty"`
	Flaps  []model.Time `json:"flaps,omitempty"`
}

func (t *tableState) noteName() string { return "indexes of " + t.declared.Name }

// noteRows stores the indexes and flaps of the rows, if they have changed.
func (t *tableState) noteRows(notes devices.Publisher) {
	if !t.unnoted && !slices.ContainsFunc(t.parts, func(p part) bool { return p.row.flaps.unsaved }) {
		return
	}

	t.unnoted = false
	rows := make(map[string]notedRow, len(t.parts))
	for _, p := range t.parts {
		noted := notedRow{Index: p.index, Octets: []byte(p.octets), Flaps: p.row.flaps.changes}
		if p.name != p.label {
			noted.Name = p.name
		}
		rows[p.label] = noted
		p.row.flaps.unsaved = false
	}
	devices.WriteNote(notes, t.noteName(), rows)
}

// storedPart restores a part from its child context, after a restart of the node. noted may be nil.
func storedPart(child devices.StoredChild, noted *notedRow) part {
	if noted != nil {
		return part{index: noted.Index, name: cmp.Or(noted.Name, child.Label), label: child.Label, noted: noted}
	}
	if m := indexSuffix.FindStringSubmatch(child.Label); m != nil {
		return part{index: m[2], name: m[1], label: child.Label}
	}
	return part{name: child.Label, label: child.Label}
}

// matchParts gives each shown row its label, and the child that the same part had before. A row's
// path comes from its first label, and stays the same when the label changes.
func (t *tableState) matchParts(d *device, to devices.Publisher) error {
	restarted := t.restarts != t.clock.restarts
	t.restarts = t.clock.restarts
	hasStored := t.hasStoredParts(to)
	if !hasStored && t.sameParts() && !slices.ContainsFunc(t.missing.parts, func(p part) bool { return expired(p, d.session.now()) }) {
		return nil
	}

	// List the current parts, and the earlier ones that they may match.
	var now []part
	for _, w := range t.order {
		if !w.hidden {
			now = append(now, part{index: w.index, name: w.name, octets: w.octets, row: w})
		}
	}
	before := slices.Concat(t.parts, t.missing.parts)
	if (len(now) > 0 || hasStored) && t.children == nil {
		children := &devices.Rows{Segment: t.declared.Name, Label: t.declared.Title}
		stored, err := children.Adopt(to)
		if err != nil {
			return err
		}
		t.children, t.shown = children, true
		var noted map[string]*notedRow
		devices.ReadNote(to, t.noteName(), &noted)
		for _, child := range stored {
			note, p := noted[child.Label], storedPart(child, nil)
			if t.clock.continued && t.clock.restarts == 0 {
				p = storedPart(child, note)
			}
			if note != nil {
				p.octets = string(note.Octets)
			}
			before = append(before, p)
		}
	}

	// Give each part a unique label.
	m := matching{before: before, now: now, interfaces: t.isInterfaces, hardware: d.isHardware(t), restarted: restarted}
	names := make(map[string]string, len(now))
	taken := make(map[string]bool, len(now))
	for i, was := range m.matchAcrossEncodings() {
		p := &now[i]
		suffix := " (" + p.index + ")"
		// Keep an existing suffix: after a restart of the node, only it tells equal names apart.
		p.label = p.name
		if was != nil && was.label == was.name+suffix && was.label != p.name {
			p.label += suffix
		}
		for taken[p.label] {
			p.label += suffix
		}
		taken[p.label], p.row.label = true, p.label
		if was != nil {
			names[was.label] = p.label
		}
		if was == nil || was.row != p.row {
			p.row.counters, p.row.flaps = nil, flaps{} // they may be those of the part that had this index
		}
		if was != nil && was.noted != nil {
			p.row.flaps.changes = was.noted.Flaps
		}
	}

	t.keepMissing(d, &m, taken)
	for _, p := range t.missing.parts {
		names[p.label] = p.label
	}
	t.parts, t.moved = now, true
	t.unnoted = true
	if t.children != nil {
		t.children.Rename(names)
	}
	return nil
}

// sameParts reports whether the rows that are shown are those of the last poll, with the same names.
func (t *tableState) sameParts() bool {
	i := 0
	for _, w := range t.order {
		if w.hidden {
			continue
		}
		if i == len(t.parts) || t.parts[i].row != w || t.parts[i].name != w.name || t.parts[i].octets != w.octets {
			return false
		}
		i++
	}
	return i == len(t.parts)
}

// isHardware reports whether a table lists sensors, fans or power supplies. The index of such a row
// stands for a fixed position in the device, whereas that of a process or a file system is soon reused.
func (d *device) isHardware(t *tableState) bool {
	return slices.ContainsFunc(d.currentPlan().sources, func(s *source) bool {
		return s.table == t.declared && slices.Contains([]string{"temperature", "fan_status", "power_supply_status"}, healthVariables[s.variable].Name)
	})
}

// matching determines which rows of two polls are the same parts. Neither the index nor the name can
// be trusted alone: devices renumber their rows, and write states into descriptions.
type matching struct {
	before, now []part
	interfaces  bool // the rows are interfaces, whose names never describe a state
	hardware    bool // see isHardware
	restarted   bool // the device has restarted in between

	was  []*part        // the result: for each part in now, the earlier part or nil
	used map[*part]bool // the earlier parts that have been matched
}

// match returns the earlier part for each current one, or nil for a new one. It tries the strongest
// evidence first.
func (m *matching) match() []*part {
	m.was, m.used = make([]*part, len(m.now)), map[*part]bool{}
	indexAndStem := func(p *part) string { return joinKey(p.index, withoutStateWords(p.name)) }
	m.pair(func(p *part) string { return p.octets }, nil) // names that cannot be decoded look alike
	m.pair(func(p *part) string { return joinKey(p.index, p.name) }, nil)
	if m.hardware && !m.restarted {
		m.pair(indexAndStem, nil)
	}
	twins := map[string]int{}
	for _, p := range m.before {
		twins[p.name]++
	}
	m.pair(func(p *part) string { return p.name }, func(a, _ *part) bool { return twins[a.name] == 1 })
	if !m.interfaces {
		m.pair(indexAndStem, nil)
	}
	m.pairLabels()
	if !m.interfaces {
		m.pair(func(p *part) string { return withoutStateWords(p.name) }, func(a, _ *part) bool { return m.hardware || m.restarted || a.row == nil })
	}
	if m.restarted || m.renumbered() {
		return m.was
	}
	m.pair(func(p *part) string { return p.index }, m.namesCompatible)
	if m.hardware {
		m.pair(func(p *part) string { return joinKey("#", strings.Join(numbersIn(p.name), " ")) }, func(a, b *part) bool {
			return a.row == nil && shareWord(a.name, b.name)
		})
	}
	return m.was
}

// pair matches the unmatched parts whose key is not empty and occurs once on each side. If fits is
// not nil, it must also accept the pair.
func (m *matching) pair(key func(*part) string, fits func(before, now *part) bool) {
	type group struct{ before, now []int }
	groups := map[string]*group{}
	for i := range m.now {
		if m.was[i] != nil {
			continue
		}
		if k := key(&m.now[i]); groups[k] != nil {
			groups[k].now = append(groups[k].now, i)
		} else if k != "" {
			groups[k] = &group{now: []int{i}}
		}
	}
	for i := range m.before {
		if p := &m.before[i]; !m.used[p] {
			if g := groups[key(p)]; g != nil {
				g.before = append(g.before, i)
			}
		}
	}
	for _, g := range groups {
		oneToOne := len(g.before) == 1 && len(g.now) == 1
		if oneToOne && (fits == nil || fits(&m.before[g.before[0]], &m.now[g.now[0]])) {
			m.was[g.now[0]] = &m.before[g.before[0]]
			m.used[&m.before[g.before[0]]] = true
		}
	}
}

// pairLabels matches each unmatched earlier part with the first row whose name equals its label.
func (m *matching) pairLabels() {
	free := map[string]*part{}
	for i := range m.before {
		free[m.before[i].label] = &m.before[i]
	}
	for i := range m.now {
		if p := free[m.now[i].name]; p != nil && m.was[i] == nil && !m.used[p] {
			m.was[i], m.used[p] = p, true
		}
	}
}

// renumbered reports whether a part has been found at another index.
func (m *matching) renumbered() bool {
	for i, p := range m.was {
		if p != nil && p.hasTrueIndex() && p.index != m.now[i].index {
			return true
		}
	}
	return false
}

// namesCompatible reports whether two names at the same index can belong to one part. "Disk 1" and
// "Disk 2" cannot.
func (m *matching) namesCompatible(a, b *part) bool {
	if !a.hasTrueIndex() {
		return false
	}
	if a.name == a.index || b.name == b.index {
		return m.hardware // it had no name, as an empty bay may
	}
	x, y := numbersIn(a.name), numbersIn(b.name)
	n := min(len(x), len(y))
	return slices.Equal(x[:n], y[:n]) && (m.hardware || shareWord(a.name, b.name))
}

// joinKey joins two texts to a matching key, which is empty if either text is.
func joinKey(a, b string) string {
	if a == "" || b == "" {
		return ""
	}
	return a + " " + b
}

// stateWords are the words with which devices write a state into a description.
var stateWords = strings.Fields(`absent alarm amber bad critical down error exist fail failed failure fault faulty functioning good green
	is major minor missing normal not notexist notfunctioning notpresent off ok on present red shutdown unknown up warning yellow`)

// withoutStateWords returns a name in lower case, without punctuation and stateWords.
func withoutStateWords(name string) string {
	words := strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	return strings.Join(slices.DeleteFunc(words, func(w string) bool { return slices.Contains(stateWords, w) }), " ")
}

func numbersIn(name string) []string {
	return strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsDigit(r) })
}

// shareWord reports whether two names have a word in common. Only spaces separate words here, so
// that /mnt/a and /mnt/b have none.
func shareWord(a, b string) bool {
	words := strings.Fields(strings.ToLower(a))
	return slices.ContainsFunc(strings.Fields(strings.ToLower(b)), func(w string) bool {
		return slices.Contains(words, w) && strings.ContainsFunc(withoutStateWords(w), unicode.IsLetter)
	})
}
