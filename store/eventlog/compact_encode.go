package eventlog

import (
	"context"
	"database/sql"
	"errors"
	"hash/maphash"
	"math"
	"sync/atomic"

	"banyan/internal/sys/affinity"
	"banyan/model"
	"banyan/store/eventlog/columnar"
	"banyan/store/internal/sqlite"

	"golang.org/x/sync/errgroup"
)

// Sums of a compacted segment are coarser than those of rows, since columns count the rest quickly.
const (
	compactedSumEvents = 1 << 17
	compactedSumGroups = 20_000
)

// maxCompactors limits the goroutines of a compaction. Each takes about 15 MiB, and four keep up
// with the goroutine that writes the log.
const maxCompactors = 4

var compactors = min(max(affinity.CPUs()-1, 1), maxCompactors)

// onSpareCPUs runs a function on as many goroutines as there are CPUs for bulk work. Its context
// ends when one of them fails.
func onSpareCPUs(ctx context.Context, work func(context.Context) error) error {
	group, ctx := errgroup.WithContext(ctx)
	for range compactors {
		group.Go(func() error {
			var worker affinity.Worker
			defer worker.Done()
			worker.Busy(true)
			return work(ctx)
		})
	}
	return group.Wait()
}

// digestOf is a row's share of a digest. Shares are added up, so blocks may be done in any order;
// the checksum covers the row's key.
func digestOf(checksum uint32) uint64 { return maphash.Comparable(wordSeed, checksum) }

// copyEvents turns the rows into blocks and sums. It fails on the first row that is damaged.
func (c *compaction) copyEvents(ctx context.Context) (err error) {
	c.summing = &segmentWriter{session: c.to}
	c.blocks, err = columnar.NewWriter(func(id int64, part []byte) error {
		if err := errors.Join(ctx.Err(), c.fault("events compact write")); err != nil {
			return err
		}
		return c.to.Exec("INSERT INTO parts (id, data) VALUES (?1, ?2)", id, part)
	}, c.blockRows)
	if err == nil {
		err = onSpareCPUs(ctx, c.encode)
	}
	if err != nil {
		return err
	}

	// A damaged page can hide rows without an error.
	begin, err := readCounters(ctx, c.to.Conn, 0)
	now, another := readCounters(ctx, c.to.Conn, 1)
	err = errors.Join(err, another)
	if want := now.Counts.Sum() - begin.Counts.Sum(); errors.Is(err, sql.ErrNoRows) || err == nil && c.events != want {
		return model.Errorf(model.KindCorrupt, "it has %d events, and its counters say %d", c.events, want)
	}
	if err != nil {
		return err
	}
	if err := c.summing.putSums(); err != nil {
		return err
	}
	return c.blocks.Close()
}

// encode makes blocks until no rows are left.
func (c *compaction) encode(ctx context.Context) error {
	encoder, err := columnar.NewEncoder(appendWords)
	if err != nil {
		return err
	}
	batch := newRowBatch()
	defer batch.Release()

	for {
		index, err := c.take(ctx, batch)
		if err != nil || batch.rows() == 0 {
			return err
		}

		var r columnar.Row
		var digest uint64
		for row := range batch.rows() {
			sum, intact := batch.load(row, &r)
			if !intact {
				return model.Errorf(model.KindCorrupt, "event %d has the wrong checksum", r.Key)
			}
			digest += digestOf(sum)
			if err := encoder.Add(&r); err != nil {
				return err
			}
		}
		if err := c.put(encoder.Finish(index), digest); err != nil {
			return err
		}
	}
}

// take reads the rows of the next block, adds them to the sums, and returns the block's index.
func (c *compaction) take(ctx context.Context, batch *rowBatch) (index int, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.from.next(ctx, c.blockRows, batch); err != nil {
		return 0, err
	}

	var of run
	var r columnar.Row
	for row := range batch.rows() {
		batch.numbers(row, &r)
		if model.EventKey(r.Key) > of.to {
			if of, err = c.from.runOf(model.EventKey(r.Key)); err != nil {
				return 0, err
			}
		}
		c.summing.sums.add(&r, of.source())
	}
	if sums := &c.summing.sums; sums.events >= compactedSumEvents || len(sums.groups) >= compactedSumGroups {
		err = c.summing.putSums()
	}

	c.events += uint64(batch.rows())
	c.taken++
	return c.taken - 1, err
}

func (c *compaction) put(block *columnar.Block, digest uint64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.digest += digest
	return c.blocks.Put(block)
}

// verify rebuilds every row from the new file, and compares the checksums with those of the old rows.
func (c *compaction) verify(ctx context.Context, file string) (*columnar.File, error) {
	db := sqlite.OpenCopy(file)
	defer db.Close()
	parts := func(id int64) ([]byte, error) {
		part, err := partOf(db, id)
		return part, errors.Join(err, ctx.Err())
	}
	blocks, err := columnar.Open(parts)
	if err != nil {
		return nil, err
	}

	all := &columnar.Query{Before: math.MaxInt64}
	var taken atomic.Int64
	var digest atomic.Uint64
	count := int64(len(blocks.Blocks(all)))
	err = onSpareCPUs(ctx, func(context.Context) error {
		var scratch columnar.Scratch
		for next := taken.Add(1); next <= count; next = taken.Add(1) {
			rows := blocks.ScanWith(&scratch, parts, int(next-1), all)
			digest.Add(digestOfBlock(rows))
			if rows.Err() != nil {
				return rows.Err()
			}
		}
		return nil
	})
	if err == nil && (digest.Load() != c.digest || blocks.Damaged()) {
		err = errors.New("its events differ")
	}
	return blocks, err
}

func digestOfBlock(rows *columnar.Cursor) (digest uint64) {
	var sum uint32
	var scratch []byte
	for rows.Next() && rows.Load(columnar.All) {
		sum, scratch = rowSum(&rows.Row, scratch)
		digest += digestOf(sum)
	}
	return digest
}
