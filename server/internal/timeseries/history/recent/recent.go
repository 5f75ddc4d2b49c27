// Package recent keeps a thinned copy of the last day of mounted numbers, in memory and in a file, so
// that the chart of a site that is down is not blank. It uses the live values that arrive anyway, and
// asks no provider for anything. It does not check rights, and is no substitute for history: samples
// between two polls of the tree are missed, and older ones are thinned out to fit.
package recent

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

const (
	retention = 24 * archive.Hour
	// The tree is polled every second, or less often if that would take over a hundredth of one CPU.
	minPause, maxPause = time.Second, 2 * time.Minute
	pauseFactor        = 100
	sweepEvery         = 30 * time.Second // withdrawn contexts must be gone within a minute
	contextsAtOnce     = 256
	// maxShare is the most bytes that a variable gets, which is about 300 samples.
	maxShare = 2048
	// maxOutages is how many separate outages are kept for one mount.
	maxOutages = 32
)

// Config holds the dependencies of a Copy.
type Config struct {
	// Cutoff returns the time before which values are older than age. If it is nil, Now is trusted.
	Cutoff func(age time.Duration) time.Time
	Tree   *tree.Tree
	Now    func() time.Time
	Log    hclog.Logger
	// File keeps the copy across a restart. It is not written while Writable fails.
	File     string
	Writable func() error
	// Budget returns the bytes that the copy may take. 0 switches it off.
	Budget func() int64
}

// Copy is the recent samples of all mounted contexts that fit.
type Copy struct {
	cfg Config

	// Only the goroutine of Run uses these.
	position uint64 // the ring's head at the last poll
	overlays uint64 // the generation of the tree's staleness markers at the last poll
	swept    time.Time
	sweptAt  uint64 // change number
	file     fileState

	mu      sync.Mutex // guards the fields below and the logs
	budget  int64
	logs    map[model.Path]*log
	outages map[model.Path][]outage // by the path below which all was stale
	// fixed is the bytes that the logs take without their samples.
	fixed, variables int64
	leftOut          int
	started          int64 // the time of the first poll
}

// outage is a time in which no live values arrived. until is 0 while it lasts.
type outage struct{ since, noticed, until int64 }

// New makes an empty copy.
func New(cfg Config) *Copy { return &Copy{cfg: cfg} }

// Run takes samples until ctx ends.
func (c *Copy) Run(ctx context.Context) error {
	for pause := time.Duration(0); backoff.Sleep(ctx, pause); {
		began := time.Now()
		c.file.encoding = 0
		c.Look(ctx)

		// Leave out the time of a save. Saves are rare, and a pause for one would miss a minute of samples.
		pause = min(max(minPause, pauseFactor*(time.Since(began)-c.file.encoding)), maxPause)
	}
	c.save(c.cfg.Now())
	return nil
}

// LeftOut returns about how many contexts do not fit in the budget.
func (c *Copy) LeftOut() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.leftOut
}

// Look polls the tree for the values that have arrived since the last call. Run calls it.
func (c *Copy) Look(ctx context.Context) {
	budget, now := c.cfg.Budget(), c.cfg.Now()
	if budget == 0 && (c.budget != 0 || c.logs == nil) {
		c.discard()
	}
	c.mu.Lock()
	if budget != c.budget || c.logs == nil {
		if c.logs == nil || c.fixed > budget/2 || budget == 0 {
			c.logs = map[model.Path]*log{}
			c.outages = map[model.Path][]outage{}
			c.fixed = 0
			c.variables = 0
			c.leftOut = 0
			c.overlays = 0
		}
		c.budget = budget
		c.position = 0
		c.swept = time.Time{}
		c.started = cmp.Or(c.started, now.UnixMilli())
	}
	c.mu.Unlock()
	if budget == 0 {
		return
	}

	c.restore(now)
	c.noteOutages(now.UnixMilli())
	aged := now.UnixMilli() // the current time as retention sees it
	if c.cfg.Cutoff != nil {
		aged = c.cfg.Cutoff(time.Duration(retention)*time.Millisecond).UnixMilli() + retention
	}
	if head := c.cfg.Tree.Head(); head != c.position {
		c.scan(ctx, aged)
		c.position = head
	}
	if now.Sub(c.swept) >= sweepEvery {
		c.sweep(aged)
		c.swept = now
	}
	c.file.polled = now.UnixMilli()
	if c.file.due(now) {
		c.save(now)
	}
}

