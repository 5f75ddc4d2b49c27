package transfer

import (
	"context"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

const (
	// maxCounted is how many variables beyond max_series are counted, while the tree is locked.
	maxCounted = 100_000
	// removalGrace is how long the series of a removed context are still read, to get their last
	// samples and the gap that ends them.
	removalGrace = 2 * time.Second
)

type seriesKey = archive.Key

// trackedContext is a context with variables whose history a job transfers.
type trackedContext struct {
	tree.Context
	base        seriesKey // the key of one of its variables; the others differ in name and type
	series      []*trackedSeries
	allSelected bool      // max_series excluded none of its variables
	removed     time.Time // when it was found to be gone; zero while it exists

	firstVia string // as Node.FirstVia returns it
}

// trackedSeries is a variable whose history a job transfers. A job can have a million of them, so
// the struct is small.
type trackedSeries struct {
	context *trackedContext // nil once it is no longer selected
	from    int64           // the first time that has not been transferred
	tail    archive.Tail    // of the copy
	index   int32           // of the variable in its schema

	pending    bool // it may have new points at or after from
	continued  bool // the sink already has points before from
	ended      bool // its last sample is no longer valid
	unrecorded bool // a limit at its owner excludes it from history
	replay     replayState
}

func (s *trackedSeries) variable() *model.Variable { return &s.context.Schema.Variables[s.index] }

func (s *trackedSeries) key() seriesKey {
	key, v := s.context.base, s.variable()
	key.Name, key.Type = v.Name, v.Type
	return key
}

// seriesNamed returns the series of a variable, or nil. The search begins at the index likely.
// c may be nil.
func (c *trackedContext) seriesNamed(name string, likely int) *trackedSeries {
	if c != nil {
		for i := range c.series {
			if s := c.series[(likely+i)%len(c.series)]; s.variable().Name == name {
				return s
			}
		}
	}
	return nil
}

// selection holds the series of a job, and the state of the tree and the rules that selected them.
type selection struct {
	contexts        map[model.Path]*trackedContext
	sources         map[origin]*source
	count, overflow int // series within and beyond max_series

	current bool // valid until the tree or the sink's rules change
	head    uint64
	rules   any

	arriving []Arrival
}

// reselect updates the selection from the tree. When max_series is reached, series that the job
// already had take precedence over new ones, also after a restart.
func (f *Job) reselect(ctx context.Context) error {
	head, rules := f.Tree.ChangeHead(), f.sink.rules()
	if arriving := f.Arriving(); !slices.Equal(arriving, f.arriving) {
		f.arriving, f.current = arriving, false
	}
	if f.current && head == f.head && rules == f.rules {
		return nil
	}
	found, added, overflow := f.choose(rules, false)
	grown := len(added) > 0
	if overflow > 0 && grown {
		found, added, _ = f.choose(rules, true)
		if err := f.applySelection(ctx, found, added); err != nil {
			return err
		}
		found, added, overflow = f.choose(rules, false)
	}

	before := f.count + len(added)
	if err := f.applySelection(ctx, found, added); err != nil {
		return err
	}
	if overflow > 0 && (f.overflow == 0 || grown) {
		f.recordSlots()
	}

	// Slots that have just become free are filled by the next call.
	f.head = head
	f.rules = rules
	f.overflow = overflow
	f.current = f.current && (overflow == 0 || f.count == before)
	return nil
}

// applySelection lets the sink initialize the added series, and then calls replace.
func (f *Job) applySelection(ctx context.Context, found []*trackedContext, added []*trackedSeries) error {
	if len(added) > 0 {
		if err := f.sink.begin(ctx, added); err != nil {
			f.current = false
			return err
		}
	}
	f.replace(found)
	return nil
}

// recordSlots stores a dummy position for each series of a copy, to record that the series holds a
// slot of max_series. Other jobs do not need this, because their series have cursors.
func (f *Job) recordSlots() {
	if _, isCopy := f.sink.(*copier); isCopy {
		for _, c := range f.contexts {
			for _, s := range c.series {
				f.positions.raise(s.identity(), markOffset)
			}
		}
	}
}

// positionOf returns the cursor of a series. For a site that has moved and was mounted twice, the
// cursor may be stored under either peer.
func (f *Job) positionOf(c *trackedContext, key seriesKey) (sent int64, known bool) {
	if sent, known = f.cursorOf(c.positionKey(key)); known || c.firstVia == "" {
		return sent, known
	}
	return f.cursorOf(key)
}

// cursorOf returns the cursor of a key. It also looks under the key's other numeric type.
func (f *Job) cursorOf(key seriesKey) (sent int64, known bool) {
	sent, known = f.positions.get(key.Identity())
	if other, ok := key.Retyped(); ok {
		if before, was := f.positions.get(other.Identity()); was {
			return max(sent, before), true
		}
	}
	return sent, known
}

func (f *Job) hasPosition(c *trackedContext, key seriesKey) bool {
	_, known := f.positionOf(c, key)
	return known
}

// choose returns the contexts to transfer, the series that are new to the job, and the number that
// exceed max_series. With onlyKnown, it adds only series that have a stored position.
func (f *Job) choose(rules any, onlyKnown bool) (found []*trackedContext, added []*trackedSeries, overflow int) {
	from := max(1, f.Now().Add(-f.Backfill).UnixMilli())
	f.Tree.Walk(model.Root, f.Reaches, func(c *tree.Context) bool {
		if f.awaitsMove(c) {
			return true
		}
		old := f.contexts[c.Path]
		unchanged := old != nil && old.Change == c.Change
		if unchanged && old.allSelected && rules == f.rules {
			found = append(found, old)
			return true
		}
		if len(c.Schema.Variables) == 0 || old == nil && overflow >= maxCounted {
			return true
		}
		next := trackedContext{base: archive.KeyOf(c, &c.Schema.Variables[0]), allSelected: true, firstVia: f.FirstVia(c)}
		for i := range c.Schema.Variables {
			key := next.base
			key.Name = c.Schema.Variables[i].Name
			key.Type = c.Schema.Variables[i].Type
			if !archive.Recordable(key.Type) || !f.Matches(key.Address) || !f.sink.wants(key) {
				continue
			}
			s := &trackedSeries{from: from, pending: true}
			if was := old.seriesNamed(key.Name, len(next.series)); was != nil && was.key() == key {
				*s = *was
			} else if onlyKnown && !f.hasPosition(&next, key) {
				next.allSelected = false
				continue
			} else if f.count+len(added) < f.MaxSeries {
				added = append(added, s)
			} else {
				overflow, next.allSelected = overflow+1, false
				continue
			}
			s.index = int32(i)
			next.series = append(next.series, s)
		}
		if len(next.series) > 0 {
			tracked := new(next)
			tracked.Context = *c
			found = append(found, tracked)
			for _, s := range tracked.series {
				s.context = tracked
			}
		}
		return true
	})
	return found, added, overflow
}

// replace makes found the selected contexts, and groups them by source.
func (f *Job) replace(found []*trackedContext) {
	former := f.contexts
	f.contexts = make(map[model.Path]*trackedContext, len(found))
	f.count = 0
	f.current = true
	for _, c := range found {
		f.contexts[c.Path] = c
		f.count += len(c.series)
		c.removed = time.Time{}
	}
	for _, src := range f.sources {
		for i, s := range src.queue {
			src.queue[i] = f.successor(s)
		}
		for _, r := range src.ranges {
			r.trackedSeries = f.successor(r.trackedSeries)
		}
	}

	sources := map[origin]*source{}
	var point router.MountPoint // cached from the previous context, because PointOf visits all mounts
	originOf := func(c *trackedContext) origin {
		if !c.base.IsCopy() {
			return origin{owner: f.Owner(&c.Context)}
		}
		if point.Link == "" || !point.Path.Contains(c.Path) {
			point, _ = f.PointOf(c.Path)
		}
		return origin{point, f.Owner(&c.Context)}
	}

	for path, c := range former {
		switch next := f.contexts[path]; {
		case next == c:
		case next == nil && f.needsFinalRead(c, f.sources[originOf(c)]):
			f.contexts[path] = c
			found = append(found, c)
			f.current = false
		default:
			for _, s := range c.series {
				s.context = nil
			}
		}
	}

	for _, c := range found {
		from := originOf(c)
		src := sources[from]
		if src == nil {
			if src = f.sources[from]; src == nil {
				src = &source{origin: from}
			}
			sources[from], src.contexts = src, nil
		}
		src.contexts = append(src.contexts, c)
	}
	f.sources = sources
}

// successor returns the series that replaces s after its context has changed, or else s itself.
func (f *Job) successor(s *trackedSeries) *trackedSeries {
	if s.context != nil && f.contexts[s.context.Path] != s.context {
		if next := f.contexts[s.context.Path].seriesNamed(s.variable().Name, int(s.index)); next != nil && sameSeries(next.key(), s.key()) {
			return next
		}
	}
	return s
}

func sameSeries(a, b seriesKey) bool {
	retyped, _ := a.Retyped()
	return a == b || retyped == b
}

// needsFinalRead reports whether a context that is no longer selected was removed from the tree,
// and has yet to be read for the last time.
func (f *Job) needsFinalRead(c *trackedContext, src *source) bool {
	if _, exists := f.Tree.Lookup(c.Path); exists || src == nil || len(f.Tree.ByID(c.ID)) > 0 {
		return false
	}
	if c.removed.IsZero() {
		c.removed = f.Now()
	}
	unwanted := func(s *trackedSeries) bool { return !f.sink.wants(s.key()) }
	return src.complete.Before(c.removed.Add(removalGrace)) && !slices.ContainsFunc(c.series, unwanted)
}
