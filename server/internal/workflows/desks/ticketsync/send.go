package ticketsync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/workflows/desks/preset"
)

// alertIntervals is how many times CommentInterval a comment waits if it has only alerts.
const alertIntervals = 10

var errDropped = errors.New("the desk accepted a comment but does not show it; let its account add and read comments, and hand the incident over again")

var errIgnored = errors.New("the desk ignored the change of status")

// sentKinds are the kinds of entries that go to the desk.
var sentKinds = []string{"opened", "note", "state", "owner", "severity", "title", kindAlert, "merged", "unmerged", "escalated"}

// unsent returns the entries that the ticket lacks, in the order of their arrival.
func (x *exchange) unsent() (entries []*apiv1.IncidentEntry) {
	for _, e := range x.detail.GetTimeline() {
		wanted := slices.Contains(sentKinds, e.GetKind()) || isOfAlert(e) && x.wantsChanges()
		goesOut := wanted && e.GetSource() == ""
		if goesOut && timeOf(e.GetArrived()) > x.t.Sent[e.GetIncident()] {
			entries = append(entries, e)
		}
	}
	slices.SortStableFunc(entries, func(a, b *apiv1.IncidentEntry) int {
		return cmp.Compare(timeOf(a.GetArrived()), timeOf(b.GetArrived()))
	})
	return entries
}

// wantsChanges reports whether changes of alerts are sent to the ticket. A closed ticket gets none.
func (x *exchange) wantsChanges() bool { return x.t.DeskState != stateResolved }

// advanceToMarks moves the send position to the entries that the marks in the ticket's comments name.
// Nothing else moves it, so after a lost response, a failover or a change of holder, sending
// continues from what the desk really has.
func (x *exchange) advanceToMarks() {
	var marks []string
	for _, c := range x.remote.Comments {
		found, _ := marksIn(c.Text)
		marks = append(marks, found...)
	}

	if x.t.Sent == nil {
		x.t.Sent = map[string]model.Time{}
	}
	for _, e := range x.detail.GetTimeline() {
		if timeOf(e.GetArrived()) > x.t.Sent[e.GetIncident()] && slices.Contains(marks, markOf(e)) {
			x.t.Sent[e.GetIncident()] = timeOf(e.GetArrived())
			x.t.Write = writeSettled
		}
	}
}

// sendEntries adds one comment with unsent entries, if one is due.
func (x *exchange) sendEntries(ctx context.Context) error {
	t := x.t
	entries := x.unsent()
	switch {
	case len(entries) == 0, x.remote.Final, t.Cancelled:
		t.Write = writeSettled
		return nil
	case t.Write == writeAccepted:
		return errDropped
	case x.writeMayAppear():
		return t.writeErr
	}

	if due := t.commented.Add(x.commentDelay(entries)); time.Now().Before(due) {
		t.dueBy(due)
		return nil
	}

	text := comment(entries, x.detail)
	if err := x.sendOnce(ctx, "adding a comment", func() error { return x.Desk.Comment(ctx, cmp.Or(x.remote.MergedInto, t.ID), text) }); err != nil {
		return err
	}
	t.commented = time.Now()

	err := x.fetch(ctx)
	if len(x.unsent()) > 0 {
		t.dueBy(time.Now())
	}
	return err
}

func (x *exchange) commentDelay(entries []*apiv1.IncidentEntry) time.Duration {
	switch {
	case x.in.GetState() == stateResolved && x.t.DeskState != stateResolved: // the last ones before it is closed
		return 0
	case slices.ContainsFunc(entries, func(e *apiv1.IncidentEntry) bool { return !isOfAlert(e) }):
		return x.CommentInterval
	}
	return alertIntervals * x.CommentInterval
}

// editable reports whether the ticket is open, and about this incident alone.
func (x *exchange) editable() bool {
	return x.t.DeskState != stateResolved && !x.remote.Final && x.remote.MergedInto == ""
}

