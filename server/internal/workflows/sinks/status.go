package sinks

import (
	"cmp"
	"context"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store/eventlog"
	"banyan/tree"
)

// States of a sink.
const (
	stateStarting   = "starting"
	stateOK         = "ok"
	stateCatchingUp = "catching-up"
	stateIncomplete = "incomplete"
	stateFailing    = "failing"
	stateDisabled   = "disabled"
)

// dropWarning is how long health checks mention a loss.
const dropWarning = 24 * time.Hour

// dropSetAside is the value of last_drop for a dead letter, which is not a loss. It omits the reason,
// which can quote the record.
const dropSetAside = "a record that the destination refuses was set aside"

func isRecent(drop, now model.Time) bool { return drop != 0 && time.Duration(now-drop) < dropWarning }

var variables = []model.Variable{
	{Name: "state", Type: model.TypeString, Description: "starting, ok, catching-up, incomplete (a node is missing or max_series is reached), failing or disabled."},
	{Name: "detail", Type: model.TypeString, Description: "Why it is failing or incomplete."},
	{Name: "lag", Type: model.TypeDuration, Description: "How long the oldest unsent event has waited. For history, the time since all samples had been sent."},
	{Name: "pending", Type: model.TypeInt64, Description: "Events in the log that wait, before any filter. History has no such count."},
	{Name: "sent", Type: model.TypeInt64, Description: "Records that the destination has confirmed."},
	{Name: "last_sent", Type: model.TypeTime, Description: "When it last confirmed some."},
	{Name: "dropped", Type: model.TypeInt64, Description: "Events that expired or were damaged, stretches of expired samples, and records that are set aside or were discarded."},
	{Name: "last_drop", Type: model.TypeString, Description: "What was last dropped."},
	{Name: "last_drop_time", Type: model.TypeTime, Description: "When that was counted."},
	{Name: "last_error", Type: model.TypeString, Description: "The last failure since the node started or the settings changed, even if it has passed."},
	{Name: "last_error_time", Type: model.TypeTime, Description: "When it last failed."},
	{Name: "left_out", Type: model.TypeInt64, Description: "History: variables that match, but that max_series keeps out, here or at their owner."},
	{Name: "set_aside", Type: model.TypeInt64, Description: "Records that the destination has refused. They are stored until they are sent again or discarded."},
}

// status is what the variables of a sink show.
type status struct {
	state, detail string
	stored        position
	lastError     string
	lastErrorTime model.Time
	leftOut       int
}

func (r *runner) report(ctx context.Context, state, detail string) {
	r.updateStatus(ctx, func(s *status) {
		if state == stateFailing {
			if s.state != stateFailing {
				r.Log.Warn("a sink is failing", "sink", r.context.Path, "error", detail)
			}
			s.lastError = detail
			s.lastErrorTime = model.TimeOf(r.Now())
		}
		s.state, s.detail = state, detail
	})
}

// updateStatus changes the status, measures the lag, and publishes the variables that differ.
func (r *runner) updateStatus(ctx context.Context, change func(*status)) {
	r.statusMu.Lock()
	defer r.statusMu.Unlock()
	s, now := &r.status, model.TimeOf(r.Now())
	change(s)
	p := s.stored
	var lag, pending, setAside model.Value
	if p.Created != 0 {
		lag, pending = r.measure(ctx, &p, now)
		setAside = model.Int64(r.deadLetters.addTo(&p, now))
	}

	c, exists := r.Tree.Lookup(r.context.Path)
	stillExists := exists && c.ID == r.context.ID && int(c.Slots.Count) == len(variables)
	if !stillExists || s.state == "" || ctx.Err() != nil {
		return
	}
	var batch tree.Batch
	for i, v := range []model.Value{
		model.String(s.state), model.String(s.detail), lag, pending, model.Int64(p.Sent), controller.InstantOrNone(p.LastSent),
		model.Int64(p.Dropped), model.String(p.LastDrop), controller.InstantOrNone(p.LastDropTime),
		model.String(s.lastError), controller.InstantOrNone(s.lastErrorTime), model.Int64(int64(s.leftOut)), setAside,
	} {
		was, _ := r.Tree.Read(model.Address{Path: c.Path, Name: variables[i].Name})
		if !was.Sample.Value.Equal(v) || was.Sample.Quality != model.QualityGood {
			batch.Add(c.Slots.First+tree.Slot(i), model.Sample{Value: v, Source: now})
		}
	}
	r.Tree.Publish(&batch)
}

// measure returns how far a position is behind, or no values if the log cannot be read. It adds to
// p what has expired meanwhile, so that a loss shows while the sink is still failing or paused.
func (r *runner) measure(ctx context.Context, p *position, now model.Time) (lag, pending model.Value) {
	since := func(t model.Time) model.Value {
		return model.Duration(max(0, time.Duration(now-t).Truncate(time.Second)))
	}
	log := r.log()
	if log == nil {
		return since(cmp.Or(p.Complete, p.Created)), model.Value{}
	}
	if log.Last() <= p.Key {
		return model.Duration(0), model.Int64(0)
	}
	stats, err := log.Stats(ctx)
	if err != nil {
		return lag, pending
	}
	oldest, err := log.Read(ctx, eventlog.Query{After: p.Key, Limit: 1})
	if err != nil {
		return lag, pending
	}
	p.skipExpired(now, stats.Dropped.Sum())
	return since(oldest.Reached.Time()), model.Int64(max(0, int64(stats.Numbered.Sum()-p.Count)))
}
