package router

import (
	"cmp"
	"context"
	"sync"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/internal/command"
	"banyan/model"
	"banyan/proto/modelv1"
	"banyan/store"
)

const (
	// followUpFor is how long a final outcome is polled for. It exceeds the longest confirm_within
	// of a profile.
	followUpFor = 6 * time.Minute

	maxFollowUps = 1024
	// recentFinals is the minimum number of final outcomes that an owner remembers.
	recentFinals = 4096
)

var lookupBackoff = backoff.Policy{First: time.Second, Max: 30 * time.Second}

// followUps fetches the final outcomes of commands that nobody waited for, for the audit log of the
// node where they were given. That node looks the request up like a queued one, which never runs
// it.
type followUps struct {
	slots chan struct{} // one per follow-up that is queued or running
	queue chan followUp

	mu            sync.Mutex // guards the owner's final outcomes
	recent, older map[store.RequestID]*modelv1.CommandReport
}

type followUp struct {
	who access.Principal
	q   Request
	row store.Audit
}

func newFollowUps() *followUps {
	return &followUps{slots: make(chan struct{}, maxFollowUps), queue: make(chan followUp, maxFollowUps)}
}

func (f *followUps) remember(id store.RequestID, final *modelv1.CommandReport) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.recent == nil || len(f.recent) >= recentFinals {
		f.older = f.recent
		f.recent = map[store.RequestID]*modelv1.CommandReport{}
	}
	f.recent[id] = final
}

// latest returns a command's final report if there is one by now, or else the recorded one.
func (f *followUps) latest(id store.RequestID, recorded *modelv1.CommandReport) *modelv1.CommandReport {
	f.mu.Lock()
	defer f.mu.Unlock()
	return cmp.Or(f.recent[id], f.older[id], recorded)
}

// followUp schedules fetching the final outcome of a forwarded command whose report is provisional.
func (r *Router) followUp(ctx context.Context, who access.Principal, q *Request, report *modelv1.CommandReport) {
	if !report.GetProvisional() || who.Link != "" {
		return
	}
	row := r.auditRow(ctx, who, q, "")
	select {
	case r.followUps.slots <- struct{}{}:
		r.followUps.queue <- followUp{who: who, q: *q, row: row}
	default:
		r.recordFinal(ctx, row, notFetched())
	}
}

func notFetched() *modelv1.CommandReport {
	return reportWire(command.Report{Outcome: command.Unknown, Reason: "the final outcome could not be fetched; see the audit log of the device's node"})
}

func (r *Router) runFollowUps(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	for {
		select {
		case <-ctx.Done():
			return nil
		case f := <-r.followUps.queue:
			running.Go(func() {
				defer func() { <-r.followUps.slots }()
				if final := r.fetchFinal(ctx, &f); ctx.Err() == nil {
					r.recordFinal(ctx, f.row, final)
				}
			})
		}
	}
}

// fetchFinal polls the owner until a command's outcome is final, or followUpFor has passed.
func (r *Router) fetchFinal(ctx context.Context, f *followUp) *modelv1.CommandReport {
	ctx, cancel := context.WithTimeout(ctx, followUpFor)
	defer cancel()
	f.q.Look = true
	f.q.Until = model.TimeOf(r.Now().Add(followUpFor))
	for lookup := 1; lookupBackoff.Wait(ctx, lookup); lookup++ {
		attempt, stop := context.WithTimeout(ctx, AttemptTime)
		answer, _ := r.Forward.Forward(attempt, f.who, f.q) // after an error it asks again
		stop()
		if answer.Command != nil && !answer.Command.GetProvisional() {
			return answer.Command
		}
	}
	return notFetched()
}

// recordFinal audits an outcome that has become known after its request had ended.
func (r *Router) recordFinal(ctx context.Context, row store.Audit, final *modelv1.CommandReport) {
	if err := r.commitDetached(ctx, store.Commit{Changes: confirmRows(row, final)}); err != nil {
		r.log.Warn("the outcome of a command could not be recorded", "path", row.Path, "outcome", final.GetOutcome(), "error", err)
	}
}
