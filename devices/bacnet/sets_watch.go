package bacnet

import (
	"context"
	"hash/crc32"
	"slices"
	"time"

	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// watchEvery is how often the set values are compared with what polls have read. That takes no request.
const watchEvery = 2 * time.Second

// checkpoint changes whenever the device may have restarted.
type checkpoint struct {
	session   *session
	restarted string
}

// checkpoint is called with mu held.
func (d *device) checkpoint(s *session) checkpoint { return checkpoint{s, d.heartbeat.restarted} }

// bootOf hashes an encoded time of restart. It returns 0 for a device that has none.
func bootOf(restarted string) uint32 { return crc32.ChecksumIEEE([]byte(restarted)) }

// watchSets finds the values that the device has lost.
func (d *device) watchSets(ctx context.Context, out publisher) time.Duration {
	var list setValues
	d.locked(func() { list = d.state.Sets.all() })
	if len(list) == 0 {
		return idle
	}

	pause := watchEvery
	for _, set := range list {
		if s, o := d.needsCheck(set); o != nil && d.checkSet(ctx, out, s, o, set) != nil {
			pause = verifyEvery // the polls report it
		}
	}
	return pause
}

// needsCheck returns the session and the object if a set value needs to be read again, and else nil.
func (d *device) needsCheck(set setValue) (*session, *object) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s, o := d.session, d.objects[set.Object]
	switch {
	case s == nil || !s.polled || d.heartbeat.isHalted():
		return nil, nil
	case o == nil || o.firstRead.IsZero() || o.unresponsive:
		return nil, nil
	case !o.hasSlot(set.Priority) || d.hasOverride(set):
		return nil, nil
	}

	present := digest(o.slotAt(set.Priority)) == set.Value
	sameBoot := set.Boot != 0 && set.Boot == bootOf(d.heartbeat.restarted)
	settled := present && (sameBoot || set.checked == d.checkpoint(s))
	if set.Alert != "" {
		settled = !present
	}
	if settled {
		return nil, nil
	}
	return s, o
}

// hasOverride reports whether a timed override is in a value's slot. The caller holds mu.
func (d *device) hasOverride(set setValue) bool {
	return slices.ContainsFunc(d.overrides.list, override{Object: set.Object, Priority: set.Priority}.sharesSlot)
}

// checkSet reads a set value again. It reads the time of the last restart afterwards, since a poll may
// not have noticed the restart yet.
func (d *device) checkSet(ctx context.Context, out publisher, s *session, o *object, set setValue) error {
	now, err := d.reread(ctx, out, s, o)
	if err != nil || !now.hasSlot(set.Priority) {
		return err
	}
	var restarted client.Result
	if ref := (client.Ref{Object: s.Device, Property: wire.TimeOfDeviceRestart}); slices.Contains(s.heartbeatRefs, ref) {
		restarted = s.Get(ctx, ref)
	}
	if restarted.Err != nil {
		return restarted.Err
	}

	if err := d.commanding.Take(ctx); err != nil { // a command under way may be why it differs
		return err
	}
	defer d.commanding.Free()
	d.mu.Lock()
	defer d.mu.Unlock()
	slot := now.slotAt(set.Priority)
	if slices.Contains(d.state.Sets.all(), set) && !d.hasOverride(set) && slot == o.slotAt(set.Priority) {
		d.evaluateSet(s, set, slot, bootOf(string(wire.Encode(restarted.Value...))))
	}
	return nil
}

// evaluateSet keeps a set value, forgets it or raises its alert, depending on what its slot holds. The
// caller holds mu.
func (d *device) evaluateSet(s *session, set setValue, slot string, boot uint32) {
	present := digest(slot) == set.Value
	tellsRestarts := boot != 0 && set.Boot != 0
	switch {
	// Somebody else has written it again.
	case set.Alert != "" && present:
		d.forgetSet(set.Object, set.Priority)
		return
	case set.Alert != "":
		return
	case present:
		set.Boot, set.checked = boot, d.checkpoint(s)
	case tellsRestarts && boot != set.Boot:
		set.Alert = alertRestart
	// An empty slot, or an outage, is the only sign of this device's restart.
	case !tellsRestarts && (slot == "" || set.checked.session != s):
		set.Alert = alertGone
	// Another workstation or the device's program has changed it, as they may.
	default:
		d.queueEvent(set.Object, &eventSetLost, model.SeverityInfo, d.nameSet(set)+" was set by Banyan, and has been changed at the device")
		d.forgetSet(set.Object, set.Priority)
		return
	}

	if set.Alert != "" {
		d.queueEvent(set.Object, &eventSetLost, model.SeverityWarning, d.nameSet(set)+" "+setAlertTexts[set.Alert])
	}
	d.addSet(set)
}
