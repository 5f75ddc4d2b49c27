package mqtt

import (
	"math"
	"time"

	"banyan/devices"
	"banyan/internal/command"
	"banyan/model"
)

const (
	// travelTime is how long a shutter may take to reach a position if it does not report that it is
	// moving. It is shorter than the timeout of a request.
	travelTime = 25 * time.Second
	// maxTravelTime is how long it may take while it moves. Tasmota allows 240 s and Shelly 300 s.
	maxTravelTime = 310 * time.Second
	// progressTime applies to a shutter that reports only its position: it counts as moving for this long
	// after it last came closer to the target.
	progressTime = 10 * time.Second
)

// mover is a firmware whose shutters report whether they move.
type mover interface {
	// noteMotion updates m from a message's outputs, if field is the position of a shutter.
	noteMotion(m *motion, field string, outputs map[string]devices.Update)
}

// motion is the movement that a shutter last reported.
type motion struct {
	isKnown, isMoving bool
	target            model.Value // no value if the shutter has not reported a target
}

// note applies a report. A report that has only changes may lack the state or the target.
func (m *motion) note(state model.Value, isMoving bool, target model.Value) {
	if target.Type() == model.TypeFloat64 {
		m.target = target
	}
	if state.IsNone() {
		return
	}

	m.isKnown = true
	m.isMoving = isMoving
	if !isMoving {
		m.target = model.Value{}
	}
}

// noteMotions updates the shutters' motions from outputs reported on any topic of the device.
func (d *discovered) noteMotions(outputs map[string]devices.Update) {
	firmware, is := d.firmware.(mover)
	for i := 1; is && outputs != nil && i < len(d.variables); i++ {
		m := d.motions[i]
		firmware.noteMotion(&m, d.pointerOf(i), outputs)
		if !m.isKnown {
			continue
		}
		if d.motions == nil {
			d.motions = map[int]motion{}
		}
		d.motions[i] = m
	}
}

// trip tracks a shutter on its way to the position that a command asked for.
type trip struct {
	order    *setCommand
	nearest  model.Value // the position closest to the target so far
	advanced time.Time   // when the shutter reached that position
}

// refine adjusts an observation that is based on the position alone, using the shutter's motion. The
// caller holds the view's lock.
func (t *trip) refine(seen command.Observation, found devices.Update) command.Observation {
	if t.order.motion == nil || found.Quality == model.QualityNoReply {
		return seen
	}
	if seen.State == command.Differs && t.distance(found.Value) < t.distance(t.nearest) {
		t.nearest = found.Value
		t.advanced = time.Now()
	}

	m := t.order.motion()
	goesElsewhere := m.isMoving && !m.target.IsNone() && t.distance(m.target) > 1 // Tasmota rounds the target twice
	switch {
	case goesElsewhere && seen.State != command.Unseen:
		return command.Observation{State: command.Differs, Found: seen.Found, Reason: "it is moving to " + m.target.String() + " instead"}
	case seen.State == command.Shown:
	case m.isMoving, !m.isKnown && time.Since(t.advanced) < progressTime:
		seen.State = command.Moving
	case m.isKnown && seen.State == command.Differs:
		seen.Reason = "it is not moving, so it was stopped or has ignored the command"
	}
	return seen
}

// distance returns how far a position is from the wanted one. It is infinite unless both are numbers.
func (t *trip) distance(position model.Value) float64 {
	if position.Type() != model.TypeFloat64 || t.order.wanted.Type() != model.TypeFloat64 {
		return math.Inf(1)
	}
	return math.Abs(position.Float64() - t.order.wanted.Float64())
}
