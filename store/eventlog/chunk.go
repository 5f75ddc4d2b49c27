package eventlog

import (
	"context"
	"errors"
	"runtime"
	"slices"

	"banyan/model"
	"banyan/store/eventlog/columnar"
)

// chunk reads the next rows into a page, applies the query's Where to them, and advances the query
// past them. The query's key range is empty once all rows are read.
func (s *segment) chunk(ctx context.Context, q *Query, page *Page) error {
	before, reached := len(page.Events), page.Reached
	err := s.rows(ctx, q, page)
	if q.Where == nil {
		return err
	}
	found := page.Events[before:]
	page.Events = page.Events[:before]
	if err != nil {
		page.Reached = reached // these events have not been checked against Where
		return err
	}

	for i := range found {
		if err := ctx.Err(); err != nil {
			page.Reached = reached
			if i > 0 {
				page.Reached = found[i-1].Key
			}
			return err
		}
		if q.Where(&found[i]) {
			page.Events = append(page.Events, found[i])
		} else {
			page.bytes -= found[i].Size()
		}
	}
	return nil
}

// rows examines about readAtOnce rows, or fewer if they fill the page. It first fetches as many as
// the page lacks, and then larger batches while too few of them match.
func (s *segment) rows(ctx context.Context, q *Query, page *Page) error {
	if s.blocks.Load() != nil {
		return s.blockRows(ctx, q, page)
	}
	r, batch := s.newReader(ctx, q, nil), newRowBatch()
	defer batch.Release()

	for end := q.fetched + readAtOnce; ; {
		lacks := max(q.Limit-len(page.Events), 1)
		limit := min(max(lacks, q.fetched), end-q.fetched)
		through, fetchErr := s.fetch(ctx, *q, limit, fetchedBytes, batch)
		if errors.Is(fetchErr, errCompacted) {
			return s.blockRows(ctx, q, page)
		}
		q.fetched += batch.rows()

		page.Events = slices.Grow(page.Events, min(lacks, batch.rows()))
		reached, err := r.eachRow(ctx, batch, func(c *columnar.Cursor) (bool, error) { return r.collect(c, page) })
		if reached != 0 {
			page.Reached = reached
		}
		if err != nil || q.full(page) { // what could not be fetched beyond a full page does not matter
			return err
		}
		if fetchErr != nil {
			return fetchErr
		}
		q.advancePast(through)
		if batch.rows() < limit || q.fetched == end {
			return nil
		}
	}
}

// blocksTried is how many blocks each CPU tries before the reader reports its progress.
const blocksTried = 8

// blockRows is segment.rows for a compacted segment. It reads the next block. If that has no match,
// matches are rare, so all CPUs search for the next block that has one.
func (s *segment) blockRows(ctx context.Context, q *Query, page *Page) error {
	file, query := s.blocks.Load(), q.blockQuery()
	blocks := file.Blocks(query)
	if len(blocks) == 0 {
		q.advancePast(q.end())
		return nil
	}
	r, matched := s.newReader(ctx, q, query), false
	err := r.each(ctx, blocks[0], func(c *columnar.Cursor) (bool, error) {
		matched = true
		return r.collect(c, page)
	})
	if err != nil || q.full(page) {
		return err
	}

	done := 0
	if !matched {
		done = columnar.SkipEmpty(blocks[1:], blocksTried*runtime.GOMAXPROCS(0), func(block int) bool {
			empty := true
			err := s.newReader(ctx, q, query).each(ctx, block, func(*columnar.Cursor) (bool, error) {
				empty = false
				return false, nil
			})
			return empty && err == nil // the error recurs when the block is read
		})
	}

	first, last := file.Keys(blocks[done])
	page.Reached = model.EventKey(min(last, query.Before-1))
	if q.Newest {
		page.Reached = model.EventKey(max(first, query.After+1))
	}
	q.advancePast(page.Reached)
	return nil
}

// advancePast advances the query past a key.
func (q *Query) advancePast(key model.EventKey) {
	if q.Newest {
		q.Before = key
	} else {
		q.After = key
	}
}

// end returns the query's last key, in its own order.
func (q *Query) end() model.EventKey {
	if q.Newest {
		return q.After + 1
	}
	return q.Before - 1
}
