package eventrecorder

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/store/eventlog"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// eventWriter makes events durable; failover.Committer is one.
type eventWriter interface {
	Record(ctx context.Context, recording eventlog.Recording) (model.Position, error)
}

// Log is one of the node's event logs.
type Log struct {
	Of   model.Log // which log this is
	node model.NodeID
	name string // the node's name
	Log  hclog.Logger
	Kept *eventlog.Log // the log's files
	To   eventWriter   // set by Logs.Connect
	tree *tree.Tree
	Now  func() time.Time
	dir  string // the node's data directory

	store  *store.Store
	events *Log // the event log
	alerts *Log // the alert log, where a full disk is reported
	// Process enriches or drops events before they are stored. If nil, they are stored unchanged.
	Process func(of model.ContextID, happened []model.Event) []model.Event
	// Admit refuses events that would exceed a quota; nil admits all.
	Admit func(log model.Log, of model.ContextID, happened []model.Event) error

	Arriving arriving
	Before   model.EventKey // the key of the newest event when the node started

	retention    atomic.Pointer[eventlog.Retention]
	refusedSince atomic.Int64 // model.Time since when events are refused for lack of disk space; 0 if they are not

	outages   atomic.Pointer[[]Outage] // of receivers, oldest first
	discarded atomic.Int64             // model.Time up to which outages are no longer reported

	recordingOutages sync.Mutex

	spaceUnreported bool // the failure to record the disk space alert has been logged; only Run uses it

	Came   controller.Bell  // signalled when events are stored in this log
	anyLog *controller.Bell // signalled when events are stored in any log

	publishing             sync.Mutex // guards lastCount and lastCountAt
	lastCount, lastCountAt uint64     // the event count at the last measurement and its time in nanoseconds, for the rate
}

// observeLogs applies changed log settings.
func (l *Logs) observeLogs(changed []tree.Context, _ []tree.Tombstone) {
	for i := range changed {
		for _, log := range l.All {
			if changed[i].Path == log.Path() {
				log.applySettings(&changed[i])
			}
		}
	}
}

// Path returns the log's path in the tree.
func (e *Log) Path() model.Path { return LogPaths[e.Of] }

// added is the position of the first stored event, and the number stored. Processors may drop some
// or all of a batch.
type added struct {
	First model.Position
	Count int
}

// Offer is Add for events from users and devices, which count against quotas.
func (e *Log) Offer(ctx context.Context, id model.ContextID, events []model.Event, mark []byte) (added, error) {
	if e.Admit != nil {
		if err := e.Admit(e.Of, id, events); err != nil {
			return added{}, err
		}
	}
	return e.Add(ctx, id, events, mark)
}

// Add runs a context's events through the processors and stores them.
func (e *Log) Add(ctx context.Context, id model.ContextID, events []model.Event, mark []byte) (added, error) {
	for i := range events {
		events[i].Context = id
	}
	if e.Process != nil {
		if events = e.Process(id, events); len(events) == 0 && mark == nil {
			return added{}, nil
		}
	}
	first, err := e.Store(ctx, eventlog.Recording{Events: events, MarkOf: id, Mark: mark})
	return added{first, len(events)}, err
}

// Store stores a recording unless the disk is nearly full, and wakes the log's readers.
func (e *Log) Store(ctx context.Context, r eventlog.Recording) (model.Position, error) {
	if err := e.CheckRoom(); err != nil {
		return model.Position{}, err
	}
	return e.write(ctx, r)
}

// Append stores events even in the part of the disk that is reserved for alerts and settings.
// Processors do not see them.
func (e *Log) Append(ctx context.Context, r eventlog.Recording) (model.Position, error) {
	return e.write(ctx, r)
}

// write stores a recording without checking for free space.
func (e *Log) write(ctx context.Context, r eventlog.Recording) (model.Position, error) {
	r.Log, r.Arrived = e.Of, e.Arriving.begin(e.Now)
	first, err := e.To.Record(ctx, r)
	e.Arriving.end(r.Arrived)
	if err == nil && len(r.Events)+len(r.Pieces) > 0 {
		e.wakeReaders()
	}
	return first, err
}

// Record stores events from a device.
func (e *Log) Record(ctx context.Context, id model.ContextID, events []model.Event, mark []byte) error {
	_, err := e.Offer(ctx, id, events, mark)
	return err
}

// Copy stores events replicated from other nodes, together with this node's own events about them.
func (e *Log) Copy(ctx context.Context, pieces []eventlog.Piece, about ...model.Event) error {
	_, err := e.Store(ctx, eventlog.Recording{Pieces: pieces, Events: about})
	return err
}

func (e *Log) wakeReaders() {
	e.Came.Ring()
	e.anyLog.Ring()
}

// Mark returns a device's stored read position.
func (e *Log) Mark(_ context.Context, id model.ContextID) ([]byte, error) {
	return e.Kept.Mark(id), nil
}

// applySettings takes the retention from the settings of the log's context.
func (e *Log) applySettings(c *tree.Context) {
	retention := eventlog.Retention{Age: c.SettingNamed(SettingKeepFor).Duration(), Bytes: c.SettingNamed(settingMaxBytes).Int64()}
	if retention.Bytes == 0 {
		_, size, _ := DiskRoom(e.dir)
		retention.Bytes = size / 4
	}
	e.retention.Store(&retention)
}

// currentRetention returns the retention, which is unlimited until the settings are loaded.
func (e *Log) currentRetention() eventlog.Retention {
	if retention := e.retention.Load(); retention != nil {
		return *retention
	}
	return eventlog.Retention{}
}

// statsInterval is how often statistics are updated while events arrive.
const statsInterval = time.Second

// Run publishes the log's statistics and monitors free space until ctx ends.
func (e *Log) Run(ctx context.Context) error {
	ticker := time.NewTicker(statsInterval)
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
	c, exists := e.tree.Lookup(e.Path())
	if !exists || len(c.Schema.Variables) != len(EventsSchema.Variables) {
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
		dropped = dropped + stats.Dropped[severity]
		numbered = numbered + stats.Numbered[severity]
		add(variableEventsDebug+int(severity-model.SeverityDebug), model.Int64(int64(stats.Numbered[severity])))
	}
	rate := 0.0
	if span := uint64(now) - e.lastCountAt; e.lastCountAt != 0 && span > 0 {
		rate = float64(numbered-e.lastCount) / time.Duration(span).Seconds()
	}
	e.lastCount, e.lastCountAt = numbered, uint64(now)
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

func instantOf(key model.EventKey, exists bool) model.Value {
	if !exists {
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