// scan adds the latest samples of all contexts that have changed since the last poll.
func (c *Copy) scan(ctx context.Context, now int64) {
	var contexts []tree.Context
	var latest tree.Run
	refused := 0
	for next := tree.Index(0); ctx.Err() == nil; {
		contexts, next = c.cfg.Tree.LatestSince(next, c.position, contextsAtOnce, contexts, &latest)
		c.mu.Lock()
		i := 0
		for n := range contexts {
			mounted := &contexts[n]
			l, fits := c.logOf(mounted)
			if !fits {
				refused++
			}
			for ; i < len(latest.Slots) && latest.Slots[i] >= mounted.Slots.First && latest.Slots[i]-mounted.Slots.First < tree.Slot(mounted.Slots.Count); i++ {
				if l != nil {
					l.take(int(latest.Slots[i]-mounted.Slots.First), pointAt(&latest, i))
				}
			}
			if l != nil {
				l.fit(c.shareOf(l), now)
			}
		}
		c.mu.Unlock()
		if next == 0 {
			break
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leftOut = max(c.leftOut, refused)
}

// pointAt returns a sample with the device's time if that is plausible, as its owner records it.
func pointAt(run *tree.Run, i int) archive.Point {
	p := archive.Point{Time: int64(run.Owner[i]) / 1e6, Code: run.Quality[i]}
	if source := int64(run.Source[i]) / 1e6; p.Good() && source <= p.Time && source > p.Time-archive.Hour {
		p.Time = source
	}
	if p.Code&tree.NoValue == 0 {
		p.Bits = run.Bits[i]
	}
	return p
}

// logOf finds or creates the log of a context. It returns nil if the context has nothing to copy, or
// does not fit. mu is held.
func (c *Copy) logOf(mounted *tree.Context) (l *log, fits bool) {
	if len(mounted.Route) == 0 {
		return nil, true
	}
	old := c.logs[mounted.Path]
	if old != nil && old.isOf(mounted) && old.schema == mounted.Schema {
		return old, true
	}
	if old != nil {
		c.drop(mounted.Path)
	}
	if !slices.ContainsFunc(mounted.Schema.Variables, func(v model.Variable) bool { return archive.Numeric(v.Type) }) {
		return nil, true
	}
	if c.fixed+fixedSize(mounted.Schema) > c.budget/2 {
		return nil, false
	}

	l = newLog(mounted)
	if old != nil && old.isOf(mounted) {
		l.inherit(old)
	}
	c.logs[mounted.Path] = l
	c.fixed += fixedSize(l.schema)
	c.variables += int64(len(l.last))
	return l, true
}

func (c *Copy) drop(path model.Path) {
	l := c.logs[path]
	c.fixed = c.fixed - fixedSize(l.schema)
	c.variables = c.variables - int64(len(l.last))
	c.file.outdated = c.file.outdated || l.stored
	delete(c.logs, path)
}

// shareOf returns the bytes that the samples of a context may take.
func (c *Copy) shareOf(l *log) int {
	return int(min(maxShare, (c.budget-c.fixed)/c.variables)) * len(l.last)
}

// sweep drops the contexts that are no longer mounted, and thins those whose share has shrunk.
func (c *Copy) sweep(now int64) {
	head := c.cfg.Tree.ChangeHead()
	c.mu.Lock()
	defer c.mu.Unlock()
	for path, l := range c.logs {
		if head != c.sweptAt {
			if current, exists := c.cfg.Tree.Lookup(path); !exists || !l.isOf(&current) {
				c.drop(path)
				c.position = 0 // a context that was left out may fit now
				continue
			} else if l, _ = c.logOf(&current); l == nil { // it may have lost variables
				continue
			}
		}
		l.fit(c.shareOf(l), now)
	}
	c.sweptAt = head
	if c.position == 0 {
		c.leftOut = 0
	}
	for path, list := range c.outages {
		if c.outages[path] = slices.DeleteFunc(list, func(o outage) bool { return o.until != 0 && o.until < now-retention }); len(c.outages[path]) == 0 {
			delete(c.outages, path)
		}
	}
}

// noteOutages records the times in which mounts were stale, so that no value seems to hold through one.
func (c *Copy) noteOutages(now int64) {
	all, generation, _, _ := c.cfg.Tree.OverlaysSince(c.overlays)
	if generation == c.overlays {
		return
	}
	c.overlays = generation
	c.mu.Lock()
	defer c.mu.Unlock()
	stale := map[model.Path]bool{}
	for _, o := range all {
		if o.Before != 0 {
			continue
		}
		stale[o.Path] = true
		if list := c.outages[o.Path]; len(list) == 0 || list[len(list)-1].until != 0 {
			if len(list) == maxOutages {
				list[1].since = list[0].since
				list[1].noticed = list[0].noticed
				list = list[1:]
			}
			c.outages[o.Path] = append(list, outage{since: int64(o.Since) / 1e6, noticed: now})
			c.file.urgent = true
		}
	}
	for path, list := range c.outages {
		if last := &list[len(list)-1]; last.until == 0 && !stale[path] {
			last.until = now
		}
	}
}

// Points returns all that is known of a mounted variable, up to its last value in the tree. It ends
// with a gap, so that no old value looks current.
func (c *Copy) Points(mounted *tree.Context, name string) []archive.Point {
	index := mounted.Schema.VariableIndex(name)
	if index < 0 || !archive.Numeric(mounted.Schema.Variables[index].Type) || c.cfg.Budget() == 0 {
		return nil
	}
	var points []archive.Point
	var last lastPoint
	var outages []outage
	c.mu.Lock()
	if l := c.logs[mounted.Path]; l != nil && l.isOf(mounted) {
		if i := l.indexOf(&mounted.Schema.Variables[index]); i >= 0 {
			points, last = l.decode()[i], l.last[i]
		}
	}
	for path := mounted.Path; !path.IsRoot(); path = path.Parent() {
		outages = append(outages, c.outages[path]...)
	}
	started, end := c.started, c.cfg.Now().UnixMilli()
	c.mu.Unlock()

	if stale, is := c.cfg.Tree.Staleness(mounted.Path); is {
		end = int64(stale.Since) / 1e6
	}

	// Add the live value, which may be newer than the last poll.
	if latest := c.cfg.Tree.Latest([]tree.SlotRun{{First: mounted.Slots.First + tree.Slot(index), Count: 1}}); len(latest.Slots) == 1 {
		// The slot may have gone to another context meanwhile.
		if current, _ := c.cfg.Tree.Lookup(mounted.Path); current.ID == mounted.ID && current.Slots == mounted.Slots {
			p, n := pointAt(&latest, 0), len(points)
			newer := p.Time > 0 && (n == 0 || p.Time > points[n-1].Time)
			endsAtRestart := n > 0 && points[n-1].IsGap() && points[n-1].Time < started
			if newer && !last.supersedes(p) {
				points = append(points, p)
			} else if p.Good() && endsAtRestart && started < end {
				p.Time = started // it has not changed since before the restart
				points = append(points, p)
			}
		}
	}
	if len(points) == 0 {
		return nil
	}

	for _, o := range outages {
		if o.until != 0 {
			points = insertOutage(points, o)
		}
	}
	if points[len(points)-1].IsGap() {
		return points
	}
	return append(points, archive.Point{Time: max(end, points[len(points)-1].Time+1), Code: archive.GapNotCopied})
}

// insertOutage inserts a gap where an outage began. The gap ends at the first later point, or else at
// the end of the outage, when the value was found unchanged.
func insertOutage(points []archive.Point, o outage) []archive.Point {
	n := 0
	for n < len(points) && points[n].Time <= o.noticed {
		n++
	}
	if n == 0 || points[n-1].IsGap() {
		return points
	}
	held := points[n-1]
	added := []archive.Point{{Time: max(o.since, held.Time+1), Code: archive.GapNotCopied}}
	if n < len(points) && points[n].Time <= added[0].Time || o.until <= added[0].Time {
		return points
	}
	held.Time = o.until
	if n == len(points) || points[n].Time > o.until {
		added = append(added, held)
	}
	return slices.Insert(points, n, added...)
}
