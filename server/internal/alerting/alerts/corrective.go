package alerts

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/corrective"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/router"
)

const actionTimeout = 30 * time.Second

// dueAction is a corrective action that runs once its transition is committed.
type dueAction struct {
	lifecycle.Due
	in      *instance
	serial  uint64 // of the transition, which must be committed first
	skipped string // why it must not run
}

// planAction queues the corrective action for a transition, if there is one.
func (e *engine) planAction(in *instance, trigger string) {
	d, r := in.def, in.Record
	if d.actions[trigger] == nil || !d.running() || in.lacksVariable() {
		return
	}

	action := dueAction{Due: lifecycle.Due{Alert: r.ID, Trigger: trigger}, in: in, serial: e.serial}
	d.actedAt = slices.DeleteFunc(d.actedAt, func(t model.Time) bool { return !e.within(t, d.actionWindow) })
	switch {
	case r.ShelvedUntil > e.now:
		action.skipped = "the alert is shelved"
	case !r.Maintenance.IsRoot():
		action.skipped = "the alert is in maintenance"
	case r.Labels[LabelAfterUpgrade] != "":
		action.skipped = "the alert is new with the upgrade of the node"
	case len(d.actedAt) >= d.actionLimit:
		action.skipped = fmt.Sprintf("the limit of %d in %s is reached", d.actionLimit, d.actionWindow)
	default:
		d.actedAt = append(d.actedAt, e.now)
		r.Due = append(slices.Clone(r.Due), action.Due)
	}
	e.due = append(e.due, action)
}

// runActions carries out corrective actions until ctx ends. Those of one alert run in order, and
// a slow device holds up no other alert.
func (e *engine) runActions(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	busy := map[*instance]bool{} // guarded by e.mu
	for {
		select {
		case <-e.actionDue:
		case <-ctx.Done():
			return nil
		}

		e.lock()
		due := e.due
		e.due = nil
		for _, a := range due {
			d := a.in.def
			action, by := d.actions[a.Trigger], d.author
			switch {
			case d.removed || a.in.Record == nil:
			case a.serial > e.committed || busy[a.in]:
				e.due = append(e.due, a)
			case a.skipped != "":
				e.finishAction(a, "skipped: "+a.skipped)
			case action == nil || by == nil || !d.running():
				e.finishAction(a, "skipped: the definition has changed")
			case !by.acting().present(e.Tree, e.Router.Decider(), d.path, KindDefinition):
				e.finishAction(a, "skipped: the definition's author has left; save it again to take it over")
			default:
				busy[a.in] = true
				running.Go(func() {
					outcome := action.Text + ": done"
					if err := e.execute(ctx, by.acting().Principal, action, a); ctx.Err() != nil {
						return // it is still due at the next start
					} else if err != nil {
						outcome = action.Text + ": failed: " + err.Error()
					}
					e.lock()
					defer e.mu.Unlock()
					delete(busy, a.in)
					e.finishAction(a, outcome)
				})
			}
		}
		e.mu.Unlock()
	}
}

func (e *engine) finishAction(a dueAction, outcome string) {
	if r := a.in.Record; r != nil && !a.in.def.removed {
		r.Due = slices.DeleteFunc(slices.Clone(r.Due), func(d lifecycle.Due) bool { return d == a.Due })
		r.Note(e.step(a.in, nil), lifecycle.Entry{Alert: a.Alert, Kind: lifecycle.ActionRun, Text: lifecycle.Shorten(outcome, lifecycle.MaxMessageBytes)})
	}
}

// execute sends an action through the router like any request of its author. The request's ID
// follows from the occurrence, so that the retry after a crash does not act twice.
func (e *engine) execute(ctx context.Context, who access.Principal, action *corrective.Action, due dueAction) (err error) {
	id := sha256.Sum256([]byte(due.Alert + " " + due.Trigger))
	q := router.Request{ID: [16]byte(id[:16]), Op: action.Op, Path: action.Address.Path, Name: action.Address.Name}
	if action.Relative {
		if q.Path, err = due.in.path.Join(q.Path); err != nil {
			return err
		}
	}

	c, there := e.Tree.Lookup(q.Path)
	if !there || !(&author{Principal: who}).may(e.Router.Decider(), access.Entity{Path: c.Path, Kind: c.Schema.Kind}, model.RightView) {
		return access.NotFound(action.Op.String(), model.Address{Path: q.Path, Name: q.Name})
	}
	if q.Value, q.Arguments, err = action.Typed(c.Schema); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, actionTimeout)
	defer cancel()
	_, err = e.Router.Execute(ctx, who, q)
	return err
}
