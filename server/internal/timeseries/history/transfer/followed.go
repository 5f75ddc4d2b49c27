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
	// farewell is how long the series of a removed context are still read, for their last samples
	// and the gap that ends them.
	farewell = 2 * time.Second
)

type seriesKey = archive.Key

// followedContext is a context with variables whose history a job transfers.
type followedContext struct {
	tree.Context
	base    seriesKey // of any of its variables
	series  []*followed
	whole   bool      // max_series kept none of its variables out
	removed time.Time // when it was found to be gone; zero while it exists

	firstVia string // as Node.FirstVia returns it
}

// followed is a variable whose history a job transfers. There can be a million, so it is small.
type followed struct {
	context *followedContext // nil once it is no longer selected
	from    int64            // the first time that has not been transferred
	tail    archive.Tail     // of the copy
	index   int32            // of the variable in its schema

	pending    bool // it may have points from then on
	continued  bool // the sink has its past before from
	ended      bool // its last sample is no longer valid
	unrecorded bool // a limit of its owner keeps it out of history
	returning  returning
}

func (s *followed) variable() *model.Variable { return &s.context.Schema.Variables[s.index] }

func (s *followed) key() seriesKey {
	key, v := s.context.base, s.variable()
	key.Name, key.Type = v.Name, v.Type
	return key
}

// named returns nil if no such variable is followed. It looks first at a likely place in the list.
func (c *followedContext) named(name string, likely int) *followed {
	if c != nil {
		for i := range c.series {
			if s := c.series[(likely+i)%len(c.series)]; s.variable().Name == name {
				return s
			}
		}
	}
	return nil
}

// selected is the series of a job, and what they were chosen from.
type selected struct {
	contexts        map[model.Path]*followedContext
	sources         map[origin]*source
	count, overflow int // series within and beyond max_series

	current bool // until the tree or the sink's rules change
	head    uint64
	rules   any

	arriving []Arrival
}

// reselect brings the followed series up to date with the tree. A series keeps its place when
// max_series is reached, also over a restart.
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
		if err := f.follow(ctx, found, added); err != nil {
			return err
		}
		found, added, overflow = f.choose(rules, false)
	}
	before := f.count + len(added)
	if err := f.follow(ctx, found, added); err != nil {
		return err
	}
	if overflow > 0 && (f.overflow == 0 || grown) {
		f.notePlaces()
	}
	// Places that have just become free are filled next time.
	f.head = head
	f.rules = rules
	f.overflow = overflow
	f.current = f.current && (overflow == 0 || f.count == before)
	return nil
}

// follow is replace for a list that has new series.
func (f *Job) follow(ctx context.Context, found []*followedContext, added []*followed) error {
	if len(added) > 0 {
		if err := f.sink.begin(ctx, added); err != nil {
			f.current = false
			return err
		}
	}
	f.replace(found)
	return nil
}

// notePlaces gives each series of a copy a position, which only says that it has a place. Those of
// other jobs have their cursors.
func (f *Job) notePlaces() {
	if _, isCopy := f.sink.(*copier); isCopy {
		for _, c := range f.contexts {
			for _, s := range c.series {
				f.positions.raise(s.identity(), markOffset)
			}
		}
	}
}

// positionOf returns the cursor of a series. One of a moved site may have it under either peer, if the
// site was mounted twice before.
func (f *Job) positionOf(c *followedContext, key seriesKey) (sent int64, known bool) {
	if sent, known = f.cursorOf(c.positionKey(key)); known || c.firstVia == "" {
		return sent, known
	}
	return f.cursorOf(key)
}

// cursorOf returns the cursor of a key, which it may have got with the other type of numbers.
func (f *Job) cursorOf(key seriesKey) (sent int64, known bool) {
	sent, known = f.positions.get(key.Identity())
	if other, ok := key.Retyped(); ok {
		if before, was := f.positions.get(other.Identity()); was {
			return max(sent, before), true
		}
	}
	return sent, known
}

