package disk

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/segment"
)

// Rewrite replaces segments of one level and shard with one segment that has their live blocks. It
// is the only way to remove a segment, so no segment with live blocks can be deleted.
//
// Call Load, then Write if IsNeeded, and then Tx.Replace.
type Rewrite struct {
	Inputs []*Segment
	// Evicted says that the data of all series is evicted up to the end of the inputs, so damage does
	// not matter. Otherwise a damaged segment is kept, because the file may be restored.
	Evicted bool
	// Supplied, if not nil, reports whether a series has a copy elsewhere of the blocks that cannot be read.
	// Damaged inputs are then rewritten too.
	Supplied func(Key) bool

	db         *DB
	series     []rewrittenSeries
	superseded map[supersededBlock]bool
}

type supersededBlock struct {
	segment       segment.ID
	series, first int64
}

// rewrittenSeries is a series that may have blocks in the inputs of a Rewrite.
type rewrittenSeries struct {
	Series
	interleaved bool  // it has blocks in the table between those in the inputs
	lacking     bool  // it has abandoned blocks
	growth      int64 // the change in bytes from joining its blocks
	last        int64 // the last time of its blocks in the draft
}

// ErrChanged means that a rewrite has to begin again.
var ErrChanged = errors.New("a series was changed while its segment was rewritten")

// bounds returns the range of series IDs and of times that the inputs cover.
func (r *Rewrite) bounds() segment.Summary {
	all := r.Inputs[0].Summary
	for _, g := range r.Inputs {
		all.Low, all.High = min(all.Low, g.Low), max(all.High, g.High)
		all.First, all.Last = min(all.First, g.First), max(all.Last, g.Last)
	}
	return all
}

// Load reads what the database says about the blocks of the inputs.
func (r *Rewrite) Load(ctx context.Context, d *DB) error {
	r.db = d
	r.series = nil
	r.superseded = map[supersededBlock]bool{}
	all, joins := r.bounds(), len(r.Inputs) > 1
	query := "SELECT " + d.tables.columns + `, ?3 AND EXISTS (SELECT 1 FROM blocks WHERE series = series.id AND level = ?4 AND first BETWEEN ?5 AND ?6)
		FROM ` + d.tables.joined + " WHERE series.id BETWEEN ?1 AND ?2 AND filed >= 0 AND (?4 OR cut < ?6) ORDER BY series.id"

	var s rewrittenSeries
	args := []any{all.Low, all.High, joins, r.Inputs[0].Level, all.First, all.Last}
	err := EachRow(ctx, d.SQL, query, args, append(s.Columns(), &s.interleaved), func() error {
		r.series = append(r.series, s)
		return nil
	})

	for i := 0; i < len(r.Inputs) && err == nil; i++ {
		b := supersededBlock{segment: r.Inputs[i].ID}
		err = EachRow(ctx, d.SQL, "SELECT series, first FROM superseded WHERE segment = ?", []any{b.segment}, []any{&b.series, &b.first}, func() error {
			r.superseded[b] = true
			return nil
		})
	}
	return err
}

// blocksOf appends the live blocks that a series has in the inputs to a list, in order. lacking
// reports that some of its blocks are damaged, withheld or abandoned.
func (r *Rewrite) blocksOf(s *Series, to []block) (_ []block, lacking bool, err error) {
	tolerant := r.Evicted || r.Supplied != nil
	var found []segment.Block
	for _, g := range r.Inputs {
		cut := s.cutOf(g.Level)
		isOver := g.Level == LevelSamples && s.Last < max(g.First, cut+1)
		if !g.covers(s.ID) || g.Last <= cut || isOver {
			continue
		}

		found, err = r.db.files.Lookup(found[:0], g.ID, s.ID)
		if err != nil && !(tolerant && errors.Is(err, codec.ErrDamaged)) {
			return nil, false, err
		}
		isWithheld := r.superseded[supersededBlock{g.ID, s.ID, withheld}]
		isAbandoned := r.superseded[supersededBlock{g.ID, s.ID, abandoned}]
		if isWithheld && !isAbandoned && !tolerant {
			return nil, false, codec.ErrDamaged
		}
		lacking = lacking || err != nil
		if isWithheld || isAbandoned {
			lacking, found = true, nil
		}
		for _, b := range found {
			if b.Last > cut && b.First <= s.endOf(g.Level) && !r.superseded[supersededBlock{g.ID, s.ID, b.First}] {
				to = append(to, block{Block: b, seg: g})
			}
		}
	}
	slices.SortFunc(to, func(a, b block) int { return cmp.Compare(a.First, b.First) })
	if lacking && r.Supplied != nil {
		key, damageErr := s.Key()
		lacking = damageErr != nil || !r.Supplied(key)
	}
	return to, lacking, nil
}

// SeriesIDs returns the series that Load has found.
func (r *Rewrite) SeriesIDs() (ids []int64) {
	for i := range r.series {
		ids = append(ids, r.series[i].ID)
	}
	return ids
}

