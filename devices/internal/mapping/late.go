package mapping

import (
	"cmp"
	"errors"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
)

const (
	// MaxSkew is how far a device's clock may be ahead. Such a reading keeps its time, so that a
	// repetition is recognized.
	MaxSkew = time.Minute
	// lateAfter is the age at which a reading that would never expire is too old to count as current.
	lateAfter = 5 * time.Minute
)

// CheckTime reads the key of a profile that names the field with a message's time. It returns nil if
// the text is empty.
func CheckTime(source *profiles.Source, text string, zone *time.Location) *Point {
	if text == "" {
		return nil
	}
	return &Point{Point: &profiles.Point{Type: model.TypeTime}, Path: CheckPath(source, "time", text), Zone: zone}
}

// When is the time of a message's readings.
type When struct {
	At    model.Time
	Timed bool // At is the sender's, rather than the time of arrival
	// Present is set if the sender says that the readings still hold, however old they are.
	Present bool
	Origin  *devices.Origin // nil if the time is too coarse to identify a reading
}

// Own returns w with a time that the sender has given. It refuses one more than MaxSkew ahead.
func (w When) Own(at, now model.Time) (When, error) {
	if time.Duration(at-now) > MaxSkew {
		return w, model.Errorf(model.KindInvalid, "%w", futureTime(at))
	}
	w.At, w.Timed = at, true
	return w, nil
}

// futureTime is the error for a time that is too far ahead.
type futureTime model.Time

func (t futureTime) Error() string {
	at := model.Time(t).Std().UTC().Format(time.RFC3339)
	return "the time " + at + " is in the future: check the clocks of the device and the node, and the time zone"
}

// ReportClock notifies the publisher if an error from Own or In is about the sender's clock.
func ReportClock(to devices.Publisher, err error) {
	var at futureTime
	if watcher, ok := to.(devices.ClockWatcher); ok && errors.As(err, &at) {
		watcher.WrongTime(model.Time(at))
	}
}

// In returns w with the time that a payload has in the field stamp, which may be nil or left out.
func (w When) In(c *Content, stamp *Point, now model.Time) (When, error) {
	if stamp == nil || stamp.Absent(c) {
		return w, nil
	}
	at, quality, _ := stamp.Value(c)
	if quality != model.QualityGood {
		return w, model.Errorf(model.KindInvalid, "the message has no valid time at %s", stamp.Path)
	}
	return w.Own(at.Time(), now)
}

// Withdraws reports whether a variable that a record has displaced needs an update. If it is already bad, it
// needs one only to record the sender's time, so that an older reading cannot make it good again.
func (w When) Withdraws(last *devices.Update) bool { return w.Timed || last.Quality.Level != model.Bad }

// Advance stores u in last as the live value, unless a newer value is known, and returns the reading for
// history. A reading older than valid is stale at once, so that no alert treats it as current.
func (w When) Advance(to devices.Publisher, last *devices.Update, u devices.Update, valid time.Duration, now model.Time) devices.Reading {
	u.Source = w.At
	u.Expires = valid > 0
	r := devices.Reading{Update: u, Timed: w.Timed, Hold: valid, Origin: w.Origin}
	newest := last.Source
	if newest == 0 && w.Timed && !w.Present {
		newest = devices.Newest(to, u.Variable)
	}
	// newest is in the future if the device's clock is ahead, or the node's was set back.
	plausible := newest <= now || w.Timed && time.Duration(newest-now) <= MaxSkew
	if w.At < newest && plausible {
		r.Standing = devices.Superseded
		return r
	}
	redelivered := w.Timed && w.Origin != nil && w.Origin.Redelivered
	if redelivered && w.At == newest && devices.WasReplaced(to, u) {
		r.Standing = devices.Superseded
		return r
	}
	if !w.Present {
		valid = cmp.Or(valid, lateAfter)
	}
	*last = u
	if w.Timed && valid > 0 && time.Duration(now-w.At) > valid {
		r.Standing = devices.Outdated
		expire(last, now, valid)
	}
	return r
}
