package fleet

import (
	"context"
	"slices"

	"banyan/internal/batchid"
	"banyan/internal/settingsfile"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/fleet/trial"
)

// attempt is one background call that applies a plan at a site. Its results are valid once done is
// closed.
type attempt struct {
	done    chan struct{}
	request [16]byte // the ID of its last batch, if that is on trial
	created creations
	named   settingsfile.Names // what it may have set; see plan.named
	report  trial.Report
	err     error
}

func (a *attempt) ended() bool {
	select {
	case <-a.done:
		return true
	default:
		return false
	}
}

// isTransient reports whether a site's refusal is likely to be temporary.
func isTransient(err error) bool {
	kind := model.KindOf(err)
	return kind == model.KindConflict || kind == model.KindUnavailable || controller.Unknown(err)
}

// start runs an attempt in the background.
func (r *reconciler) start(ctx context.Context, a *assignment, p *progress, request [16]byte, run func(context.Context, *attempt) error) {
	running := &attempt{done: make(chan struct{}), request: request, created: creations{}}
	p.running, p.version = running, a.version
	p.tries++
	r.applying++
	r.wait.Go(func() {
		defer controller.Signal(r.wake)
		defer close(running.done)
		ctx, cancel := context.WithTimeout(ctx, applyTimeout)
		defer cancel()
		running.err = run(ctx, running)
	})
}

// apply sends the first batches of a plan to a site in order, and records what they create and set.
func (r *reconciler) apply(ctx context.Context, a *assignment, s *site, p *plan, count int, running *attempt) error {
	batches := p.batches[:count]
	batch := a.batch()
	for i, edits := range batches {
		q := router.Request{ID: batch.Next(), Op: controller.OpApply, Edits: slices.Clone(edits)}
		if isOnTrial := running.request != [16]byte{}; isOnTrial && i == len(batches)-1 {
			q.ID = running.request
		}
		if a.enforce {
			q.Document = []byte(batchid.Enforced)
		}
		done, err := r.cfg.Router.Execute(ctx, a.author.Principal, q)
		if i == p.fileBatch && (err == nil || controller.Unknown(err)) {
			running.named = p.named
		}
		if err != nil {
			return r.explainRefusal(err)
		}
		r.awaitCreated(ctx, s, edits, done.Revision, running.created)
	}
	return nil
}
