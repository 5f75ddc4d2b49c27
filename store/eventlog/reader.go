package eventlog

import (
	"context"

	"banyan/model"
	"banyan/store/eventlog/columnar"
)

// eventReader filters a segment's rows and builds events from them, whether or not it is compacted.
// It is not safe for concurrent use.
type eventReader struct {
	*dictionary
	segment  *segment
	request  *Query          // the caller's query
	query    *columnar.Query // the part of it that package columnar evaluates
	parts    columnar.Source
	tested   columnar.Columns  // the columns that admits needs
	anywhere bool              // words may also match the host or program; see Words.Anywhere
	scratch  *columnar.Scratch // nil for a reader that pages through a block

	run     run             // the run of the last row
	partial model.KeptEvent // the last row, with only the columns that admits loaded
	details []byte
}

func (s *segment) newReader(ctx context.Context, q *Query, query *columnar.Query) *eventReader {
	r := &eventReader{dictionary: s.dictionary(ctx), segment: s, request: q, query: query, parts: s.parts(ctx), anywhere: q.Words.IsAnywhere()}
	r.tested = q.Pushdown.columns()
	if r.anywhere {
		r.tested |= columnar.Message | columnar.Fields
	}
	return r
}

// each calls do for the rows of a block that are admitted or damaged, until it returns false. do may
// load more columns, and so find that a row is damaged.
func (r *eventReader) each(ctx context.Context, block int, do func(*columnar.Cursor) (more bool, err error)) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	c := r.segment.blocks.Load().ScanWith(r.scratch, r.parts, block, r.query)
	for n := 1; c.Next(); n++ {
		if n%64 == 0 && ctx.Err() != nil { // evaluating the filter may take a millisecond per event
			return ctx.Err()
		}
		admitted, err := r.admits(c)
		if err != nil {
			return err
		}
		if admitted || c.Damaged {
			if more, err := do(c); err != nil || !more && c.Err() == nil {
				return err
			}
		}
	}
	return r.segment.blockError(c.Err())
}

// eachRow is each for rows of the events table. It returns the key of the last row that it has
// examined, so that a search that times out still makes progress.
func (r *eventReader) eachRow(ctx context.Context, batch *rowBatch, do func(*columnar.Cursor) (more bool, err error)) (reached model.EventKey, err error) {
	c, test := columnar.Loaded(), r.request.messageTest()
	for row := range batch.rows() {
		if row%64 == 63 && ctx.Err() != nil {
			return reached, ctx.Err()
		}
		_, intact := batch.load(row, &c.Row)
		c.Damaged = !intact
		c.Template = borrowed(c.Row.Message)

		admitted, more := r.request.selects(&c.Row), true
		if admitted && intact {
			if admitted = test.holds(c.Template); admitted {
				admitted, err = r.admits(c)
			}
		}
		if admitted {
			more, err = do(c)
		}
		if err != nil {
			return reached, err
		}
		reached = model.EventKey(c.Row.Key)
		if !more {
			break
		}
	}
	return reached, nil
}

// admits applies the filters that the cursor has not, loading only the columns they need.
func (r *eventReader) admits(c *columnar.Cursor) (bool, error) {
	p, e := &r.request.Pushdown, &r.partial
	if c.Damaged || !c.Load(columnar.Attributes) {
		return false, nil
	}
	if err := r.identify(e, &c.Row); err != nil {
		return false, err
	}
	otherSource := p.Source != "" && p.Source != e.Source
	otherName := p.Name != "" && p.Name != e.Name
	if otherSource || otherName || r.request.skipped.has(e) {
		return false, nil
	}
	if p.Test == nil && !r.anywhere {
		return true, nil
	}
	if !c.Load(r.tested) {
		return false, nil
	}

	// The filter reads only the columns that were loaded, so the others may hold anything.
	e.Message, e.Time = c.Template, model.Time(c.Row.Time)
	if r.tested&columnar.Message != 0 {
		e.Message = borrowed(c.Row.Message)
	}
	e.Count, e.Fields = 0, nil
	if d := (details{rest: c.Row.Header}); p.Count && len(d.rest) > 0 && d.take(1)[0]&detailCount != 0 {
		e.Count = d.uvarint()
	}
	if d := (details{rest: c.Row.Fields}); r.tested&columnar.Fields != 0 && len(d.rest) > 0 {
		if err := d.fields(&e.Event, r.word); err != nil {
			return false, err
		}
	}
	if words := r.request.Words; r.anywhere && !words.In(words.searched(&e.Event)) {
		return false, nil
	}
	return p.Test == nil || p.Test(e), nil
}

// identify copies a row's identity and attributes into an event.
func (r *eventReader) identify(e *model.KeptEvent, row *columnar.Row) (err error) {
	if e.Key = model.EventKey(row.Key); e.Key < r.run.from || e.Key > r.run.to {
		if r.run, err = r.segment.runOf(e.Key); err != nil {
			return err
		}
	}
	e.Origin = r.run.origin
	e.Position = model.Position{Epoch: r.run.epoch, Number: uint64(row.Number)}
	e.Severity = model.Severity(row.Severity)
	e.Committed = model.Time(row.Committed() * 1000)
	return r.resolve(&e.Event, row.Context, row.Source, row.Name)
}

// build fills an empty event from a row with all columns loaded.
func (r *eventReader) build(e *model.KeptEvent, row *columnar.Row) error {
	if err := r.identify(e, row); err != nil {
		return err
	}
	e.Message, e.Time = string(row.Message), model.Time(row.Time)
	r.details = append(append(r.details[:0], row.Header...), row.Fields...)
	return (&details{rest: r.details}).into(&e.Event, r.word)
}

// collect adds an admitted row to a page if it is wanted, advances the query past it, and reports
// whether the page takes more.
func (r *eventReader) collect(c *columnar.Cursor, page *Page) (more bool, err error) {
	q, key := r.request, model.EventKey(c.Row.Key)
	switch {
	case !c.Damaged && c.Load(columnar.All):
		at := len(page.Events)
		page.Events = append(page.Events, model.KeptEvent{})
		e := &page.Events[at]
		if err = r.build(e, &c.Row); err == nil && (q.Wanted == nil || q.Wanted(e)) {
			page.bytes += e.Size()
		} else {
			page.Events = page.Events[:at]
		}
	case c.Damaged:
		page.Damaged = append(page.Damaged, key)
	default:
		return false, nil // the cursor has the error
	}

	if err == nil {
		page.Reached = key
		q.advancePast(key)
	}
	return !q.full(page), err
}
