package blind

import (
	"sync"
	"time"

	"banyan/access"
	"banyan/internal/liveness"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history"
)

const (
	// LookEvery is the interval between scans of the watched values.
	LookEvery = 10 * time.Second
	// maxStep is the maximum time that one scan counts. A longer gap means that the node was
	// stalled or its clock jumped.
	maxStep = 3 * LookEvery
	// Grace is how long a value is bad before its limit is blind.
	Grace = 5 * time.Minute
	// maxValues limits the values that are followed one by one. Each takes up to 1 KB.
	maxValues = 200_000
)

// Config is what a Monitor needs of the alert engine.
type Config struct {
	*controller.Env
	History *history.History
	// Selects reports whether a definition still asks for a variable, whether or not that exists.
	Selects func(definition model.Path, at model.Address) bool
	// Outage returns the site or the device whose outage cuts a path off, or the root.
	Outage func(model.Path) model.Path
	// DownDelay returns how long an override lets a device be down without an alert. It may be nil.
	DownDelay func(model.Path) time.Duration
	// AwaitsReport reports whether a value is stale only by a restart, and its next report is not overdue.
	AwaitsReport func(model.Address, model.Time) bool
}

// Monitor tracks the values that limits watch. One scan is Begin, See for each value, and Conclude.
type Monitor struct {
	Config
	lock sync.Locker // guards all below

	now       model.Time
	started   model.Time
	scan      uint64 // number of the current scan
	equipment map[equipmentKey]*equipment
	values    int // number of trackers

	unsaved  map[string]*tracker // by the keys of their records; nil deletes one
	unseeded []*tracker
	imported map[model.Address]bool // the values whose history has grown since the last scan
	save     chan struct{}          // capacity 1
	seed     chan struct{}          // capacity 1
}

// New makes a Monitor that knows no value. Callers hold the lock while they use the monitor or a Handle,
// and its own tasks take it themselves.
func New(cfg Config, lock sync.Locker) *Monitor {
	return &Monitor{
		Config: cfg, lock: lock, equipment: map[equipmentKey]*equipment{}, unsaved: map[string]*tracker{}, imported: map[model.Address]bool{},
		save: make(chan struct{}, 1), seed: make(chan struct{}, 1),
	}
}

// Limit is a definition, or one check of the definition of all checks.
type Limit struct {
	lifecycle.Blinded
	Local  bool
	Author *access.Principal // reads the history of its values; nil for none
}

// Input is a watched value, as its limit sees it now.
type Input struct {
	Limit
	At      model.Address
	Kind    string // of its context
	Quality model.Quality
	// Fault says why a value cannot be judged, like "is not a number", if its quality does not.
	Fault    string
	Unfit    bool // its type does not fit the limit, whatever its quality is
	Wildcard bool // the limit does not name it in full
	// MissingFor means that a definition raises an alert of its own when no good sample arrives.
	MissingFor bool
	// WasGood means that the caller knows of an earlier good value.
	WasGood bool

	// IsSource marks a pushed value that a watched model reads. Only its silence is judged, and
	// makes no finding.
	IsSource bool
	// Pending marks the result of a model whose sources are not known yet, or await their next report.
	Pending bool
	// Behind is the device or site whose outage explains the result of a model, or the root.
	Behind model.Path
}

// Handle connects a watched value with what the monitor knows of it. The zero value is ready for See.
type Handle struct {
	group   *group
	tracker *tracker // nil for most healthy polled values
	wasGood bool
	ignored bool // it is no part of any equipment
}

// Tracked reports whether the value has its own tracker, and so must be passed to See in each scan.
func (h *Handle) Tracked() bool { return h.tracker != nil && !h.tracker.dropped }

// Silent reports whether the value has stopped for longer than is normal.
func (h *Handle) Silent() bool { return h.Tracked() && h.tracker.Told == causeSilent }

