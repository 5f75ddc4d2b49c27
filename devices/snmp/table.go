package snmp

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/devices"
)

// retryColumnPolls is the number of polls after which a column that the device lacked is requested again.
const retryColumnPolls = 30

// tableState is one table of one device, with the results of its last read.
type tableState struct {
	*tablePlan
	polls       int64
	rows        map[string]*row // by index
	order       []*row          // by index, as in a walk
	retryInPoll []int64         // per column that the device lacks: the poll in which to retry it
	unused      []bool          // per column: it is only a fallback, and is not needed now
	children    *devices.Rows
	shown       bool // it has rows that are shown
	moved       bool // rows were added, removed or renamed in this poll

	statics  *staticCache // nil if no column is static
	parts    []part       // the rows that have children
	restarts int64        // the device's restarts when they were last identified
	unnoted  bool         // parts has changed since it was stored

	scratch       *scratch // set while the table is read
	clock         *clock
	now           *moment // the time of the response that is being collected
	maxRows       int
	truncated     bool  // there are more rows than allowed
	partial       bool  // rows may be missing
	badValues     int   // values that could not be decoded
	badAt         oid   // OID of the first undecodable value
	knownRowsOnly bool  // ignore rows that this poll has not seen yet
	walkedColumns []int // maps the columns of the running walk to indexes in columns

	seenValues seenValues
	expected   expectedRows
	missing    missingParts
}

// scratch is the buffer for one table's answers. It is pooled across polls and devices, because it
// is large and needed only briefly.
type scratch struct {
	cells []reading // one line for each row, with one cell for each column
	when  []*moment // the time of each cell
	lines int       // lines in use
	batch []devices.Update
}

var scratches = sync.Pool{New: func() any { return new(scratch) }}

func newTable(p *tablePlan, clock *clock, maxRows int) *tableState {
	return &tableState{tablePlan: p, rows: map[string]*row{}, retryInPoll: make([]int64, len(p.columns)), unused: make([]bool, len(p.columns)), clock: clock, maxRows: maxRows, statics: newStaticCache(p)}
}

// read walks the table. Failures of single columns are returned in problems; an error means that
// the device does not answer.
func (t *tableState) read(ctx context.Context, d *device) (problems []string, err error) {
	s := d.session
	t.polls++
	t.truncated = false
	t.moved = false
	t.badValues = 0
	t.scratch.lines = 0

	// The columns that define the rows are read before the others.
	var first, rest []int
	for i := range t.columns {
		switch {
		case t.retryInPoll[i] > t.polls || t.unused[i]:
		case slices.Contains(t.rowsFrom, i):
			first = append(first, i)
		default:
			rest = append(rest, i)
		}
	}

	failed := false
	walk := func(columns []int) error {
		t.walkedColumns = columns
		errs, err := s.walkColumns(ctx, pick(t.columns, columns), t.clockObject(), t)
		for i, e := range errs {
			if e != nil {
				failed = true
				problems = append(problems, t.declared.Name+": "+e.Error())
				if err == nil {
					err = t.getSkipped(ctx, s, columns[i])
				}
				t.markBroken(columns[i])
			}
		}
		return err
	}

	t.knownRowsOnly = false
	if len(first) > 0 {
		if err := walk(first); err != nil {
			return problems, err
		}
		t.knownRowsOnly = true
	}
	sure := t.knownRowsOnly && !failed // other columns may fail: they do not define rows
	if !t.knownRowsOnly || len(t.rows) > 0 {
		now, deferred := t.statics.split(rest, t.knownRowsOnly)
		if err := walk(now); err != nil {
			return problems, err
		}
		if failed || t.truncated || !t.fillFromCache(slices.Concat(first, now), deferred) {
			if err := walk(deferred); err != nil {
				return problems, err
			}
		}
	}
	t.cacheStatics(slices.Concat(first, rest), failed || t.truncated || t.badValues > 0, s.now())

	if t.truncated {
		problems = append(problems, fmt.Sprintf("%s: there are more than %d rows; see the setting max_rows", t.declared.Name, t.maxRows))
	}
	if t.badValues > 0 {
		problems = append(problems, fmt.Sprintf("%s: undecodable values: %d, the first at %s", t.declared.Name, t.badValues, t.badAt))
	}

	t.partial = t.truncated || failed && !sure
	if !t.partial {
		t.addVanished(d)
	}
	t.removeMissing(sure || !failed)
	t.finishRead(failed)
	return problems, nil
}

// clockObject returns the OID of sysUpTime if the table needs it for rates, and otherwise "".
func (t *tableState) clockObject() oid {
	if t.rates {
		return oidUptime
	}
	return ""
}

func pick(list []oid, places []int) []oid {
	picked := make([]oid, len(places))
	for i, at := range places {
		picked[i] = list[at]
	}
	return picked
}

// stamp records the time of the answers that follow.
func (t *tableState) stamp(clock reading, wall time.Time) { t.now = t.clock.at(clock, wall) }

