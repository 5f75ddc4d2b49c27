package bacnet

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
)

// maxReplaced is the size, as JSON, of the longest text that an override puts back.
const maxReplaced = 200

// predecessor is what a slot held before the first of consecutive overrides.
type predecessor struct {
	Replaced string `json:"replaced,omitempty"` // a slotText; empty if the slot was free
	Withheld bool   `json:"withheld,omitempty"` // the node does not put it back; a user has to decide
}

func sizeAsJSON(text string) int {
	encoded, _ := json.Marshal(text) // any text can be
	return len(encoded)
}

// digest shortens a slotText to a hash. A short text is returned as it is.
func digest(text string) string {
	if sizeAsJSON(text) <= maxOverrideValue {
		return text
	}
	return fmt.Sprintf("a text (#%.6x)", sha256.Sum256([]byte(text)))
}

// findPredecessor finds out whose value a command replaces, and what the end of the command would put
// back. The caller holds mu.
func (d *device) findPredecessor(c *writeCommand) {
	slot := override{Object: c.object.id, Priority: c.priority}
	for _, timed := range d.overrides.list {
		if timed.sharesSlot(slot) && (!c.slotKnown || timed.owns(c.replaced)) {
			c.own, c.predecessor = true, timed.predecessor
			c.endsOverride = true
			return
		}
	}

	if set, found := d.state.Sets.find(slot.Object, slot.Priority); found && set.Alert == "" {
		c.own = !c.slotKnown || set.Value == digest(c.replaced)
	}
	value, exact := c.desc.elementOfSlot(c.replaced)
	switch {
	case c.replaced == "", isPulse(c.desc.typ, value):
	case !exact, sizeAsJSON(c.replaced) > maxReplaced:
		c.predecessor = predecessor{digest(c.replaced), true}
	default:
		isLock := c.desc.typ != wire.AccessDoor && d.isDoor(c.object.id) // either of its states may open the door
		c.predecessor = predecessor{c.replaced, isLock || c.desc.switchesOn(value)}
	}
}

// switchesOn reports whether a value starts an output's equipment, or unlocks a door.
func (d *description) switchesOn(value wire.Element) bool {
	state, _ := value.Unsigned()
	switch {
	case d.role != output || !d.hasStates():
		return false
	case !d.isMultiState():
		return state != 0
	}

	isOff := func(name string) bool {
		return slices.Contains([]string{"off", "stop", "stopped"}, strings.ToLower(name))
	}
	hasOff := slices.ContainsFunc(slices.Collect(maps.Values(d.names)), isOff)
	return hasOff && !isOff(d.names[state]) || strings.EqualFold(d.names[state], "on")
}

// restores says what happens at a command's end time, if it has one.
func (c *writeCommand) restores() string {
	switch earlier := c.desc.formatSlot(c.predecessor.Replaced); {
	case c.until.IsZero():
		return ""
	case c.predecessor.Replaced == "" && !c.slotKnown:
		return fmt.Sprintf("priority %d is released, because what it holds could not be read", c.priority)
	case c.predecessor.Replaced == "":
		return fmt.Sprintf("priority %d is released", c.priority)
	case c.isPulse():
		return fmt.Sprintf("%s does not return, because the device releases priority %d after this command", earlier, c.priority)
	case c.predecessor.Replaced == c.written():
		return fmt.Sprintf("%s stays at priority %d", earlier, c.priority)
	case c.predecessor.Withheld:
		return fmt.Sprintf("priority %d is released, and an alert asks a person whether to write %s again", c.priority, earlier)
	default:
		return fmt.Sprintf("%s returns at priority %d", earlier, c.priority)
	}
}

// ending is what the end of an override does to its slot.
type ending int

const (
	endRelease ending = iota
	endRestore
	endLeave
)

// ending chooses the action from what the slot holds at the end time.
func (o override) ending(slot string) ending {
	switch {
	// Somebody has released it, or the device has lost it together with what it replaced.
	case slot == "":
		return endRelease
	// Nothing needs to be written.
	case slot == o.Replaced:
		return endRestore
	case !o.owns(slot):
		return endLeave
	case o.Replaced == "" || o.Withheld:
		return endRelease
	}
	return endRestore
}

var errNotRestored = errors.New("the device has confirmed the earlier value, but still shows the override")

// endSlot puts back or releases an override's slot. The caller holds commanding.
func (d *device) endSlot(ctx context.Context, out publisher, s *session, timed override) (ending, error) {
	c := &writeCommand{object: &object{id: timed.Object}, desc: bareDescription(timed.Object), priority: timed.Priority, value: wire.Null()}
	slot, err := s.readSlot(ctx, timed.Object, timed.Priority)
	c.replaced, c.slotKnown = slot, err == nil

	// Writing blindly could erase another's value, so that is only for an array that was never readable.
	wasRead := timed.Seen || timed.Replaced != ""
	if err != nil && wasRead && !client.IsAny(err, wire.ErrUnknownProperty) {
		return 0, fmt.Errorf("%s: %w", wire.PriorityArray, err)
	}

	end := timed.ending(slot)
	if end == endRestore {
		c.value, _ = c.desc.elementOfSlot(timed.Replaced) // findPredecessor has checked it
	}
	switch done := c.slotKnown && (slot == "" || slot == timed.Replaced); {
	case done, end == endLeave:
		return end, nil
	case timed.Returned:
		return end, errNotRestored
	}
	if err := s.deliver(ctx, c); err != nil || !c.slotKnown {
		return end, err
	}

	switch now, err := s.readSlot(ctx, timed.Object, timed.Priority); {
	case err == nil && now != slot:
		return end, nil
	case end == endRestore:
		returned := timed
		returned.Returned = true
		_ = d.editOverrides(ctx, out, func(other override) bool { return other == timed }, returned) // or it is saved later
		return end, errNotRestored
	case err != nil:
		return end, err
	}
	return end, errNotReleased()
}
