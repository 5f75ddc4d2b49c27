package upgrades

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

const (
	callTimeout = time.Minute
	// askSoon is the least time between two questions to a site, and askLater that after a refusal.
	askSoon   = 3 * time.Second
	askLater  = time.Hour
	maxDetail = 500
)

// worker talks to one site, without holding the lock.
type worker struct {
	*Service
	r      *rollout
	at     *site
	system tree.Context
}

// reply is a site's answer to an offer.
type reply struct{ state, detail, platform string }

func (s *Service) startWorker(ctx context.Context, r *rollout, at *site, workers *sync.WaitGroup, job func(*worker, context.Context) (reply, error)) {
	w := &worker{s, r, at, at.System}
	ctx, cancel := context.WithCancel(ctx)
	at.cancel = cancel
	workers.Go(func() {
		defer controller.Signal(s.wake)
		defer cancel()
		got, err := job(w, ctx)
		if err != nil {
			err = cmp.Or(ctx.Err(), err)
		}
		w.finish(ctx, got, err)
	})
}

func (w *worker) ask(ctx context.Context) (reply, error) {
	if w.system.Schema.FunctionIndex(functionCheck) < 0 {
		return reply{state: stateRefused, detail: "its version has no upgrades through links, or its export hides the functions of /system"}, nil
	}
	return w.offer(ctx, functionCheck)
}

func (w *worker) offer(ctx context.Context, function string) (reply, error) {
	arguments := []model.Argument{named("manifest", w.r.Manifest), named("signature", w.r.Signature), named("rollout", w.r.ID)}
	results, err := w.call(ctx, w.r.author.Principal, w.system.Path, function, arguments)
	got := reply{results["state"].Text(), results["detail"].Text(), controller.Clip(results["platform"].Text(), 100)}
	if err == nil && !slices.Contains([]string{stateReady, stateTrial, stateUpgraded, stateRefused, stateRolledBack}, got.state) {
		err = model.Errorf(model.KindUnsupported, "it answers with the unknown state %.40q", got.state)
	}
	return got, err
}

func (w *worker) upgrade(ctx context.Context) (reply, error) {
	got, err := w.ask(ctx) // it may have waited for days
	if err != nil || got.state != stateReady {
		return got, err
	}

	d := &delivery{w.Service, w.r.author.Principal, w.r.manifest.Programs[got.platform].Gzip, w.showProgress}
	if err := d.to(ctx, &w.system); err != nil {
		return got, err
	}
	if err := w.recordTrial(ctx, got.platform); err != nil {
		return got, err
	}
	return w.offer(ctx, functionInstall)
}

func (w *worker) showProgress(node string, percent int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.at.Detail = fmt.Sprintf("%d %% of the program is at %s", percent, node)
}

// recordTrial comes first, so that a site which never answers again keeps its place in the ring.
func (w *worker) recordTrial(ctx context.Context, platform string) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	return w.advance(ctx, w.r, w.at, progress{State: stateTrial, Platform: platform, Down: w.at.DownNow})
}

func (w *worker) finish(ctx context.Context, got reply, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()

	at, next := w.at, w.at.progress
	switch {
	case err == nil:
		at.answered = time.Now()
		next.State = got.state
		next.Detail = got.detail
		next.Platform = got.platform
	case at.isRecorded(): // only the site can say that this has changed
	case isTransient(err):
		next.State, next.Detail = statePending, "it will be tried again: "+err.Error()
	default:
		next.State, next.Detail = stateRefused, err.Error()
	}
	next.Detail = controller.Clip(next.Detail, maxDetail)
	if !at.isRecorded() {
		next.Down = at.DownNow
	}

	if w.advance(ctx, w.r, at, next) != nil && !at.isRecorded() {
		at.State = statePending
	}
	at.cancel = nil
	at.askAt = time.Now().Add(at.pause())
}

// pause is the time until the next question. A site is also asked whenever it comes back.
func (at *site) pause() time.Duration {
	switch at.State {
	case stateRefused, stateUpgraded:
		return askLater
	case stateTrial:
		return askSoon + min(time.Since(at.began)/20, 15*time.Second)
	}
	return askSoon
}

func isTransient(err error) bool {
	return controller.Unknown(err) || model.KindOf(err) == model.KindUnavailable || errors.Is(err, context.Canceled)
}
