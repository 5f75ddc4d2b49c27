package eventlog

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// eventKeeper makes events durable; failover.Committer is one.
type eventKeeper interface {
	Record(ctx context.Context, recording store.Recording) (model.Position, error)
}

// Log is one of the node's event logs.
type Log struct {
	Of   model.Log
	node model.NodeID
	name string // the node's
	Log  hclog.Logger
	Kept *store.EventLog
	To   eventKeeper
	tree *tree.Tree
	Now  func() time.Time
	dir  string // the node's data directory

	alerts *Log // the alert log, where a full disk is reported
	// Process enriches or drops events before they are stored. If nil, they are stored unchanged.
	Process func(of model.ContextID, happened []model.Event) []model.Event
	// Admit refuses events that would exceed a quota; nil admits all.
	Admit func(log model.Log, of model.ContextID, happened []model.Event) error

	Arriving arriving
	Before   model.EventKey // of the newest event when the node started

	retention    atomic.Pointer[store.Retention]
	refusedSince atomic.Int64 // model.Time since when events are refused for lack of disk space; 0 if they are not

	spaceUnreported bool // the failure to record the disk space alert has been logged; only Run uses it

	Came controller.Bell  // rings when events are stored in this log
	any  *controller.Bell // rings when events are stored in any log

	publishing  sync.Mutex // guards counted and at
	counted, at uint64     // the event count at the last measurement and its time in nanoseconds, for the rate
}

// observeLogs applies changed log settings.
func (l *Logs) observeLogs(changed []tree.Context, _ []tree.Tombstone) {
	for i := range changed {
		for _, log := range l.All {
			if changed[i].Path == log.Path() {
				log.set(&changed[i])
			}
		}
	}
}

func (e *Log) Path() model.Path { return LogPaths[e.Of] }

// added is the position of the first stored event, and the number stored. Processors may drop some
// or all of a batch.
type added struct {
	First model.Position
	Count int
}

// Offer is Add for events from users and devices, which count against quotas.
func (e *Log) Offer(ctx context.Context, of model.ContextID, happened []model.Event, mark []byte) (added, error) {
	if e.Admit != nil {
		if err := e.Admit(e.Of, of, happened); err != nil {
			return added{}, err
		}
	}
	return e.Add(ctx, of, happened, mark)
}

// Add runs a context's events through the processors and stores them.
func (e *Log) Add(ctx context.Context, of model.ContextID, happened []model.Event, mark []byte) (added, error) {
	for i := range happened {
		happened[i].Context = of
	}
	if e.Process != nil {
		if happened = e.Process(of, happened); len(happened) == 0 && mark == nil {
			return added{}, nil
		}
	}
	first, err := e.Store(ctx, store.Recording{Events: happened, MarkOf: of, Mark: mark})
	return added{first, len(happened)}, err
}

// Store stores a recording unless the disk is nearly full, and wakes the log's readers.
func (e *Log) Store(ctx context.Context, r store.Recording) (model.Position, error) {
	if err := e.CheckRoom(); err != nil {
		return model.Position{}, err
	}
	return e.write(ctx, r)
}

// Append stores events even in the part of the disk that is reserved for alerts and settings.
// Processors do not see them.
func (e *Log) Append(ctx context.Context, r store.Recording) (model.Position, error) {
	return e.write(ctx, r)
}

// write stores a recording without checking for free space.
func (e *Log) write(ctx context.Context, r store.Recording) (model.Position, error) {
	r.Log, r.Arrived = e.Of, e.Arriving.begin(e.Now)
	first, err := e.To.Record(ctx, r)
	e.Arriving.end(r.Arrived)
	if err == nil && len(r.Events)+len(r.Pieces) > 0 {
		e.ring()
	}
	return first, err
}

// Record stores events from a device.
func (e *Log) Record(ctx context.Context, of model.ContextID, happened []model.Event, mark []byte) error {
	_, err := e.Offer(ctx, of, happened, mark)
	return err
}

// Copy stores events replicated from other nodes, together with this node's own events about them.
func (e *Log) Copy(ctx context.Context, pieces []store.Piece, about ...model.Event) error {
	_, err := e.Store(ctx, store.Recording{Pieces: pieces, Events: about})
	return err
}

func (e *Log) ring() {
	e.Came.Ring()
	e.any.Ring()
}

// Mark returns a device's stored read position.
func (e *Log) Mark(_ context.Context, of model.ContextID) ([]byte, error) {
	return e.Kept.Mark(of), nil
}