// sendTitle updates the ticket only when the incident's title changes, so that the desk's users can
// write their own.
func (x *exchange) sendTitle(ctx context.Context) error {
	title := oneLine(x.in.GetTitle(), maxLine)
	x.t.Title = cmp.Or(x.t.Title, title) // another holder created the ticket
	if title == x.t.Title || !x.editable() {
		return nil
	}

	if err := x.Desk.SetTitle(ctx, x.t.ID, preset.Draft{Reference: x.t.referenceAt(x.t.Generation), Title: title}); err != nil {
		return fmt.Errorf("setting the subject: %w", err)
	}
	x.t.Title = title
	return nil
}

// sendPriority updates the ticket only when the severity changes, so that the desk's users can set
// their own priority.
func (x *exchange) sendPriority(ctx context.Context) error {
	priority := x.priorityOf(x.in)
	if priority == "" || priority == x.t.Priority || !x.editable() {
		return nil
	}

	if err := x.Desk.SetPriority(ctx, x.t.ID, priority); err != nil {
		return fmt.Errorf("setting the priority %s: %w", priority, err)
	}
	x.t.Priority = priority
	return nil
}

// sendState closes, reopens or advances the ticket.
func (x *exchange) sendState(ctx context.Context) error {
	t := x.t
	unreported := x.stateOf(x.remote) != t.DeskState
	if unreported || x.awaitsReport() || x.in.GetUnknown() {
		return nil
	}

	state := x.nearest(x.in.GetState())
	var err error
	switch done := t.DeskState == stateResolved; {
	case done && state != stateResolved:
		err = x.reopen(ctx, state)
		if t.ID == "" {
			return err
		}
	case !x.editable():
	case state == stateResolved:
		if len(x.unsent()) > 0 {
			return nil
		}
		err = x.setStatus(ctx, x.moveTo(state))
	case x.in.GetState() != t.State && isFurther(state, t.DeskState):
		err = x.setStatus(ctx, x.moveTo(state))
	}

	// Even if its status lags, the ticket reflects the incident if both are resolved or both are not.
	if agrees := (t.DeskState == stateResolved) == (state == stateResolved); agrees {
		t.Reopened = x.in.GetReopened()
		t.Seen = timeOf(x.in.GetUpdated())
	}
	if err == nil {
		t.State = x.in.GetState()
	}
	return err
}

// reopen gives an unresolved incident an open ticket: the same one if the desk allows that.
func (x *exchange) reopen(ctx context.Context, state string) error {
	t := x.t
	switch {
	// The desk has cancelled the ticket for this same fault, and would do so again.
	case t.Cancelled && x.in.GetReopened() <= t.Reopened:
		return nil
	case t.Cancelled, x.remote.Final, x.remote.MergedInto != "":
	default:
		move := x.moveTo(stateOpen)
		move.Statuses = slices.Concat(x.Statuses[state], x.Statuses[stateOpen], x.Statuses[stateAcknowledged])
		if err := x.setStatus(ctx, move); !errors.Is(err, preset.ErrNoTransition) && !errors.Is(err, errIgnored) {
			return err
		}
	}
	t.replace()
	return x.save(ctx, t)
}

// setStatus reads the ticket back, since a workflow can ignore a change without an error.
func (x *exchange) setStatus(ctx context.Context, move preset.Move) error {
	t := x.t
	if t.unreachable == move.Stage { // each retry would repeat the detour, and notify the desk's users
		move.Via = nil
	}
	t.Moving = true
	if err := x.save(ctx, t); err != nil {
		return err
	}

	err := x.Desk.SetStatus(ctx, t.ID, move)
	if errors.Is(err, preset.ErrNoTransition) {
		t.unreachable = move.Stage
	}
	if err != nil {
		return fmt.Errorf("setting the status: %w", err)
	}
	if err := x.fetch(ctx); err != nil {
		return err
	}
	t.Moving = false
	t.unreachable = ""

	reached := x.stateOf(x.remote)
	if reached == t.DeskState {
		return fmt.Errorf("%w from %s to %s; allow it in the workflow, or make it by hand", errIgnored, x.remote.Status, move.Statuses[0])
	}
	if closedMeanwhile := reached == stateResolved && move.Stage != preset.StageDone; !closedMeanwhile {
		t.DeskState = reached
	}
	return nil
}
