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
	// Cadence says what follows from the interval at which readings are expected.
	Cadence cadence.Mode
	// Steps allows the points that it does not need to be left out.
	Steps steps.Grid
}

// Result is a part of a series. Its first point or bucket may be the last one before the range,
// which tells what held when the range began.
type Result struct {
	Points    []Point
	Buckets   []Bucket // only those that have points
	Step      int64    // of the buckets: whole hours from an hour on, or where samples were deleted
	Next      int64    // if not 0, the limit was reached and the rest begins at this time
	Recording bool     // the variable is being recorded now

	Unrecorded bool        // a policy wants it recorded, but MaxSeries keeps it out
	Unit       string      // of the variable, or its last one if it is gone
	Units      []UnitSince // all that the series has had, if AnyUnit was set

	Holes     []cadence.Hole // for cadence.Counted
	Corrected int64          // samples of this part that have replaced others
	// SameTime is the first time of this part that has several readings, of which the later ones may
	// be corrections, because no policy says what they are. It is 0 if there is none.
	SameTime int64

	// How far back each level reaches; 0 if it has lost nothing. Before SamplesFrom only rollups are
	// complete, before HoursFrom only daily ones, and before KeptFrom everything was deleted.
	SamplesFrom, HoursFrom, KeptFrom int64
}

// View is a series on disk together with its buffer.
type View struct {
	Series
	DB       *DB
	Asked    Key
	Typ      model.Type
	Memory   Snapshot
	Retyped  Snapshot // the buffer that it has with the other type of numbers
	Buffered []Point
	Newest   Point // of a series that is being recorded; its block may have been deleted
	Spans    []UnitSince
	Unit     string // of the variable, if bound
	// Conversion is applied by Buckets.
	Conversion Conversion
	// Expected returns the interval that is declared for a series, as in cadence.Question.
	Expected func(Key) int64

	Recording, Bound bool
	Full             bool // MaxSeries keeps some variables out
}

// Load completes a view. Of the buffered points before from it may leave out all but the last.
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

func (v *View) scan(ctx context.Context, r *Range, visit func(Point) bool) (err error) {
	from, until := r.From, r.Until
	var previous Point
	if v.Newest.Time < from {
		previous = v.Newest
	}
	more := true
	pass := func(p Point) bool {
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
	// The blocks have nothing to add if a later point than theirs is before the range already.
	bufferSupersedes := len(buffered) > 0 && buffered[0].Time < from && buffered[0].Time >= v.Last
	superseded := previous.Time >= v.Last || bufferSupersedes
	if v.ID != 0 && !superseded {
		samples, block := v.samples(v.Typ), v.DB.takeDecoder()
		defer v.DB.returnDecoder(block)

		samples.decode = func(data []byte) ([]Point, error) { return block.decode(data, v, r, buffered) }
		err = samples.Scan(ctx, v.DB, &v.Series, from, until, func(p Point) bool {
			for ; len(buffered) > 0 && buffered[0].Time <= p.Time; buffered = buffered[1:] {
				if buffered[0].Time < p.Time {
					pass(buffered[0])
				}
			}
			return pass(p)
		})
	}
	if buffered = buffered[:codec.FirstFrom(buffered, until)]; r.Steps.Sparse() && len(buffered) > BlockRows {
		buffered = r.Steps.AppendNeeded(nil, buffered)
	}
	for _, p := range buffered {
		if !pass(p) {
			break
		}
	}
	if previous.Time != 0 {
		visit(previous)
	}
	return err
}

func (v *View) Points(ctx context.Context, r Range, result *Result) error {
	left, some := r.Limit, false
	if v.hasCadence(r.Cadence) {
		r.Steps.Margin = cadence.Neighbours
	}
	return v.scan(ctx, &r, func(p Point) bool {
		if some && left <= 0 {
			result.Next = p.Time
			return false
		}
		if p.Time >= r.From {
			left, some = left-p.Cost(), true
		}
		result.Points = append(result.Points, p)
		return true
	})
}

// Tail is the end of a series.
type Tail struct {
	Time    int64 // of the newest point; 0 if there is none
	Open    bool  // that point is not a gap
	Through int64 // as in Addition
}

// Ended is a series whose context or variable is gone.
type Ended struct {
	Key         Key
	Unit        string // its last
	From, Until int64  // the times of its oldest and its newest point or rollup
}

// Ended describes a series. From is 0 if nothing is left of it.
func (v *View) Ended(ctx context.Context) (Ended, error) {
	err := v.Load(ctx, nil, 0)
	e := Ended{Key: v.Asked, Until: v.Tail().Time}
	if tail := v.Tail(); tail.Open && v.Asked.IsCopy() { // its last value held for longer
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
	for level := range lengthOf {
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