func (e *Log) set(c *tree.Context) {
	keep := store.Retention{Age: c.SettingNamed(SettingKeepFor).Duration(), Bytes: c.SettingNamed(settingMaxBytes).Int64()}
	if keep.Bytes == 0 {
		_, size, _ := DiskRoom(e.dir)
		keep.Bytes = size / 4
	}
	e.retention.Store(&keep)
}

// keep returns the retention, which is unlimited until the settings are loaded.
func (e *Log) keep() store.Retention {
	if keep := e.retention.Load(); keep != nil {
		return *keep
	}
	return store.Retention{}
}

// measureEvents is how often statistics are updated while events arrive.
const measureEvents = time.Second

// Run publishes the log's statistics and monitors free space until ctx ends.
func (e *Log) Run(ctx context.Context) error {
	ticker := time.NewTicker(measureEvents)
	defer ticker.Stop()
	last := model.EventKey(-1)
	idle := 0
	refused := false
	size := int64(0)
	for {
		if now := e.reportDiskSpace(ctx, refused); now != refused {
			refused, idle = now, 0
		}
		if now := e.Kept.Bytes(); now != size { // compaction changes it without a new event
			size, idle = now, 0
		}
		if e.Kept.Unindexed(model.TimeOf(e.Now())) > 0 {
			idle = 0
		}
		// Also publish once after the last event, to reset the rate, and every 30 ticks, for
		// retention.
		if now := e.Kept.Last(); now != last || idle == 1 || idle%30 == 0 {
			if now != last {
				idle = 0
			}
			last = now
			e.publish(ctx)
		}
		idle++
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// publish publishes the log's statistics as variables.
func (e *Log) publish(ctx context.Context) {
	e.publishing.Lock()
	defer e.publishing.Unlock()
	c, there := e.tree.Lookup(e.Path())
	if !there || len(c.Schema.Variables) != len(EventsSchema.Variables) {
		return
	}
	stats, err := e.Kept.Stats(ctx)
	if err != nil {
		e.Log.Warn("the log's statistics cannot be read", "error", err)
		return
	}
	now := model.TimeOf(e.Now())
	var dropped, numbered uint64
	var batch tree.Batch
	add := func(variable int, v model.Value) {
		batch.Add(c.Slots.First+tree.Slot(variable), model.Sample{Value: v, Source: now})
	}
	for severity := model.SeverityDebug; severity <= model.SeverityCritical; severity++ {
		dropped, numbered = dropped+stats.Dropped[severity], numbered+stats.Numbered[severity]
		add(variableEventsDebug+int(severity-model.SeverityDebug), model.Int64(int64(stats.Numbered[severity])))
	}
	rate := 0.0
	if span := uint64(now) - e.at; e.at != 0 && span > 0 {
		rate = float64(numbered-e.counted) / time.Duration(span).Seconds()
	}
	e.counted, e.at = numbered, uint64(now)
	add(variableEventsDropped, model.Int64(int64(dropped)))
	add(variableEventsRate, model.Float64(rate))
	add(variableEventsOldest, instantOf(stats.Oldest, numbered > dropped))
	add(variableEventsNewest, instantOf(stats.Newest, numbered > 0))
	add(variableEventsBytes, model.Int64(stats.Bytes))
	lost := e.Kept.Lost(nil)
	for _, loss := range e.Kept.Losses() {
		lost += loss.Severities.Sum()
	}
	add(variableEventsLost, model.Int64(int64(lost)))
	add(variableEventsRefused, controller.InstantOrNone(model.Time(e.refusedSince.Load())))
	add(variableEventsUnindexed, model.Duration(time.Duration(e.Kept.Unindexed(now))))
	add(variableEventsCompacted, model.Int64(stats.Compacted))
	add(variableEventsCompactedBytes, model.Int64(stats.CompactedBytes))
	add(variableEventsBacklog, model.Int64(stats.Backlog))
	e.tree.Publish(&batch)
}

func instantOf(key model.EventKey, there bool) model.Value {
	if !there {
		return model.Value{}
	}
	return model.Instant(key.Time())
}

// LogNamed returns the named log, or the event log if the name is empty.
func (l *Logs) LogNamed(text string) (*Log, error) {
	if text == "" {
		return l.All[model.LogEvent], nil
	}
	of, err := model.ParseLog(text)
	return l.All[of], err
}
