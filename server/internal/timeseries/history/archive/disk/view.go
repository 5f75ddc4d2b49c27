package disk

import (
	"cmp"
	"context"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/cadence"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/steps"
)

// Range selects the time from From until just before Until.
type Range struct {
	From, Until int64
	// Step asks for rollups of this length, aligned to 1970 in UTC. 0 asks for points.
	Step int64
	// Zone makes steps of whole days begin at its midnights. nil is UTC.
	Zone *time.Location
	// Limit bounds the cost of the points. At least one point of the range is returned.
	Limit int
	// AnyUnit asks for values whatever their unit. Otherwise those with another unit than the
	// variable has now are converted, or are a gap if they cannot be.
	AnyUnit bool
	// Cadence says how the expected interval of readings affects the result.
	Cadence cadence.Mode
	// Steps allows the result to omit points that a query at those steps does not need.
	Steps steps.Grid
}

// Result is a part of a series. Its first point or bucket may be the last one before the range,
// which tells what held when the range began.
type Result struct {
	Points    []Point
	Buckets   []Bucket // only those that have points
	Step      int64    // of the buckets; rounded up to whole hours from an hour on, or where samples expired
	Next      int64    // if not 0, the limit was reached and the rest begins at this time
	Recording bool     // the variable is being recorded now

	Unrecorded bool        // a policy wants it recorded, but MaxSeries keeps it out
	Unit       string      // of the variable, or its last one if it is gone
	Units      []UnitSince // all units that the series has had, if AnyUnit was set

	Holes     []cadence.Hole // for cadence.Counted
	Corrected int64          // samples of this part that have replaced others
	// SameTime is the first time in this result with several readings, of which the later ones may be
	// corrections because no policy says what they are. It is 0 if there is none.
	SameTime int64

	// How far back each level reaches; 0 if it has lost nothing. Before SamplesFrom only rollups are
	// complete, before HoursFrom only daily ones, and before KeptFrom everything was deleted.
	SamplesFrom, HoursFrom, KeptFrom int64
}

// View is a series on disk together with its buffer.
type View struct {
	Series
	DB       *DB
	Asked    Key // the key that was asked for, which may differ from that of the row
	Typ      model.Type
	Memory   Snapshot
	Retyped  Snapshot // the buffer of the same variable under the other numeric type
	Buffered []Point  // the decoded buffers
	Newest   Point    // of a series that is being recorded; its block may have been deleted
	Spans    []UnitSince
	Unit     string // of the variable, if bound
	// Conversion is applied by Buckets.
	Conversion Conversion
	// Expected returns the interval that is declared for a series, as in cadence.Question.
	Expected func(Key) int64

	Recording bool // new points are being recorded or received
	Bound     bool // the recorder records the series from the tree
	Full      bool // MaxSeries keeps some variables out
}

// Load decodes the buffers and reads the row of the series. It may omit all but the last of the
// buffered points before from.
func (v *View) Load(ctx context.Context, scratch []Point, from int64) (err error) {
	var marks []UnitSince
	if v.Buffered, marks, err = v.Memory.Decode(scratch, v.Typ, from); err != nil {
		return err
	}
	if len(v.Retyped.Buffer) > 0 {
		other := codec.OtherType(v.Typ)
		points, more, err := v.Retyped.Decode(nil, other, from)
		if err != nil {
			return err
		}
		v.Buffered = codec.InOrder(append(v.Buffered, codec.Retype(points, other, v.Typ)...))
		marks = SortUnits(append(more, marks...))
	}

	if v.DB != nil {
		v.Series, err = v.DB.cachedSeries(ctx, v.Asked)
	}
	v.Through = cmp.Or(max(v.Memory.Through, v.Retyped.Through), v.Through)
	v.Spans = withUnits(v.units, marks)
	return err
}

// Tail returns the end of a loaded series.
func (v *View) Tail() Tail {
	if n := len(v.Buffered); n > 0 && v.Buffered[n-1].Time > v.Last {
		return Tail{v.Buffered[n-1].Time, !v.Buffered[n-1].IsGap(), v.Through}
	}
	return Tail{v.Last, v.open, v.Through}
}

// Scan visits the last point before from, and then those before until, while visit returns true.
func (v *View) Scan(ctx context.Context, from, until int64, visit func(Point) bool) error {
	return v.scan(ctx, &Range{From: from, Until: until}, visit)
}

