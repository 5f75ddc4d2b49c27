package ship

import (
	"bytes"
	"context"
	"encoding/gob"
	"errors"
	"math"
	"sync"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/runs"

	"github.com/klauspost/compress/zstd"
)

const (
	// maxPending bounds the points that wait for a frame while the disk cannot be written.
	maxPending = 500_000
	// The log of frames takes a sixteenth of the budget, within these limits. A member that needs
	// older frames must sweep.
	maxLogBytes = 128 << 20
	maxLogAge   = 24 * 3_600_000
	// sweepMargin is how old a point may be, when its frame is cut, without a row in replica_late.
	sweepMargin = 10 * 60_000
)

// Frame is a unit of replication: all that a leader accepted since its previous frame.
type Frame struct {
	Run, Number int64
	Cut         int64  // the time at which the frame ended
	Stamp       int64  // orders it against deletions
	Data        []byte // a content, in gob and compressed; empty for none
}

type content struct {
	Parts   []Part
	Cursors []Cursor
}

// Point mirrors codec.Point.
type Point struct {
	Time  int64
	Bits  uint64
	Text  string
	Code  uint16
	Float bool // never set, since an older release would ignore it
}

// Part is an addition to one series.
type Part struct {
	Key      string
	Points   []Point
	Through  int64
	Inserted bool // it may lie before the end of the series

	Corrections []codec.Correction // of some inserted points
	Units       []codec.UnitRange  // likewise
}

// Cursor is a row of the archive's table of that name. Its time only rises.
type Cursor struct {
	Sink     string
	Identity []byte
	Time     int64
	// Logged says that the leader appended it to its cursor log, which implies that every member can
	// read such a log.
	Logged bool
}

// pending is the content of the next frame.
type pending struct {
	content
	points int
	// oldest is the time of the oldest point that was dropped because of maxPending, or 0.
	oldest int64
}

// Add adds to the next frame of a leader. It does not wait.
func (l *Log) Add(part Part) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pending.add(part)
}

// Inserting blocks deletions and sweeps until done is called. Use it while points that were added to
// a frame are not yet in their series.
func (l *Log) Inserting() (done func()) {
	l.gate.RLock()
	return l.gate.RUnlock
}

func (p *pending) add(part Part) {
	if p.points >= maxPending {
		p.drop(oldestOf(part.Points))
		return
	}
	p.points += max(1, len(part.Points))
	n := len(p.Parts) - 1
	sameSeries := n >= 0 && p.Parts[n].Key == part.Key
	if sameSeries && !p.Parts[n].Inserted && !part.Inserted {
		p.Parts[n].Points = append(p.Parts[n].Points, part.Points...)
		p.Parts[n].Through = max(p.Parts[n].Through, part.Through)
	} else {
		p.Parts = append(p.Parts, part)
	}
}

func (p *pending) drop(oldest int64) {
	if p.oldest == 0 || oldest < p.oldest {
		p.oldest = max(1, oldest)
	}
}

func oldestOf(points []Point) int64 {
	oldest := int64(math.MaxInt64)
	for _, p := range points {
		oldest = min(oldest, p.Time)
	}
	return oldest
}

// AddCursors adds positions of sinks to the next frame of a leader.
func (l *Log) AddCursors(cursors []Cursor) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if p := &l.pending; p.points < maxPending { // an older cursor only repeats samples
		p.Cursors = append(p.Cursors, cursors...)
		p.points = p.points + len(cursors)/8 + 1
	}
}

// Cut ends the pending frame, if there is one. Every transaction of the archive runs store first, so
// that whatever is on a leader's disk is in its log too. It then calls done with its result, before
// the next transaction begins.
func (l *Log) Cut() (store func(context.Context, SQL) error, done func(error)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.pending.points == 0 || l.run == 0 {
		return func(context.Context, SQL) error { return nil }, func(error) {}
	}
	p := l.pending
	run, _ := l.runs.Find(l.run)
	run.Have++
	run.Known = run.Have
	run.End = max(run.End, l.cfg.Now())
	l.pending = pending{}
	frame := Frame{Run: run.ID, Number: run.Have, Cut: run.End, Stamp: l.nextStamp(run.End)}
	store = func(ctx context.Context, tx SQL) (err error) {
		if p.oldest != 0 { // points were dropped: leave this number out, so that the others sweep
			err = noteLate(ctx, tx, [16]byte{}, p.oldest, frame.Cut)
		} else if frame.Data, err = encodeContent(&p.content); err == nil {
			err = l.logFrame(ctx, tx, &frame)
		}
		if err != nil {
			return err
		}
		if err := l.noteLateIn(ctx, tx, p.Parts, frame.Cut); err != nil {
			return err
		}
		return putRuns(ctx, tx, []runs.Run{run})
	}
	return store, func(err error) {
		l.mu.Lock()
		defer l.mu.Unlock()
		if err == nil {
			l.setRuns(l.runs.With(run))
			return
		}
		// The transaction failed, so the frame's content is pending again, before what was added since.
		l.logBytes.Store(0)
		for _, part := range l.pending.Parts {
			p.add(part)
		}
		if l.pending.oldest != 0 {
			p.drop(l.pending.oldest)
		}
		p.Cursors = append(p.Cursors, l.pending.Cursors...)
		p.points += len(l.pending.Cursors) / 8
		l.pending = p
	}
}

