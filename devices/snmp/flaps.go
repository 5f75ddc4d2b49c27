package snmp

import (
	"slices"
	"time"

	"banyan/devices"
	"banyan/model"
)

const (
	flapWindow = 10 * time.Minute
	maxFlaps   = 1000 // the maximum number of changes that are stored for one port
)

// flaps counts how often a port's link has recently gone up or down.
type flaps struct {
	at      *moment // time of the previous reading; nil if there is none
	up      bool
	changes []model.Time
	unsaved bool // changes has grown since it was stored
}

// add appends recent_changes to the updates of a port. Shutting the port down, or restarting the
// device, starts the count again.
func (f *flaps) add(batch []devices.Update, now *moment) []devices.Update {
	oper, last := batch[ifColumns.oper], batch[ifColumns.lastChange]
	at := model.TimeOf(now.wall)
	up := oper.Value.Text() == "up"
	if oper.Quality != model.QualityGood {
		return append(batch, devices.Update{Variable: ifColumns.changes, Quality: oper.Quality, Source: at})
	}
	switch {
	case f.at != nil && f.at.restart != now.restart, batch[ifColumns.admin].Value.Text() == "down":
		f.changes = nil
	case f.at == nil: // it may have changes from before the node's start
	case up != f.up:
		f.changes = append(f.changes, at)
		f.unsaved = true
	case last.Quality == model.QualityGood && changedBetween(last.Value.Duration(), f.at, now):
		f.changes = append(f.changes, at, at) // it changed, and changed back
		f.unsaved = true
	}
	f.at, f.up = now, up
	f.changes = slices.DeleteFunc(f.changes, func(t model.Time) bool { return now.wall.Sub(t.Std()) >= flapWindow })
	f.changes = f.changes[max(0, len(f.changes)-maxFlaps):]
	return append(batch, devices.Update{Variable: ifColumns.changes, Value: model.Int64(int64(len(f.changes))), Source: at})
}

// changedBetween reports whether ifLastChange lies between two readings. It leaves out the last
// second, because some agents answer with their present uptime.
func changedBetween(last time.Duration, before, now *moment) bool {
	if !before.timed || !now.timed {
		return false
	}
	return last > tickDuration(before.ticks%tickWrap) && last < tickDuration(now.ticks%tickWrap)-time.Second
}
