package devices

import (
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/model"
)

// Standing says how a reading affects the live value of its variable.
type Standing uint8

// The standings.
const (
	Current    Standing = iota // it is published as it was measured
	Outdated                   // it is the newest, but so old that it is published as stale
	Superseded                 // a newer one is known, so it is not published
)

// Reading is an update as it is stored in history, with the quality that it had when measured.
type Reading struct {
	Update
	Standing Standing
	// Timed is set if Source is the reading's own time, at which it must be stored. Otherwise history
	// uses the time of arrival where Source is not plausible.
	Timed bool
	// Hold is how long the reading stays valid if no other follows; 0 if unknown.
	Hold time.Duration
	// Origin lets a timed reading correct another. Without one, both are kept.
	Origin *Origin
	// Retained is set if a broker sends the reading to each new subscriber. Such a reading is not
	// stored again if it has no timestamp and its value equals the newest one in history.
	Retained bool
}

// Commit is a write to the disk that many readings share. Its values can be compared.
type Commit interface {
	// Wait returns nil once the readings are on disk.
	Wait(ctx context.Context) error
}

// Historian is a Publisher whose context has a history. Drivers use it through Delivery and Newest.
type Historian interface {
	// Deliver publishes live like Publish, and hands readings to history. It may block to slow a
	// sender down. An error says why a reading will not be stored; its kind is invalid if sending it
	// again cannot help. The commit is nil if there is nothing to wait for.
	Deliver(live []Update, readings []Reading) (Commit, error)
	// Newest returns the source time of a variable's live value, which may be from an earlier run of
	// the device or the node, or 0 if it has none.
	Newest(variable int) model.Time
}

// Newest is Historian.Newest, or 0 for another publisher.
func Newest(p Publisher, variable int) model.Time {
	if h, ok := p.(Historian); ok {
		return h.Newest(variable)
	}
	return 0
}

// ClockWatcher is a Publisher that reports a device whose clock stays wrong. It sees the times of
// delivered readings by itself.
type ClockWatcher interface {
	// WrongTime takes the time of a reading that was refused because of it.
	WrongTime(source model.Time)
}

// Delivery collects the readings that one acknowledgement to the sender will cover. The zero value
// is ready to use, by one goroutine. A nil Delivery is for a sender that gets no acknowledgement.
type Delivery struct{ commits []Commit }

// Publish publishes live, and adds readings to the delivery. See Historian.Deliver.
func (d *Delivery) Publish(to Publisher, live []Update, readings []Reading) error {
	h, ok := to.(Historian)
	needsHistorian := func(r Reading) bool { return r.Timed || r.Retained }
	liveOnly := !ok || d == nil && !slices.ContainsFunc(readings, needsHistorian)
	if liveOnly {
		if len(live) > 0 {
			to.Publish(live)
		}
		return nil
	}
	commit, err := h.Deliver(live, readings)
	if d != nil && commit != nil {
		alreadyListed := len(d.commits) > 0 && d.commits[len(d.commits)-1] == commit
		if !alreadyListed {
			d.commits = append(d.commits, commit)
		}
	}
	return err
}

// Pending reports whether Wait has something to wait for.
func (d *Delivery) Pending() bool { return len(d.commits) > 0 }

// Wait returns nil when all readings that Publish accepted are on disk, and empties the delivery.
func (d *Delivery) Wait(ctx context.Context) (err error) {
	for _, commit := range d.commits {
		err = cmp.Or(err, commit.Wait(ctx))
	}
	d.commits = nil
	return err
}

var _ Historian = (*guardedPublisher)(nil)

// Deliver fails once the guard is closed.
func (g *guardedPublisher) Deliver(live []Update, readings []Reading) (commit Commit, err error) {
	passed := false
	g.guard.run(func() {
		passed = true
		if h, ok := g.to.(Historian); ok {
			commit, err = h.Deliver(live, readings)
		} else if len(live) > 0 {
			g.to.Publish(live)
		}
	})
	if !passed {
		return nil, model.Errorf(model.KindUnavailable, "the device was stopped")
	}
	return commit, err
}

func (g *guardedPublisher) WrongTime(source model.Time) {
	if w, ok := g.to.(ClockWatcher); ok {
		g.guard.run(func() { w.WrongTime(source) })
	}
}

func (g *guardedPublisher) Newest(variable int) model.Time { return Newest(g.to, variable) }