// Waiting reports whether the value is stale until a report that is not overdue.
func (h *Handle) Waiting() bool {
	if !h.Tracked() {
		return false
	}
	t := h.tracker
	return t.WasGood && t.state == liveness.Waiting && t.Told == ""
}

// Sample applies a sample of a Tracked value as it arrives.
func (m *Monitor) Sample(h *Handle, now model.Time, s model.Sample) {
	if h.Tracked() {
		m.sample(h.tracker, now, s)
	}
}

// Begin starts a scan.
func (m *Monitor) Begin(now model.Time) {
	m.now = now
	m.scan++
	if m.started == 0 {
		m.started = now
	}
	m.followDevices()
}

// See passes a watched value to the current scan.
func (m *Monitor) See(h *Handle, in *Input) {
	if h.ignored {
		return
	}
	if h.group == nil || h.group.dropped || h.group.wildcard != in.Wildcard {
		h.group = m.groupOf(in)
		h.tracker = nil
		h.ignored = h.group == nil
	}
	g := h.group
	if g == nil {
		return
	}

	g.Limit = in.Limit
	alive := in.Quality.Level == model.Good && in.Fault == ""
	if alive {
		g.several = g.aliveScan == m.scan
		g.aliveScan = m.scan
		h.wasGood = true
	}

	if !h.Tracked() {
		h.tracker = m.trackerFor(g, in, alive, h.wasGood || in.WasGood)
	}
	if t := h.tracker; t != nil {
		t.seenScan = m.scan
		t.quality = in.Quality
		t.fault = in.Fault
		t.unfit = in.Unfit
		t.missingFor = in.MissingFor
		t.pending = in.Pending
		m.noteOutageOfSource(t, in.Behind)
		t.present = true
		if alive && g.needsRepresentative() {
			g.representative = t
		}
	}
}

// noteOutageOfSource keeps an outage for a while after its end, until the model has had time to recover.
func (m *Monitor) noteOutageOfSource(t *tracker, outage model.Path) {
	switch {
	case !outage.IsRoot():
		t.Behind, t.behindAt = outage, m.now
	case time.Duration(m.now-max(t.behindAt, m.started)) >= reappearWithin:
		t.Behind = model.Root
	}
}

// trackerFor returns the tracker of a value, creating it if needed, or nil. Of the healthy polled
// values below a wildcard, only one is tracked, as the representative whose loss reveals the loss
// of all.
func (m *Monitor) trackerFor(g *group, in *Input, alive, wasGood bool) *tracker {
	t := g.trackers[in.At]
	if t == nil {
		needed := !in.Wildcard || alive && g.needsRepresentative()
		switch {
		case in.Unfit && !wasGood: // like a text below a wildcard, whose good samples the limit never judged
			needed = false
		case g.comesAndGoes():
			needed = needed || in.Quality.Level == model.Good && !alive
		case g.equipment.pushes:
			needed = true
		case !alive && !needed:
			needed = m.conditionOf(g.equipment).answers
		}
		if !needed {
			return nil
		}
		if m.values >= maxValues {
			g.overflowScan = m.scan
			return nil
		}
		t = m.newTracker(g, in.At)
		t.WasGood = wasGood && !(alive && g.equipment.pushes) // the sample below is the first report
	}

	if r, there := m.Tree.Read(in.At); there && t.Rhythm != nil {
		m.sample(t, m.now, r.Sample)
	}
	return t
}

func (m *Monitor) newTracker(g *group, at model.Address) *tracker {
	t := &tracker{group: g, at: at, advanced: m.now}
	if g.equipment.pushes {
		t.Rhythm = &liveness.Rhythm{}
	}
	g.trackers[at] = t
	m.values++
	return t
}

func (m *Monitor) drop(t *tracker) {
	t.dropped = true
	if t.key != "" {
		m.unsaved[t.key] = nil
	}
	if !t.isOutage() {
		delete(t.group.trackers, t.at)
		m.values--
	}
}
