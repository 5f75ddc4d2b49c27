package server

import (
	"context"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/store"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// eventKeeper makes events durable; failover.Committer is one.
type eventKeeper interface {
	Record(ctx context.Context, recording store.Recording) (model.Position, error)
}

// events is one of the node's logs as the node uses it.
type events struct {
	of   model.Log
	node model.NodeID
	log  hclog.Logger
	kept *store.EventLog
	to   eventKeeper
	tree *tree.Tree
	now  func() time.Time
	dir  string // of the node

	alerts *events // where is told that nothing is taken
	// process makes more of events before they are kept, and leaves some out; nil keeps them as they are.
	process func(of model.ContextID, happened []model.Event) []model.Event

	arriving arriving
	before   model.EventKey // of the newest event when the node started

	retention    atomic.Pointer[store.Retention]
	refusedSince atomic.Int64 // since when there is no room but for alerts; a model.Time, 0 while there is

	came bell  // something was kept
	any  *bell // the same of any log

	counted, at uint64 // events, and when they were counted, nanoseconds: for the rate
}

// observeLogs takes over what is set for the logs.
func (l *Logs) observeLogs(changed []tree.Context, _ []tree.Tombstone) {
	for i := range changed {
		for _, log := range l.all {
			if changed[i].Path == log.path() {
				log.set(&changed[i])
			}
		}
	}
}

func (e *events) path() model.Path { return logPaths[e.of] }

// added is what was kept of some events: the position of the first one, and how many. A processor may leave out some, or all.
type added struct {
	first model.Position
	count int
}

// add keeps events of a context.
func (e *events) add(ctx context.Context, of model.ContextID, happened []model.Event, mark []byte) (added, error) {
	for i := range happened {
		happened[i].Context = of
	}
	if e.process != nil {
		if happened = e.process(of, happened); len(happened) == 0 && mark == nil {
			return added{}, nil
		}
	}
	first, err := e.record(ctx, store.Recording{Events: happened, MarkOf: of, Mark: mark})
	return added{first, len(happened)}, err
}

// record keeps what came just now, where there is room, and wakes who follows the log.
func (e *events) record(ctx context.Context, r store.Recording) (model.Position, error) {
	if err := e.checkRoom(); err != nil {
		return model.Position{}, err
	}
	return e.write(ctx, r)
}

// write keeps what came just now, whether there is room or not.
func (e *events) write(ctx context.Context, r store.Recording) (model.Position, error) {
	r.Log, r.Arrived = e.of, e.arriving.begin(e.now)
	first, err := e.to.Record(ctx, r)
	e.arriving.end(r.Arrived)
	if err == nil && len(r.Events)+len(r.Pieces) > 0 {
		e.ring()
	}
	return first, err
}

// Record keeps events of a device.
func (e *events) Record(ctx context.Context, of model.ContextID, happened []model.Event, mark []byte) error {
	_, err := e.add(ctx, of, happened, mark)
	return err
}

// copy keeps pieces of what other nodes have, together with what this node has to say about them.
func (e *events) copy(ctx context.Context, pieces []store.Piece, about ...model.Event) error {
	_, err := e.record(ctx, store.Recording{Pieces: pieces, Events: about})
	return err
}

func (e *events) ring() {
	e.came.ring()
	e.any.ring()
}

// Mark is how far a device had read.
func (e *events) Mark(_ context.Context, of model.ContextID) ([]byte, error) {
	return e.kept.Mark(of), nil
}

func (e *events) set(c *tree.Context) {
	keep := store.Retention{Age: c.SettingNamed(settingKeepFor).Duration(), Bytes: c.SettingNamed(settingMaxBytes).Int64()}
	if keep.Bytes == 0 {
		_, size, _ := diskRoom(e.dir)
		keep.Bytes = size / 4
	}
	e.retention.Store(&keep)
}

// keep is how long events are kept; before anything is known of that, for ever.
func (e *events) keep() store.Retention {
	if keep := e.retention.Load(); keep != nil {
		return *keep
	}
	return store.Retention{}
}

// measureEvents is how often the log is measured while events come.
const measureEvents = time.Second

// Run publishes how the log is, until ctx ends.
func (e *events) Run(ctx context.Context) error {
	ticker := time.NewTicker(measureEvents)
	defer ticker.Stop()
	last, idle, refused := model.EventKey(-1), 0, false
	for {
		if now := e.tellRoom(ctx, refused); now != refused {
			refused, idle = now, 0
		}
		// One more after the last event, for the rate, and one now and then for what goes by itself.
		if now := e.kept.Last(); now != last || idle == 1 || idle%30 == 0 {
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

// publish publishes how the log is.
func (e *events) publish(ctx context.Context) {
	c, there := e.tree.Lookup(e.path())
	if !there || len(c.Schema.Variables) != len(eventsSchema.Variables) {
		return
	}
	stats, err := e.kept.Stats(ctx)
	if err != nil {
		e.log.Warn("the log cannot be measured", "error", err)
		return
	}
	now := model.TimeOf(e.now())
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
	add(variableEventsLost, model.Int64(int64(e.kept.Lost(nil))))
	add(variableEventsRefused, instantOrNone(model.Time(e.refusedSince.Load())))
	add(variableEventsUnindexed, model.Duration(time.Duration(e.kept.Unindexed(now))))
	e.tree.Publish(&batch)
}

func instantOf(key model.EventKey, there bool) model.Value {
	if !there {
		return model.Value{}
	}
	return model.Instant(key.Time())
}

// logNamed is the log that somebody names, the event log where that is none.
func (l *Logs) logNamed(text string) (*events, error) {
	if text == "" {
		return l.all[model.LogEvent], nil
	}
	of, err := model.ParseLog(text)
	return l.all[of], err
}
