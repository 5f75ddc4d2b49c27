package ship

import (
	"context"
	"errors"
	"math"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/runs"
)

// A page of a sweep, which its receiver stores in one transaction, ends at either limit.
const (
	pagePoints = 20_000
	pageSeries = 128
)

// Sweep asks for a time range of all series, in the order of their keys. It is how a member catches
// up when the log no longer has the frames that it needs.
type Sweep struct {
	From, Until int64
	Runs        runs.List // the runs that the member has when the sweep is done
	After       string    // the key of the last series that it has stored
	// Covered is a time before which the sender has had everything that the member has, or 0. If the
	// sender lacks a mark of silence before then, a late reading has removed that mark.
	Covered int64
}

// Page is a part of the answer to a Sweep.
type Page struct {
	Series    []Swept
	Late      []Late
	Cursors   []Cursor
	Deletions Digest // of the sender, before it read the series
	Done      string // the key of the last series that is complete
	Last      bool
}

// Swept is a part of a series in a Page.
type Swept struct {
	Key    string
	From   int64 // where its first part begins
	Points []Point
	// Corrections name the points that have replaced others.
	Corrections []codec.Correction
	// The other fields are set in the last part of a series, and mean what they do in the archive.
	Through                      int64
	Units, Days, Hours           []byte
	Expired, HoursFrom, KeptFrom int64
}

// Late is a row of replica_late.
type Late struct {
	Identity    [16]byte
	Oldest, Cut int64
}

// PlanSweep returns the sweep for the runs in offer.Beyond, or nil if none is needed any more.
func (l *Log) PlanSweep(offer *Offer) *Sweep {
	sweep, mine := &Sweep{From: math.MaxInt64}, l.Runs()
	if len(offer.Runs.Lacks(mine)) == 0 {
		for _, run := range mine {
			if run.Have > 0 && !run.Earlier {
				sweep.Covered = max(sweep.Covered, run.End+1)
			}
		}
	}
	for _, lack := range mine.Lacks(offer.Runs) {
		if slices.Contains(offer.Beyond, lack.Offered.ID) {
			// A sender's clock may be ahead, and so may the times of its samples.
			sweep.From = min(sweep.From, max(1, lack.Has.End-sweepMargin))
			sweep.Until = max(sweep.Until, lack.Offered.End+24*3_600_000)
			sweep.Runs = append(sweep.Runs, lack.Offered)
		}
	}
	if len(sweep.Runs) == 0 {
		return nil
	}
	return sweep
}

// exporter fills the pages of a sweep.
type exporter struct {
	*Log
	send func(*Page) error
	page Page
	cost int
}

// Export answers a sweep.
func (l *Log) Export(ctx context.Context, sweep *Sweep, send func(*Page) error) error {
	if err := l.Ready(ctx); err != nil {
		return err
	}
	if err := l.replay(ctx); err != nil {
		return err
	}
	l.gate.Lock() // an insertion may be in a frame already, and not yet in its series
	lacks := l.Runs().Lacks(sweep.Runs)
	l.gate.Unlock()
	if len(lacks) > 0 {
		return model.Errorf(model.KindConflict, "this member no longer has the history that it offered")
	}

	e := exporter{Log: l, send: send, page: Page{Deletions: l.digest()}}
	oldest, err := e.addLate(ctx, sweep.From)
	keys, keysErr := l.cfg.Series.Keys(ctx, sweep.After, "0") // '0' follows '/'
	err = errors.Join(err, keysErr)
	for i := 0; i < len(keys) && err == nil; i++ {
		from := sweep.From
		for _, identity := range [][16]byte{{}, l.cfg.Series.Identity(keys[i])} {
			if at, late := oldest[identity]; late {
				from = min(from, at)
			}
		}
		err = e.addSeries(ctx, keys[i], from, sweep.Until)
	}
	if err == nil {
		err = e.addCursors(ctx)
	}
	e.page.Last = true
	if err != nil {
		return err
	}
	return e.sendPage()
}

