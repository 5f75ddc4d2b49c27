package ticketsync

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"banyan/model"
	"banyan/server/internal/workflows/incidents/ticket"
)

// maxMirrorLag is how long a confirmed entry may take to show at this node, while its link is up.
const maxMirrorLag = 5 * time.Minute

func (x *exchange) source(name string) string {
	return cmp.Or(oneLine(name, maxName), "someone") + " in " + x.Product
}

// detectRestore detects that an incident has lost entries, because its node was restored from a
// backup. The ticket is then the newer of the two, so all of it is reported again.
func (x *exchange) detectRestore() {
	t := x.t
	latest := model.Time(0)
	intact := x.t.Latest == 0
	for _, e := range x.detail.GetTimeline() {
		if arrived := timeOf(e.GetArrived()); e.GetIncident() == x.in.GetId() {
			latest = max(latest, arrived)
			intact = intact || arrived == t.Latest
		}
	}
	t.Latest = latest
	if intact {
		return
	}

	if !t.Cancelled { // its status may have moved on to one that reads as resolved
		t.DeskState = stateOpen
	}
	t.Reopened = min(t.Reopened, x.in.GetReopened())
	t.Received, t.shown = nil, nil
	t.Assignee = ""
	t.Reported = 0
}

// receiveComments reports the new comments of the desk's users. The key of a comment is the same for
// every holder. The comments of a provider's desk are never stored where a tenant could get them.
func (x *exchange) receiveComments(ctx context.Context) error {
	if x.customerOf(x.in) != nil {
		return nil
	}

	for _, c := range x.remote.Comments {
		key := digest(8, x.t.ID, c.ID, strconv.FormatInt(c.Time.Unix(), 10))
		if slices.Contains(x.t.Received, key) {
			continue
		}
		if _, own := marksIn(c.Text); own {
			continue
		}

		for i, part := range split(withoutQuotes(printable(c.Text), x.remote.Comments), ticket.MaxComment) {
			news := ticket.News{Key: key + strconv.Itoa(i), Comment: part, Source: x.source(c.Author)}
			if c.Time.Unix() > 0 {
				news.Time = model.TimeOf(c.Time)
			}
			if err := x.report(ctx, x.in.GetId(), news); err != nil {
				return fmt.Errorf("adding a comment to the incident: %w", err)
			}
		}
		x.t.Received = append(x.t.Received, key)
	}
	return nil
}

// receiveAssignee makes a new assignee the owner. An incident keeps its owner if the ticket has none.
func (x *exchange) receiveAssignee(ctx context.Context) error {
	assignee := oneLine(x.remote.Assignee, maxName)
	if !slices.Contains([]string{"", x.t.Assignee, x.in.GetOwner()}, assignee) {
		news := ticket.News{
			Key: digest(8, "owner", assignee, x.in.GetUpdated()), Owner: assignee, Source: x.source(""),
			Reopened: x.t.Reopened, Seen: x.t.Seen,
		}
		if err := x.report(ctx, x.in.GetId(), news); err != nil {
			return fmt.Errorf("assigning the incident: %w", err)
		}
	}
	x.t.Assignee = assignee
	return nil
}

// receiveState reports a reopening or progress. A step back, such as from In Progress to New, is neither.
func (x *exchange) receiveState(ctx context.Context) error {
	t := x.t
	state := x.stateOf(x.remote)
	if state == t.DeskState || x.awaitsReport() {
		return nil
	}

	done := state == stateResolved
	t.Cancelled = done && x.in.GetState() != stateResolved && !x.resolves()
	if t.Cancelled {
		t.Reopened = x.in.GetReopened()
	}
	if ofAnotherTicket := x.remote.MergedInto != "" && !done; t.Cancelled || ofAnotherTicket {
		t.DeskState = state
		return nil
	}

	reopened := t.DeskState == stateResolved && x.in.GetState() == stateResolved
	if reopened {
		state = stateOpen // any progress beyond that follows in the next exchange
		t.Reopened = x.in.GetReopened()
	}

	if reopened || isFurther(state, x.in.GetState()) {
		count := x.reportedStates() + 1
		news := ticket.News{
			Key: digest(8, "state", state, strconv.Itoa(count)), State: state, Source: x.source(x.remote.StatusBy),
			Reopened: t.Reopened, Seen: t.Seen,
		}
		if err := x.report(ctx, x.in.GetId(), news); err != nil {
			return fmt.Errorf("changing the incident's state: %w", err)
		}
		t.Reported = count
		t.ReportedAt = model.TimeOf(x.Now())
	}

	if reopened {
		t.Reopened++
	}
	t.DeskState = state
	return nil
}

// reportedStates counts the changes of state that came from a desk, also those that were overruled.
func (x *exchange) reportedStates() (count int) {
	for _, e := range x.detail.GetTimeline() {
		if e.GetKind() == "state" && e.GetSource() != "" && e.GetIncident() == x.in.GetId() {
			count++
		}
	}
	return count
}

// awaitsReport reports whether this node's mirror still lacks the last reported change of state. It
// gives up after maxMirrorLag, since a node that was restored never shows the entry.
func (x *exchange) awaitsReport() bool {
	return x.reportedStates() < x.t.Reported && x.Now().Sub(x.t.ReportedAt.Std()).Abs() < maxMirrorLag
}