// collect puts an answer into its cell, and adds the row if it is new.
func (t *tableState) collect(column int, index string, r reading) bool {
	w := t.rows[index]
	if w == nil || w.seenInPoll != t.polls {
		if t.knownRowsOnly {
			return true
		}
		if t.scratch.lines >= t.maxRows {
			t.truncated = true
			return false
		}
		if w == nil {
			w = &row{index: strings.Clone(index)} // it is part of a whole response
			t.rows[w.index] = w
		}
		w.seenInPoll = t.polls
		w.missed = 0
		w.line = t.scratch.addLine(len(t.columns))
	}
	at := w.line*len(t.columns) + t.walkedColumns[column]
	t.scratch.cells[at], t.scratch.when[at] = r, t.now
	w.at = t.now
	if r.form == broken {
		t.badValues++
		if t.badValues == 1 {
			t.badAt = t.columns[t.walkedColumns[column]] + oid("."+index)
		}
	}
	return true
}

// addLine allocates a line for one row, and returns its number.
func (s *scratch) addLine(width int) int {
	from := s.lines * width
	if need := from + width; need > len(s.cells) {
		s.cells = slices.Grow(s.cells, width)[:need]
		s.when = slices.Grow(s.when, width)[:need]
	}
	clear(s.cells[from : from+width])
	clear(s.when[from : from+width])
	s.lines++
	return s.lines - 1
}

func (t *tableState) cells(w *row) []reading {
	n := len(t.columns)
	return t.scratch.cells[w.line*n : (w.line+1)*n]
}

// getSkipped reads with GET the cells that a failed walk of a column did not reach, so that one bad
// value does not spoil the rows after it. It gives up when a whole batch fails.
func (t *tableState) getSkipped(ctx context.Context, s *session, column int) error {
	const batch = 8
	var missing []*row
	for _, w := range t.rows {
		if w.seenInPoll == t.polls && t.cells(w)[column].form == nothing {
			missing = append(missing, w)
		}
	}
	slices.SortFunc(missing, func(a, b *row) int { return a.line - b.line })
	for rows := range slices.Chunk(missing, batch) {
		list, answers := make([]oid, len(rows)), make([]reading, len(rows))
		for i, w := range rows {
			list[i] = t.columns[column] + oid("."+w.index)
		}
		if err := s.get(ctx, list, answers); err != nil {
			return err
		}
		now := t.clock.at(reading{}, s.now())
		for i, w := range rows {
			at := w.line*len(t.columns) + column
			t.scratch.cells[at], t.scratch.when[at] = answers[i], now
		}
		if !slices.ContainsFunc(answers, func(r reading) bool { return r.form != broken }) {
			break
		}
	}
	return nil
}

// markBroken marks the missing cells of a column as broken, after its walk failed.
func (t *tableState) markBroken(column int) {
	for _, w := range t.rows {
		if w.seenInPoll == t.polls {
			if cell := &t.cells(w)[column]; cell.form == nothing {
				cell.form = broken
			}
		}
	}
}

// chooseSkippedColumns decides which columns to skip in the next polls: those that the device lacks,
// for retryColumnPolls polls, and fallback columns that are not needed. An empty table, such as an
// alarm table, skips nothing, because the next poll may find rows. Nor does a table whose rows have
// all vanished.
func (t *tableState) chooseSkippedColumns() {
	if len(t.order) == 0 || t.vanishing != nil && t.expected.listed == 0 {
		t.requestAllColumns()
		return
	}
	there := make([]bool, len(t.columns))
	needed := make([]bool, len(t.columns))
	for _, w := range t.order {
		cells := t.cells(w)
		for i := range cells {
			there[i] = there[i] || cells[i].form != nothing
		}
		for _, p := range t.points {
			for _, at := range p.from {
				needed[at] = true
				if c := cells[at]; c.present() && !c.blank() {
					break
				}
			}
		}
	}
	for i := range t.columns {
		if asked := t.retryInPoll[i] <= t.polls && !t.unused[i]; asked && !there[i] {
			t.retryInPoll[i] = t.polls + retryColumnPolls
		}
		t.unused[i] = !needed[i]
	}
}

// requestAllColumns requests all columns again, because the device or its rows may have changed.
func (t *tableState) requestAllColumns() {
	clear(t.retryInPoll)
	clear(t.unused)
}

// publish updates the children and publishes the rows' values to them.
func (t *tableState) publish(d *device, to devices.Publisher) error {
	t.nameRows(d)
	if err := t.matchParts(d, to); err != nil {
		return err
	}
	children, err := t.place(to)
	if err != nil {
		return err
	}
	i := 0
	for _, w := range t.order {
		switch {
		case w.hidden:
			continue
		case w.seenInPoll == t.polls:
			batch := t.batch(d, w)
			children[i].Publish(batch)
			d.tallyRow(t, batch)
		default:
			t.partial = true
			children[i].Publish(t.failedBatch())
		}
		i++
	}
	for n, p := range t.missing.parts {
		children[i+n].Publish(t.missingBatch(p, d.session.now()))
	}
	t.noteRows(to)
	return nil
}

// place creates any missing children, and returns the publishers of the visible rows, followed by
// those of the missing parts.
func (t *tableState) place(to devices.Publisher) ([]devices.Publisher, error) {
	list := make([]devices.Row, 0, len(t.order))
	for _, w := range t.order {
		if !w.hidden {
			list = append(list, devices.Row{Name: w.label, Schema: t.schema})
		}
	}
	for _, p := range t.missing.parts {
		list = append(list, devices.Row{Name: p.label, Schema: t.schema})
	}
	if len(list) == 0 {
		t.children = nil // the folder is removed too
		t.moved, t.shown = t.shown, false
		return nil, nil
	}
	return t.children.Place(to, list)
}