func (e *exporter) sendPage() error {
	err := e.send(&e.page)
	e.page, e.cost = Page{Deletions: e.digest()}, 0
	return err
}

// addLate adds the rows of replica_late since a time to the page, and returns the oldest point of each
// of their series.
func (e *exporter) addLate(ctx context.Context, since int64) (oldest map[[16]byte]int64, err error) {
	oldest = map[[16]byte]int64{}
	return oldest, e.cfg.File.Read(ctx, func(db SQL) error {
		var identity []byte
		var row Late
		return eachRow(ctx, db, "SELECT identity, oldest, cut FROM replica_late WHERE cut >= ?", []any{since}, []any{&identity, &row.Oldest, &row.Cut}, func() bool {
			copy(row.Identity[:], identity)
			oldest[row.Identity] = row.Oldest
			e.page.Late = append(e.page.Late, row)
			return true
		})
	})
}

// addSeries adds a range of one series, and sends the page whenever it is full.
func (e *exporter) addSeries(ctx context.Context, key string, from, until int64) (err error) {
	for first, more := from, true; more && err == nil; {
		part := Swept{Key: key, From: first}
		if from, err = e.cfg.Series.Scan(ctx, &part, from, until, pagePoints-e.cost); err != nil {
			return err
		}
		if len(part.Points) > 0 || part.Through != 0 || part.Expired != 0 {
			e.page.Series = append(e.page.Series, part)
		}
		if more = from != 0; !more {
			e.page.Done = key
		}
		e.cost += 1 + len(part.Points) + (len(part.Days)+len(part.Hours))/16
		if more || e.cost >= pagePoints || len(e.page.Series) >= pageSeries {
			err = e.sendPage()
		}
	}
	return err
}

func (e *exporter) addCursors(ctx context.Context) (err error) {
	// A member with a full disk must still answer, and older cursors only repeat samples.
	_ = e.cfg.Series.MergeCursorLog(ctx)

	for last, more := (Cursor{Identity: []byte{}}), true; more && err == nil; {
		err = e.cfg.File.Read(ctx, func(db SQL) error {
			const query = "SELECT sink, identity, time FROM cursors WHERE (sink, identity) > (?, ?) ORDER BY sink, identity LIMIT 5000"
			return eachRow(ctx, db, query, []any{last.Sink, last.Identity}, []any{&last.Sink, &last.Identity, &last.Time}, func() bool {
				e.page.Cursors = append(e.page.Cursors, last)
				return true
			})
		})
		if more = len(e.page.Cursors) > 0; more && err == nil {
			err = e.sendPage()
		}
	}
	return err
}

// AcceptPage stores a page from the member with the given key, and advances the sweep.
func (l *Log) AcceptPage(ctx context.Context, member string, sweep *Sweep, page *Page) error {
	if err := l.cfg.Writable(); err != nil {
		return err
	}
	l.accepting.Lock()
	defer l.accepting.Unlock()
	l.gate.RLock()
	defer l.gate.RUnlock()
	if page.Deletions != l.digest() {
		return model.Errorf(model.KindConflict, "the two members have yet to exchange a deletion")
	}

	if err := l.cfg.Series.Merge(ctx, page.Series, sweep.Covered); err != nil {
		return err
	}
	if err := l.raiseCursors(ctx, page.Cursors); err != nil {
		return err
	}
	if page.Last || len(page.Late) > 0 {
		var reached runs.List
		if page.Last {
			reached = sweep.Runs
		}
		err := l.changeRuns(ctx, member, reached, reached, func(ctx context.Context, tx SQL) (err error) {
			for i := 0; i < len(page.Late) && err == nil; i++ {
				err = noteLate(ctx, tx, page.Late[i].Identity, page.Late[i].Oldest, page.Late[i].Cut)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	sweep.After = max(sweep.After, page.Done)
	return nil
}
