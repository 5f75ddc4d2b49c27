package sinks

import (
	"context"
	"encoding/json"
	"fmt"

	"banyan/model"
	"banyan/store"
	"banyan/store/eventlog"
)

// space holds one record for each sink, under its ID. Records are replicated in a cluster.
const space = "sinks"

// position is the progress of a sink. The cursors of history are in history.db, with the samples.
type position struct {
	Created model.Time `json:"created"`
	// Key is the last event that was handled, and Count the number of events in the log up to it.
	Key   model.EventKey `json:"key,omitzero"`
	Count uint64         `json:"count,omitzero"`
	// Complete is the time before which all samples were sent.
	Complete model.Time `json:"complete,omitzero"`
	// Newest is the time of the newest local sample that was sent. A new leader may lack that sample.
	Newest model.Time `json:"newest,omitzero"`
	// Reach is stored in a cluster while a round is sending local samples, none of which is later.
	Reach model.Time `json:"reach,omitzero"`
	// Ahead holds the digests of records beyond the position that need not be sent again. They were
	// delivered in a batch of which the rest has failed.
	Ahead string `json:"ahead,omitzero"`

	Sent         int64      `json:"sent,omitzero"`
	LastSent     model.Time `json:"last_sent,omitzero"`
	Dropped      int64      `json:"dropped,omitzero"`
	LastDrop     string     `json:"last_drop,omitzero"`
	LastDropTime model.Time `json:"last_drop_time,omitzero"`
}

// drop counts records that will never be sent, and stores the reason.
func (p *position) drop(now model.Time, count int64, format string, arguments ...any) {
	p.Dropped += count
	p.LastDrop = fmt.Sprintf(format, arguments...)
	p.LastDropTime = now
}

// load returns the stored position, or stores the first one.
func (r *runner) load(ctx context.Context) (p position, err error) {
	stored, found, err := r.Store.Record(ctx, space, r.context.ID.String())
	if err == nil && found {
		err = json.Unmarshal(stored, &p)
	}
	if err != nil {
		return p, fmt.Errorf("reading the position: %w", err)
	}
	if log := r.log(); log != nil {
		stats, err := log.Stats(ctx)
		switch {
		case err != nil:
			return p, err
		case found: // a backup can restore the position without the events
			p.Key = min(p.Key, stats.Newest)
			p.Count = min(p.Count, stats.Numbered.Sum())
		case r.startsNow():
			// The count includes the events that came since. advance corrects it when it catches up.
			p.Key = r.start.keys[r.logName()]
			p.Count = stats.Numbered.Sum()
		default:
			p.Count = stats.Dropped.Sum()
		}
	}
	if found {
		return p, nil
	}
	p.Created = r.start.time
	return p, r.save(ctx, p)
}

func (r *runner) save(ctx context.Context, p position) error {
	encoded, err := json.Marshal(p)
	if err == nil {
		err = r.commitRecords(ctx, []store.Change{store.PutRecord{Space: space, Key: r.context.ID.String(), Value: encoded}})
	}
	if err != nil {
		return fmt.Errorf("storing the position: %w", err)
	}
	return nil
}

func (r *runner) startsNow() bool { return r.context.SettingNamed("start").Text() == "now" }

func (r *runner) logName() model.Log {
	if r.context.SettingNamed("data").Text() == dataAlertLog {
		return model.LogAlert
	}
	return model.LogEvent
}

// log is the event log that the sink reads; nil if it sends history.
func (r *runner) log() *eventlog.Log {
	if r.context.SettingNamed("data").Text() == dataHistory {
		return nil
	}
	return r.Logs.All[r.logName()].Kept
}
