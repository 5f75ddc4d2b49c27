package devices

import (
	"context"
	"errors"
	"fmt"

	"banyan/internal/command"
	"banyan/internal/net/egress"
)

// maxConfirmations limits how many commands of one device can await confirmation at once.
const maxConfirmations = 256

// target is what a write or a call acts on.
type target struct {
	child string // the path below the device; empty for the device itself
	name  string // of the variable or function
	write bool
}

func (t target) String() string {
	verb := "call "
	if t.write {
		verb = "write "
	}
	if t.child == "" {
		return verb + t.name
	}
	return verb + t.child + ":" + t.name
}

// overlaps reports whether one command can undo the other. A function of a child is assumed to
// affect all variables of that child.
func (t target) overlaps(other target) bool {
	callsChild := t.child != "" && (!t.write || !other.write)
	return t == other || callsChild && t.child == other.child
}

// confirmation is the wait for one command's effect.
type confirmation struct {
	target target
	cancel context.CancelCauseFunc
}

var (
	errSuperseded = errors.New("a later command followed before the device had shown this one")
	errStopped    = errors.New("the device was stopped or changed before it had shown the value")
)

// confirm determines whether a successful write or call took effect on the device. It waits only
// if the caller asked for confirmation. It closes the guard when the driver no longer needs to
// publish.
func (l *instance) confirm(ctx context.Context, to target, guard *publishGuard) {
	tracker := command.From(ctx)
	if to.write && tracker.Report().Outcome == "" {
		command.Unverifiable(ctx, "the driver does not read it back")
	}
	report := tracker.Report()
	if report.Outcome != "" {
		l.supersede(to)
	}

	wanted := tracker.Confirm || tracker.Later != nil
	if !report.Provisional || !wanted {
		guard.setClosed(true)
		return
	}
	if !tracker.Confirm {
		ctx = context.WithoutCancel(ctx)
	}

	call, err := l.startConfirmation(ctx, to, guard)
	if err != nil {
		guard.setClosed(true)
		tracker.GiveUp(err.Error())
	} else if tracker.Confirm && !l.wait(ctx, call) {
		guard.setClosed(true)
		tracker.GiveUp("the device hangs")
	}
}

// supersede cancels the confirmation of earlier commands on the same target. Otherwise they would
// be reported as not followed by the device.
func (l *instance) supersede(to target) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for c := range l.confirmations {
		if c.target.overlaps(to) {
			c.cancel(errSuperseded)
		}
	}
}

// startConfirmation waits for the command's effect in a separate driver call, so that the device
// is not closed meanwhile.
func (l *instance) startConfirmation(ctx context.Context, to target, guard *publishGuard) (*driverCall, error) {
	ctx, cancel := context.WithCancelCause(egress.With(ctx, l.egress))
	c := &confirmation{target: to, cancel: cancel}
	end := func() {
		cancel(nil)
		guard.setClosed(true)
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.confirmations, c)
	}

	l.mu.Lock()
	if l.confirmations == nil {
		l.confirmations = map[*confirmation]struct{}{}
	}
	l.confirmations[c] = struct{}{}
	full := len(l.confirmations) > maxConfirmations
	l.mu.Unlock()
	if full {
		end()
		return nil, fmt.Errorf("it was sent but not checked, because %d other commands are being checked", maxConfirmations)
	}

	call, err := l.startCall(func() { cancel(errStopped) }, "confirm "+to.String(), func() error {
		defer end()
		tracker := command.From(ctx)
		defer tracker.GiveUp("the driver failed unexpectedly") // the outcome is still open only after a panic
		if report := tracker.Await(ctx); !tracker.Confirm {
			tracker.Later(report)
		}
		return nil
	})
	if err != nil {
		end()
		return nil, errStopped
	}
	return call, nil
}