// EachOldBlock visits each series that may have blocks in the inputs, with the time up to which it
// must be evicted to leave nothing in them. The bytes are divided evenly among the series.
func (r *Rewrite) EachOldBlock(visit func(*Series, OldBlock) error) (err error) {
	all := r.bounds()
	b := OldBlock{Level: r.Inputs[0].Level}
	for _, g := range r.Inputs {
		b.Bytes += g.Size / int64(max(1, len(r.series)))
	}

	var blocks []block
	for i := 0; i < len(r.series) && err == nil; i++ {
		s, lacking := &r.series[i].Series, false
		blocks, lacking, err = r.blocksOf(s, blocks[:0])
		if err != nil || len(blocks) == 0 && !lacking {
			continue
		}

		last := all.Last
		if !lacking {
			last = blocks[len(blocks)-1].Last
		}
		b.Series = s.ID
		b.Through = last + rowDuration[b.Level] - 1
		b.Key = s.key
		err = visit(s, b)
	}
	return err
}

// IsNeeded reports whether the inputs may have a live block, so that a new segment is needed.
func (r *Rewrite) IsNeeded() (bool, error) {
	for i := range r.series {
		blocks, lacking, err := r.blocksOf(&r.series[i].Series, nil)
		marksGap := lacking && !r.Evicted
		if err != nil || len(blocks) > 0 || marksGap {
			return true, err
		}
	}
	return false, nil
}

// Write copies the live blocks into a draft, using a reader of its own. It joins consecutive small
// blocks of a series.
func (r *Rewrite) Write(ctx context.Context, f *Draft) error {
	reader, err := r.db.decoder()
	if err != nil {
		return err
	}
	defer reader.unpacker.Close()

	var blocks []block
	for i := range r.series {
		s, lacking := &r.series[i], false
		blocks, lacking, err = r.blocksOf(&s.Series, blocks[:0])
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		s.lacking = lacking && !r.Evicted
		f.Partial = f.Partial || s.lacking
		if err := r.writeSeries(reader, f, s, blocks); err != nil {
			return err
		}
	}

	f.Fresh = slices.ContainsFunc(r.Inputs, func(g *Segment) bool { return g.Fresh })
	if f.Partial { // even without blocks, the segment records where some may be missing
		f.open()
	}
	return nil
}

func (r *Rewrite) writeSeries(reader *DB, f *Draft, s *rewrittenSeries, blocks []block) error {
	for len(blocks) > 0 && f.open() {
		n := 1
		if len(r.Inputs) > 1 && !s.interleaved {
			n = joinable(blocks)
		}
		s.last = blocks[n-1].Last

		var err error
		if n == 1 {
			_, err = f.writer.Copy(s.ID, blocks[0].Block)
		} else {
			err = r.join(reader, f, s, blocks[:n])
		}
		if err != nil {
			return err
		}
		blocks = blocks[n:]
	}
	return nil
}

// joinable returns how many of the first blocks are consecutive, and small enough to gain by being joined.
func joinable(blocks []block) int {
	n := 1
	for n < len(blocks) && blocks[n].Previous == blocks[n-1].Last && max(blocks[n-1].Count, blocks[n].Count) < BlockRows/2 {
		n++
	}
	return n
}

func (r *Rewrite) join(reader *DB, f *Draft, s *rewrittenSeries, blocks []block) error {
	if f.Level == LevelRollups {
		return rollups.join(reader, f, s, blocks)
	}
	key, err := ParseKey(s.key)
	if err != nil {
		return err
	}
	return s.samples(key.Type).join(reader, f, s, blocks)
}

func (l level[T]) join(d *DB, f *Draft, s *rewrittenSeries, blocks []block) error {
	var rows []T
	for i := range blocks {
		more, err := l.segmentRows(d, &blocks[i])
		if err != nil {
			return err
		}
		rows = append(rows, more...)
		s.growth -= blocks[i].Size()
	}
	s.growth += l.write(f, s.ID, blocks[0].Previous, rows)
	return nil
}

// Replace puts a finished draft in place of the inputs. f is nil if they have no live blocks.
func (tx *Tx) Replace(ctx context.Context, r *Rewrite, f *Draft) error {
	all := r.bounds()
	for i := range r.series {
		s := &r.series[i]
		if s.last != 0 && tx.DB.touchedFrom(s.ID) <= s.last {
			return ErrChanged
		}
		if s.growth != 0 {
			if err := tx.updateEnds(ctx, "filed = max(0, filed + ?)", s.growth, s.ID); err != nil {
				return err
			}
		}
	}

	for _, g := range r.Inputs {
		if _, err := tx.ExecContext(ctx, "UPDATE segments SET state = ? WHERE id = ?", stateObsolete, g.ID); err != nil {
			return err
		}
	}
	if f == nil {
		return tx.catalogChanged(ctx)
	}
	if f.Partial {
		f.Low = all.Low
		f.High = all.High
		f.First = all.First
		f.Last = all.Last
	}

	if err := tx.commitDraft(ctx, f); err != nil {
		return err
	}
	for i := range r.series {
		if s := &r.series[i]; s.lacking {
			if err := tx.supersede(ctx, &f.Segment, s.ID, abandoned); err != nil {
				return err
			}
		}
	}
	return tx.catalogChanged(ctx)
}
