package eventrecorder

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"slices"

	"banyan/model"
	"banyan/store/eventlog"
)

// Outage is a time from which events are missing, or may be.
type Outage struct {
	Node model.NodeID `json:"-"`
	// Device is the receiver that was not listening, the log's context for ReasonClock, or the rule for
	// ReasonLate. It is zero if the log has lost events.
	Device      model.ContextID
	From, Until model.Time // From is 0 for the beginning of the log
	Reason      string
	// Ongoing means that it has not ended. Outages then gives the present time as Until.
	Ongoing bool `json:",omitempty"`
}

// The reasons for outages.
const (
	ReasonFiles        = "files" // they are missing or damaged
	ReasonRestore      = "restore"
	ReasonRestart      = "restart"
	ReasonCrash        = "crash"
	ReasonFailover     = "failover"
	ReasonNotListening = "not-listening" // the node ran, but the receiver could not listen
	ReasonClock        = "clock"         // it jumped at Until, so the events are not lost, but may have other times
	ReasonLate         = "late"          // a rule could not correct its findings for events that arrived late
)

// Reasons lists them.
var Reasons = []string{ReasonFiles, ReasonRestore, ReasonRestart, ReasonCrash, ReasonFailover, ReasonNotListening, ReasonClock, ReasonLate}

// IsOfReceiver reports whether only one device's events are concerned.
func (o *Outage) IsOfReceiver() bool { return !o.Device.IsZero() && o.Reason != ReasonClock }

// Overlaps reports whether the outage reaches into [from, until). An until of 0 is no bound.
func (o *Outage) Overlaps(from, until model.Time) bool {
	return o.Until >= from && (until == 0 || o.From < until)
}

// maxOutages is how many outages of receivers, rules and the clock a log remembers. They must fit into a mark.
const maxOutages = 200

// Marks of the log that belong to no context.
var (
	outagesID   = model.ContextID{Epoch: model.Epoch{Ordinal: 1}, Number: 2}
	discardedID = model.ContextID{Epoch: model.Epoch{Ordinal: 1}, Number: 3}
)

// loadOutages reads what RecordOutages and discardLost have stored.
func (e *Log) loadOutages() {
	var stored []Outage
	if json.Unmarshal(e.Kept.Mark(outagesID), &stored) != nil {
		stored = nil
	}
	e.outages.Store(&stored)
	if mark := e.Kept.Mark(discardedID); len(mark) == 8 {
		e.discarded.Store(int64(binary.BigEndian.Uint64(mark)))
	}
}

// RecordOutages stores outages of receivers, rules or the clock, together with the events that tell of
// them. One of a rule extends an earlier one that it overlaps, since each review of a long finding gives one.
// One with the Device and From of an ongoing outage replaces that.
func (e *Log) RecordOutages(ctx context.Context, outages []Outage, events []model.Event) error {
	e.recordingOutages.Lock()
	defer e.recordingOutages.Unlock()
	all := slices.Clone(*e.outages.Load())
	for _, o := range outages {
		continues := func(p Outage) bool {
			return p.Reason == ReasonLate && p.Device == o.Device && p.Overlaps(o.From, o.Until)
		}
		all = slices.DeleteFunc(all, func(p Outage) bool { return p.Ongoing && p.Device == o.Device && p.From == o.From })
		if at := slices.IndexFunc(all, continues); at >= 0 {
			all[at].From, all[at].Until = min(all[at].From, o.From), max(all[at].Until, o.Until)
		} else {
			all = append(all, o)
		}
	}
	for len(all) > maxOutages {
		oldest := max(0, slices.IndexFunc(all, func(o Outage) bool { return !o.Ongoing }))
		all = slices.Delete(all, oldest, oldest+1)
	}
	mark, err := json.Marshal(all)
	if err == nil {
		_, err = e.Append(ctx, eventlog.Recording{Events: events, MarkOf: outagesID, Mark: mark})
	}
	if err == nil {
		e.outages.Store(&all)
	}
	return err
}

// Outages returns those of restores and receivers whose events would not have expired yet.
func (e *Log) Outages() []Outage {
	all := append(e.restoreOutages(), *e.outages.Load()...)
	if len(all) == 0 {
		return nil
	}

	expired := model.Time(e.discarded.Load())
	if age := e.currentRetention().Age; age > 0 {
		expired = max(expired, model.TimeOf(e.store.Cutoff(e.Now(), age)))
	}
	for i := range all {
		all[i].Node = e.node
		if all[i].Ongoing {
			all[i].Until = max(model.TimeOf(e.Now()), all[i].From, expired+1)
		}
	}
	return slices.DeleteFunc(all, func(o Outage) bool { return o.Until <= expired })
}

// restoreOutages returns what each restore has lost: the time since its backup, and all before that
// unless the backup had events. An alert log may have been empty, so the event log is the evidence for both.
func (e *Log) restoreOutages() (all []Outage) {
	epochs, _ := e.events.Kept.Numbering()
	for _, r := range e.store.Restores() {
		o := Outage{Until: r.Time, Reason: ReasonRestore}
		if len(epochs) > 0 && epochs[0].Epoch.Ordinal <= r.After.Ordinal {
			o.From = r.Backup
		}
		if o.From < o.Until {
			all = append(all, o)
		}
	}
	return all
}

// discardLost implements the function discard_lost.
func (e *Log) discardLost(ctx context.Context) error {
	now := model.TimeOf(e.Now())
	if _, err := e.Append(ctx, eventlog.Recording{MarkOf: discardedID, Mark: binary.BigEndian.AppendUint64(nil, uint64(now))}); err != nil {
		return err
	}
	e.discarded.Store(int64(now))
	return e.Kept.DropMissing()
}
