package mqtt

import (
	"context"
	"fmt"
	"math"
	"strings"
	"sync"
	"time"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/internal/command"
	"banyan/model"
)

// setCommand is the message that sets a variable, together with the rules for confirming its effect.
type setCommand struct {
	outgoing
	query      outgoing // asks the device for a report afterwards; no topic if it reports by itself
	fallback   outgoing // the generic command, in case the firmware was misidentified; may have no topic
	caution    string   // why the device may ignore it
	outOfRange string   // which of the device's declared limits the value violates
	operable   bool     // the right "operate" is enough to send it
	echoes     bool     // the variable is read from the same topic that sets it

	unverifiable string // why the effect cannot be confirmed; the fields below are then unused
	wanted       model.Value
	tolerance    float64
	anyCase      bool
	canonical    func(string) string // for a text with several spellings; may be nil
	within       time.Duration
	// motion returns a shutter's last reported movement. It needs the view's lock. It is nil for other
	// devices.
	motion func() motion
	// latest returns the variable's value, and a count of its reports. It needs the view's lock.
	latest func() (devices.Update, uint32)
}

// isLive reports whether a message was published just now by a client that is running.
func (m *message) isLive() bool { return !m.redelivered() && !m.will }

// confirms reports whether a reading in the message can confirm an earlier command. A reading from a
// backlog cannot.
func (m *message) confirms(u *devices.Update) bool {
	return m.isLive() && time.Duration(m.at-u.Source) <= mapping.MaxSkew
}

// issue sends a command once, and registers with ctx how to check its outcome. The caller must not
// hold the view's lock.
func (o *setCommand) issue(ctx context.Context, strict command.Strictness, view sync.Locker, publish func(outgoing) error) error {
	if o.outOfRange != "" {
		if err := command.OutOfRange(ctx, strict, o.outOfRange); err != nil {
			return err
		}
	}
	if o.caution != "" {
		if err := command.Caution(ctx, strict, o.caution); err != nil {
			return err
		}
	}

	view.Lock()
	before, reportsBefore := o.latest()
	view.Unlock()
	if err := publish(o.outgoing); err != nil {
		return err
	}
	if o.unverifiable != "" {
		command.Unverifiable(ctx, o.unverifiable)
		return nil
	}
	if o.query.topic != "" {
		_ = publish(o.query) // a device that does not take it still reports changes
	}

	check := command.Check{Within: o.within}
	trip := trip{order: o, nearest: before.Value}
	if o.motion != nil {
		check.Travel = maxTravelTime
	}
	check.Look = func(context.Context) command.Observation {
		view.Lock()
		defer view.Unlock()
		found, reports := o.latest()
		return trip.refine(o.observe(before.Value, found, reports != reportsBefore), found)
	}
	command.Expect(ctx, check)
	return nil
}

// observe compares the variable's latest value with the command. isNew says whether the device has
// reported the value since the command.
func (o *setCommand) observe(before model.Value, found devices.Update, isNew bool) command.Observation {
	switch {
	case found.Quality == model.QualityNoReply:
		return command.Observation{Reason: "the device is offline, or has not reported the value since it was"}
	case !isNew && o.matches(before):
		return command.Observation{Reason: "the device had this value before, and has not reported it since the command"}
	case !isNew:
		return command.Observation{Reason: "the device has not reported the value since the command"}
	case found.Quality.Level != model.Good:
		return command.Observation{Reason: "the device's report is " + found.Quality.String()}
	}
	return command.Compare(o.matches(found.Value), before, found.Value)
}

// matches reports whether a value is the wanted one, within the device's resolution.
func (o *setCommand) matches(found model.Value) bool {
	switch {
	case found.Type() != o.wanted.Type():
		return false
	case found.Type() == model.TypeFloat64:
		wanted := o.wanted.Float64()
		asFloat32 := wanted != math.Trunc(wanted) && float32(wanted) == float32(found.Float64())
		return asFloat32 || math.Abs(found.Float64()-wanted) <= o.tolerance
	case o.canonical != nil:
		return o.canonical(found.String()) == o.canonical(o.wanted.String())
	case found.Type() == model.TypeString && o.anyCase:
		return strings.EqualFold(found.Text(), o.wanted.Text())
	}
	return found.Equal(o.wanted)
}

// limits is the range that a device declares for a value. Either end may be nil.
type limits struct{ low, high *float64 }

func between(low, high float64) limits { return limits{&low, &high} }

// check says why a value is outside the limits, or is empty.
func (l limits) check(value model.Value) string {
	var number float64
	switch value.Type() {
	case model.TypeFloat64:
		number = value.Float64()
	case model.TypeInt64:
		number = float64(value.Int64())
	default:
		return ""
	}

	switch {
	case l.low != nil && l.high != nil && *l.low >= *l.high: // unset limits are often sent as 0 and 0
	case l.low != nil && number < *l.low:
		return fmt.Sprintf("%s is below the device's minimum of %v", value, *l.low)
	case l.high != nil && number > *l.high:
		return fmt.Sprintf("%s is above the device's maximum of %v", value, *l.high)
	}
	return ""
}

// admitOffline rejects a command to a device that is offline. A retained command is allowed with a
// warning, since it is meant to wait for the device.
func (o *setCommand) admitOffline(ctx context.Context, state string) error {
	if !o.retain {
		return model.Errorf(model.KindUnavailable, "the device is %s, so the command was not sent", state)
	}
	command.Warn(ctx, "the device is "+state)
	o.unverifiable = "the broker retains the command until the device returns"
	return nil
}