// logFrame stores a frame, and drops the oldest ones beyond the limits.
func (l *Log) logFrame(ctx context.Context, tx SQL, f *Frame) error {
	const rowBytes = 64 // besides its data
	total := l.logBytes.Load()
	if total == 0 {
		if err := tx.QueryRowContext(ctx, "SELECT coalesce(sum(length(data) + ?), 0) FROM replica_frames", rowBytes).Scan(&total); err != nil {
			return err
		}
	}
	const insert = "INSERT OR IGNORE INTO replica_frames (run, number, cut, stamp, data) VALUES (?, ?, ?, ?, coalesce(?, x''))"
	if _, err := tx.ExecContext(ctx, insert, f.Run, f.Number, f.Cut, f.Stamp, f.Data); err != nil {
		return err
	}

	total += int64(len(f.Data)) + rowBytes
	limit := min(maxLogBytes, l.cfg.Budget()/16)
	var id, cut, size, through int64
	err := eachRow(ctx, tx, "SELECT id, cut, length(data) FROM replica_frames ORDER BY id LIMIT 256", nil, []any{&id, &cut, &size}, func() bool {
		if total > limit || cut < f.Cut-maxLogAge {
			through, total = id, total-size-rowBytes
		}
		return through == id
	})
	l.logBytes.Store(total)
	if err == nil && through != 0 {
		_, err = tx.ExecContext(ctx, "DELETE FROM replica_frames WHERE id <= ?", through)
	}
	return err
}

// noteLateIn records the series with points so old that a sweep from shortly before the frame's time
// would miss them.
func (l *Log) noteLateIn(ctx context.Context, tx SQL, parts []Part, cut int64) error {
	for i := range parts {
		if oldest := oldestOf(parts[i].Points); oldest < cut-sweepMargin {
			if err := noteLate(ctx, tx, l.cfg.Series.Identity(parts[i].Key), oldest, cut); err != nil {
				return err
			}
		}
	}
	return nil
}

func noteLate(ctx context.Context, tx SQL, identity [16]byte, oldest, cut int64) error {
	const upsert = `INSERT INTO replica_late (identity, oldest, cut) VALUES (?1, ?2, ?3)
		ON CONFLICT DO UPDATE SET oldest = min(oldest, ?2), cut = max(cut, ?3)`
	_, err := tx.ExecContext(ctx, upsert, identity[:], oldest, cut)
	return err
}

var (
	packer = sync.OnceValues(func() (*zstd.Encoder, error) {
		return zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(256<<10))
	})
	unpacker = sync.OnceValues(func() (*zstd.Decoder, error) {
		return zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(1<<30))
	})
)

func encodeContent(c *content) ([]byte, error) {
	if len(c.Parts)+len(c.Cursors) == 0 {
		return nil, nil
	}
	var encoded bytes.Buffer
	p, err := packer()
	if err := errors.Join(err, gob.NewEncoder(&encoded).Encode(c)); err != nil {
		return nil, err
	}
	return p.EncodeAll(encoded.Bytes(), nil), nil
}

func decodeContent(data []byte) (c content, err error) {
	u, err := unpacker()
	if err != nil || len(data) == 0 {
		return c, err
	}
	if data, err = u.DecodeAll(data, nil); err == nil {
		err = gob.NewDecoder(bytes.NewReader(data)).Decode(&c)
	}
	if err != nil {
		return content{}, model.Errorf(model.KindCorrupt, "a frame of history is damaged: %w", err)
	}
	return c, nil
}