func (f *Job) hasPosition(c *followedContext, key seriesKey) bool {
	_, known := f.positionOf(c, key)
	return known
}

// choose finds the contexts to follow, the series that are new among theirs, and how many have no
// place. With returning, only series that the job has had before are new.
func (f *Job) choose(rules any, returning bool) (found []*followedContext, added []*followed, overflow int) {
	from := max(1, f.Now().Add(-f.Backfill).UnixMilli())
	f.Tree.Walk(model.Root, f.Reaches, func(c *tree.Context) bool {
		if f.awaitsMove(c) {
			return true
		}
		old := f.contexts[c.Path]
		unchanged := old != nil && old.Change == c.Change
		if unchanged && old.whole && rules == f.rules {
			found = append(found, old)
			return true
		}
		if len(c.Schema.Variables) == 0 || old == nil && overflow >= maxCounted {
			return true
		}
		next := followedContext{base: archive.KeyOf(c, &c.Schema.Variables[0]), whole: true, firstVia: f.FirstVia(c)}
		for i := range c.Schema.Variables {
			key := next.base
			key.Name, key.Type = c.Schema.Variables[i].Name, c.Schema.Variables[i].Type
			if !archive.Recordable(key.Type) || !f.Matches(key.Address) || !f.sink.wants(key) {
				continue
			}
			s := &followed{from: from, pending: true}
			if was := old.named(key.Name, len(next.series)); was != nil && was.key() == key {
				*s = *was
			} else if returning && !f.hasPosition(&next, key) {
				next.whole = false
				continue
			} else if f.count+len(added) < f.MaxSeries {
				added = append(added, s)
			} else {
				overflow, next.whole = overflow+1, false
				continue
			}
			s.index, next.series = int32(i), append(next.series, s)
		}
		if len(next.series) > 0 {
			kept := new(next)
			kept.Context, found = *c, append(found, kept)
			for _, s := range kept.series {
				s.context = kept
			}
		}
		return true
	})
	return found, added, overflow
}

// replace makes a list the followed contexts, and sorts them by source.
func (f *Job) replace(found []*followedContext) {
	former := f.contexts
	f.contexts = make(map[model.Path]*followedContext, len(found))
	f.count = 0
	f.current = true
	for _, c := range found {
		f.contexts[c.Path], f.count, c.removed = c, f.count+len(c.series), time.Time{}
	}
	for _, src := range f.sources {
		for i, s := range src.queue {
			src.queue[i] = f.successor(s)
		}
		for _, r := range src.ranges {
			r.followed = f.successor(r.followed)
		}
	}
	sources := map[origin]*source{}
	var point router.MountPoint // of the context before: finding one visits all mounts
	originOf := func(c *followedContext) origin {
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
		case next == nil && f.leaving(c, f.sources[originOf(c)]):
			f.contexts[path], found, f.current = c, append(found, c), false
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

// successor returns what stands for a series after its context has changed, or else the series.
func (f *Job) successor(s *followed) *followed {
	if s.context != nil && f.contexts[s.context.Path] != s.context {
		if next := f.contexts[s.context.Path].named(s.variable().Name, int(s.index)); next != nil && sameSeries(next.key(), s.key()) {
			return next
		}
	}
	return s
}

func sameSeries(a, b seriesKey) bool {
	retyped, _ := a.Retyped()
	return a == b || retyped == b
}

// leaving reports whether a context that is no longer selected was removed, and has yet to be read
// for the last time.
func (f *Job) leaving(c *followedContext, src *source) bool {
	if _, there := f.Tree.Lookup(c.Path); there || src == nil || len(f.Tree.ByID(c.ID)) > 0 {
		return false
	}
	if c.removed.IsZero() {
		c.removed = f.Now()
	}
	unwanted := func(s *followed) bool { return !f.sink.wants(s.key()) }
	return src.complete.Before(c.removed.Add(farewell)) && !slices.ContainsFunc(c.series, unwanted)
}
