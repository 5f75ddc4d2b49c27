package bacnet

import (
	"context"
	"errors"
	"time"

	"banyan/devices/bacnet/internal/client"
	"banyan/internal/backoff"
	"banyan/internal/bacnet/wire"
	"banyan/internal/command"
	"banyan/internal/invalid"
	"banyan/model"
)

// deliveryChecks is how often, within one timeout, the value of an unacknowledged write is read back.
const deliveryChecks = 3

// deliver writes a command. If no acknowledgement comes, it reads whether the value has arrived. If it
// has not, the request is retransmitted, on which existing programs rely. A read cannot tell a lost
// request from a pulse that is already over, so nothing is retransmitted for a caller who asks for
// confirmation.
func (s *session) deliver(ctx context.Context, c *writeCommand) error {
	began := time.Now()
	err := s.write(ctx, c)
	for check := 1; check <= deliveryChecks && errors.Is(err, client.ErrSilent); check++ {
		backoff.Sleep(ctx, time.Until(began.Add(s.Timeout()*time.Duration(check)/deliveryChecks)))
		now, unread := s.readSlot(ctx, c.object.id, c.priority)
		earlierPulse := c.isPulse() && now == c.replaced
		switch {
		case unread != nil && !client.IsAnswer(unread):
			return writeError(err)
		case unread == nil && c.matches(now) && !earlierPulse:
			return nil
		case c.slotKnown && unread == nil && now != c.replaced: // it was limited, or somebody else has written
		case !command.Confirms(ctx) && check < deliveryChecks:
			err = s.write(ctx, c)
		}
	}
	return writeError(err)
}

func (s *session) write(ctx context.Context, c *writeCommand) error {
	parameters := client.Ref{Object: c.object.id, Property: wire.PresentValue}.With(wire.Group(3, c.value))
	if c.priority != 0 {
		parameters = append(parameters, wire.Unsigned(uint64(c.priority)).In(4))
	}
	return s.Once().Request(ctx, wire.WriteProperty, parameters...).Err
}

func writeError(err error) error {
	switch refusal, refused := errors.AsType[wire.Refusal](err); {
	case err == nil:
		return nil
	case !refused || refusal.Type == wire.Abort:
		return model.Errorf(model.KindUnknownFate, "the device has not confirmed the write (%v): it may or may not have been done", err)
	case refusal == wire.ErrOutOfRange:
		return invalid.Input("", "the device has refused the write: %v", refusal)
	default:
		return model.Errorf(model.KindConflict, "the device has refused the write: %v", refusal)
	}
}

// bareDescription is enough to read and write the slots of an object that is not described.
func bareDescription(id wire.Object) *description {
	return &description{objectType: objectTypes[id.Type()], shape: shape{typ: id.Type(), commandable: true}, scale: 1}
}

// readSlot returns the slotText of a priority, or of the present value for priority 0.
func (s *session) readSlot(ctx context.Context, id wire.Object, priority int) (string, error) {
	array := client.Ref{Object: id, Property: wire.PriorityArray}
	ref := array.At(uint32(priority))
	if priority == 0 {
		ref = client.Ref{Object: id, Property: wire.PresentValue}
	}

	conn := s.Conn
	conn.Probing = true // it gets all attempts, even after a write that got no answer
	result := conn.Get(ctx, ref)
	if result.Err != nil && ref.Indexed && client.IsAnswer(result.Err) { // some devices accept no index
		result = conn.Get(ctx, array)
	}

	switch {
	case result.Err != nil:
		return "", result.Err
	case len(result.Value) == 1:
		return bareDescription(id).slotText(result.Value[0]), nil
	case len(result.Value) == lowestPriority && ref.Indexed: // some devices ignore the index
		return bareDescription(id).slotText(result.Value[priority-1]), nil
	}
	return "", s.Mismatch()
}

// elementOfSlot is the inverse of slotText. It fails for a value that cannot be written exactly.
func (d *description) elementOfSlot(text string) (e wire.Element, ok bool) {
	value, err := model.ParseText(d.value, text)
	if text == `""` {
		value = model.String("")
	}
	if err == nil {
		e, err = d.elementOf(value)
	}
	return e, err == nil && d.slotText(e) == text
}