// scan implements Scan. It merges the stored points with the buffered ones, and a stored point wins
// at equal times.
func (v *View) scan(ctx context.Context, r *Range, visit func(Point) bool) (err error) {
	from, until := r.From, r.Until
	var previous Point
	if v.Newest.Time < from {
		previous = v.Newest
	}
	more := true
	// emit holds back the last point before from, until the first point of the range comes.
	emit := func(p Point) bool {
		if p.Time < from {
			if p.Time >= previous.Time {
				previous = p
			}
			return true
		}
		if more && previous.Time != 0 {
			more = visit(previous)
		}
		more = more && visit(p)
		previous = Point{}
		return more
	}

	buffered := v.Buffered[max(0, codec.FirstFrom(v.Buffered, from)-1):]
	// The blocks need not be read if a point in memory is newer than all of them and precedes the range.
	bufferSupersedes := len(buffered) > 0 && buffered[0].Time < from && buffered[0].Time >= v.Last
	superseded := previous.Time >= v.Last || bufferSupersedes
	if v.ID != 0 && !superseded {
		samples, block := v.samples(v.Typ), v.DB.takeDecoder()
		defer v.DB.returnDecoder(block)

		samples.decode = func(data []byte) ([]Point, error) { return block.decode(data, v, r, buffered) }
		err = samples.Scan(ctx, v.DB, &v.Series, from, until, func(p Point) bool {
			for ; len(buffered) > 0 && buffered[0].Time <= p.Time; buffered = buffered[1:] {
				if buffered[0].Time < p.Time {
					emit(buffered[0])
				}
			}
			return emit(p)
		})
	}
	if buffered = buffered[:codec.FirstFrom(buffered, until)]; r.Steps.Sparse() && len(buffered) > BlockRows {
		buffered = r.Steps.AppendNeeded(nil, buffered)
	}

	for _, p := range buffered {
		if !emit(p) {
			break
		}
	}
	if previous.Time != 0 {
		visit(previous)
	}
	return err
}

// Points appends the points of a range to result, and sets result.Next if r.Limit is reached.
func (v *View) Points(ctx context.Context, r Range, result *Result) error {
	left, hasPoint := r.Limit, false
	if v.hasCadence(r.Cadence) {
		r.Steps.Margin = cadence.Neighbours
	}
	return v.scan(ctx, &r, func(p Point) bool {
		if hasPoint && left <= 0 {
			result.Next = p.Time
			return false
		}
		if p.Time >= r.From {
			left, hasPoint = left-p.Cost(), true
		}
		result.Points = append(result.Points, p)
		return true
	})
}

// Tail is the end of a series.
type Tail struct {
	Time    int64 // of the newest point; 0 if there is none
	Open    bool  // that point is not a gap
	Through int64 // as in archive.Addition
}

// Ended is a series whose context or variable is gone.
type Ended struct {
	Key         Key
	Unit        string // its last unit
	From, Until int64  // the times of its oldest and its newest point or rollup
}

// Ended describes a series. From is 0 if nothing is left of it.
func (v *View) Ended(ctx context.Context) (Ended, error) {
	err := v.Load(ctx, nil, 0)
	e := Ended{Key: v.Asked, Until: v.Tail().Time}
	if tail := v.Tail(); tail.Open && v.Asked.Via != "" { // its last value held for longer
		e.Until = max(e.Until, tail.Through)
	}
	if n := len(v.Spans); n > 0 {
		e.Unit = v.Spans[n-1].Unit
	}
	if err == nil && v.ID != 0 {
		e.From, err = v.DB.beginningOf(ctx, &v.Series)
	}
	if len(v.Buffered) > 0 && (e.From == 0 || v.Buffered[0].Time < e.From) {
		e.From = v.Buffered[0].Time
	}
	return e, err
}

// beginningOf returns the time of the oldest row of a series on any level, or 0 if it has none.
func (d *DB) beginningOf(ctx context.Context, s *Series) (from int64, err error) {
	for level := range rowDuration {
		b, found, err := d.blockFrom(ctx, s, level, 0)
		if err != nil {
			return 0, err
		}
		if found && (from == 0 || b.First < from) {
			from = max(1, b.First)
		}
	}
	return from, nil
}
