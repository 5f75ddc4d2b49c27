package disk

import (
	"cmp"
	"context"
	"slices"
	"sort"

	"banyan/server/internal/timeseries/history/archive/segment"
)

// The values of segments.state.
const (
	stateWriting = iota
	stateInUse
	stateObsolete
)

// shardBits divides the series into shards by their IDs. A segment holds series of one shard, which
// bounds both the transaction that adds it and the files that a read has to consider.
const shardBits = 15

// Shard returns the shard of a series.
func Shard(series int64) int64 { return series >> shardBits }

// Segment is a file of blocks that is in use.
type Segment struct {
	segment.Summary
	ID    segment.ID
	Level int
	// Class is the same for segments whose series were expected to expire together.
	Class int64
	// Partial means that some series are marked as abandoned in it, without having blocks there.
	Partial bool

	amended bool // some of its blocks are superseded

	// These are up to date only in the result of DB.Segments.
	Live  int64 // how much of Total is live; only a hint, which no deletion relies on
	Fresh bool  // its samples were not considered for rollups yet
	Scrub bool  // it has samples that must be removed from the disk
}

func (g *Segment) covers(series int64) bool { return g.Low <= series && series <= g.High }

// Segments returns the segments that are in use, ordered by their last time.
func (d *DB) Segments(ctx context.Context) (all []*Segment, err error) {
	if !d.IsSegmented() {
		return nil, nil
	}
	const query = `SELECT id, level, class, low, high, first, last, size, total, live, fresh, amended, partial, scrub
		FROM segments WHERE state = ? ORDER BY last, id`
	var g Segment
	into := []any{&g.ID, &g.Level, &g.Class, &g.Low, &g.High, &g.First, &g.Last, &g.Size, &g.Total, &g.Live, &g.Fresh, &g.amended, &g.Partial, &g.Scrub}
	err = EachRow(ctx, d.SQL, query, []any{stateInUse}, into, func() error {
		all = append(all, new(g))
		return nil
	})
	return all, err
}

// catalog holds the segments of one snapshot, indexed for reads. It is immutable.
type catalog struct {
	version int64 // state.segments, if readers share it
	indexes map[indexKey]*segmentIndex
	levels  [LevelRollups + 1]struct {
		bytes  int64
		byLast []*Segment
	}
}

type indexKey struct {
	level int
	shard int64
}

// segmentIndex finds the segments of one level and shard by time. Their times can overlap in any way.
type segmentIndex struct {
	byFirst, byLast []*Segment
	latest          []int64 // latest[i] is the maximum Last of byFirst[:i+1]
	earliest        []int64 // earliest[i] is the minimum First of byLast[i:]
}

// loadCatalog returns the catalog, and reads it from the database if necessary.
func (d *DB) loadCatalog(ctx context.Context) (*catalog, error) {
	if d.catalog != nil {
		return d.catalog, nil
	}
	all, err := d.Segments(context.WithoutCancel(ctx))
	if err != nil {
		return nil, err
	}

	c := &catalog{indexes: map[indexKey]*segmentIndex{}}
	for _, g := range all {
		key := indexKey{g.Level, Shard(g.Low)}
		if c.indexes[key] == nil {
			c.indexes[key] = &segmentIndex{}
		}
		c.indexes[key].byLast = append(c.indexes[key].byLast, g)

		level := &c.levels[min(g.Level, LevelRollups)]
		level.bytes += g.Size
		level.byLast = append(level.byLast, g)
	}
	for _, s := range c.indexes {
		s.build()
	}
	d.catalog = c
	return c, nil
}

// build derives the other fields from byLast.
func (s *segmentIndex) build() {
	s.byFirst = slices.SortedFunc(slices.Values(s.byLast), func(a, b *Segment) int { return cmp.Compare(a.First, b.First) })
	n := len(s.byLast)
	s.latest, s.earliest = make([]int64, n), make([]int64, n)

	latest, earliest := s.byFirst[0].Last, s.byLast[n-1].First
	for i := range n {
		latest = max(latest, s.byFirst[i].Last)
		earliest = min(earliest, s.byLast[n-1-i].First)
		s.latest[i], s.earliest[n-1-i] = latest, earliest
	}
}

// endingFrom returns, by their first time, all segments that end at or after a time, and perhaps others.
func (s *segmentIndex) endingFrom(at int64) []*Segment {
	return s.byFirst[sort.Search(len(s.latest), func(i int) bool { return s.latest[i] >= at }):]
}

// beginningBefore returns, by their last time, all segments that begin before a time, and perhaps others.
func (s *segmentIndex) beginningBefore(at int64) []*Segment {
	return s.byLast[:sort.Search(len(s.earliest), func(i int) bool { return s.earliest[i] >= at })]
}

// indexOf returns the index of the segments that may hold a series on a level, or nil if there are none.
func (d *DB) indexOf(ctx context.Context, s *Series, level int) (*segmentIndex, error) {
	if !s.HasSegments() || level > LevelRollups {
		return nil, nil
	}
	c, err := d.loadCatalog(ctx)
	if err != nil {
		return nil, err
	}
	return c.indexes[indexKey{level, Shard(s.ID)}], nil
}

// segmentChange is what a transaction has yet to write into the row of a segment.
type segmentChange struct {
	released       int64
	amended, scrub bool
}

func (d *DB) changeOf(id segment.ID) *segmentChange {
	if d.changes[id] == nil {
		d.changes[id] = &segmentChange{}
	}
	return d.changes[id]
}

// storeChanges writes the pending segmentChanges at the end of a transaction.
func (tx *Tx) storeChanges(ctx context.Context) error {
	for id, c := range tx.DB.changes {
		const update = "UPDATE segments SET live = live - ?, amended = amended OR ?, scrub = scrub OR ? WHERE id = ?"
		if _, err := tx.ExecContext(ctx, update, c.released, c.amended, c.scrub, id); err != nil {
			return err
		}
		if c.amended {
			if err := tx.catalogChanged(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// catalogChanged makes all connections reload the catalog.
func (tx *Tx) catalogChanged(ctx context.Context) error {
	tx.KeepsRows, tx.DB.catalog = false, nil
	_, err := tx.ExecContext(ctx, "UPDATE state SET segments = segments + 1")
	return err
}

// supersede marks a block of a segment as no longer live.
func (tx *Tx) supersede(ctx context.Context, g *Segment, series, first int64) error {
	if !g.amended {
		tx.DB.changeOf(g.ID).amended = true
	}
	_, err := tx.ExecContext(ctx, "INSERT OR IGNORE INTO superseded (segment, series, first) VALUES (?, ?, ?)", g.ID, series, first)
	return err
}

// Scrub marks for a rewrite the segments that hold any block of a series in [from, until), live or not.
func (tx *Tx) Scrub(ctx context.Context, s *Series, from, until int64) error {
	tx.DB.deletedMeanwhile = true
	var found []segment.Block
	for level := range LevelRollups + 1 {
		index, err := tx.DB.indexOf(ctx, s, level)
		if err != nil {
			return err
		} else if index == nil {
			continue
		}

		from := from - rowDuration[level] + 1
		for _, g := range index.endingFrom(from) {
			marked := tx.DB.changes[g.ID] != nil && tx.DB.changes[g.ID].scrub
			if marked || g.First >= until || !g.covers(s.ID) {
				continue
			}
			found, err = tx.DB.files.Lookup(found[:0], g.ID, s.ID)
			if err != nil || slices.ContainsFunc(found, func(b segment.Block) bool { return b.Last >= from && b.First < until }) {
				tx.DB.changeOf(g.ID).scrub = true
			}
		}
	}
	return nil
}
