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
	"banyan/server/internal/federation/fleet"
	"banyan/tree"
)

const (
	callTimeout = time.Minute
	// minPollInterval is the minimum time between two polls of a site. slowPollInterval applies once
	// it has refused or is upgraded.
	minPollInterval  = 3 * time.Second
	slowPollInterval = time.Hour
	maxDetail        = 500
)

// worker talks to one site, without holding the lock.
type worker struct {
	*Service
	r       *rollout
	target  *site
	system  tree.Context
	refusal string // why the site must not take this step; empty if it may
}

// reply is a site's answer to an offer.
type reply struct{ state, detail, platform string }

func (s *Service) startWorker(ctx context.Context, r *rollout, target *site, workers *sync.WaitGroup, job func(*worker, context.Context) (reply, error)) {
	versionOf := func(site *fleet.Site) string { return s.Fleet.VersionOf(r.author.Principal, site) }
	w := &worker{s, r, target, target.System, s.stepProblem(r.manifest.Version, &target.Site, r.visible, versionOf)}
	ctx, cancel := context.WithCancel(ctx)
	target.cancel = cancel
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

	got, err := w.offer(ctx, functionCheck)
	if got.state == stateReady && w.refusal != "" {
		got.state, got.detail = stateRefused, w.refusal
	}
	return got, err
}

func (w *worker) offer(ctx context.Context, function string) (reply, error) {
	arguments := []model.Argument{stringArgument("manifest", w.r.Manifest), stringArgument("signature", w.r.Signature), stringArgument("rollout", w.r.ID)}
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
	if err := d.deliver(ctx, &w.system); err != nil {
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
	w.target.Detail = fmt.Sprintf("%d %% of the program is at %s", percent, node)
}

// recordTrial stores the trial before the install call, so that a site which never answers again
// keeps its place in the ring.
func (w *worker) recordTrial(ctx context.Context, platform string) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	return w.advance(ctx, w.r, w.target, progress{State: stateTrial, Platform: platform, Down: w.target.DownNow})
}

// finish stores the outcome of the worker's job, and schedules the site's next poll.
func (w *worker) finish(ctx context.Context, got reply, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()

	target, next := w.target, w.target.progress
	switch {
	case err == nil:
		target.answered = time.Now()
		next.State = got.state
		next.Detail = got.detail
		next.Platform = got.platform
	case target.isRecorded(): // only the site can say that this has changed
	case isTransient(err):
		next.State = statePending
		next.Detail = "it will be tried again: " + err.Error()
	default:
		next.State, next.Detail = stateRefused, err.Error()
	}
	next.Detail = controller.Clip(next.Detail, maxDetail)
	if !target.isRecorded() {
		next.Down = target.DownNow
	}

	if w.advance(ctx, w.r, target, next) != nil && !target.isRecorded() {
		target.State = statePending
	}
	target.cancel = nil
	target.pollAt = time.Now().Add(target.pollInterval())
}

// pollInterval returns the time until the next poll. A site is also polled whenever it reconnects.
func (target *site) pollInterval() time.Duration {
	switch target.State {
	case stateRefused, stateUpgraded:
		return slowPollInterval
	case stateTrial:
		return minPollInterval + min(time.Since(target.began)/20, 15*time.Second)
	}
	return minPollInterval
}

func isTransient(err error) bool {
	return controller.Unknown(err) || model.KindOf(err) == model.KindUnavailable || errors.Is(err, context.Canceled)
}
