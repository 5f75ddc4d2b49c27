package upgrades

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/upgrades/rings"
)

const (
	passEvery = 2 * time.Second
	// maxWorkers limits the sites that are being asked, and separately those that are being sent the program.
	maxWorkers = 16
	// settleTime lets an upgraded site poll its devices before its health counts.
	settleTime = time.Minute
	// missingAfter is well beyond the time in which a site rolls itself back.
	missingAfter = 30 * time.Minute
)

func (s *Service) run(ctx context.Context) error {
	var workers sync.WaitGroup
	defer workers.Wait()

	expiry := time.Tick(time.Hour)
	for s.Tree.AwaitLoaded(ctx) == nil && ctx.Err() == nil {
		var again <-chan time.Time
		problem := s.Host.Problem

		s.mu.Lock()
		if r := s.rollout; r != nil {
			again = time.After(passEvery)
			s.pass(ctx, r, &workers)
			s.failed.Store(r.Failed)
			if why := s.obstacle(r); why != "" && why != stoppedByUser {
				problem = fmt.Sprintf("the roll-out of %s has stopped: %s (Fleet in the console, or banyan fleet upgrade, shows the sites)", r.manifest.Version, why)
			}
		}
		s.mu.Unlock()

		system, _ := s.Tree.Lookup(controller.SystemPath)
		s.PublishText(&system, variableProblem, problem)
		select {
		case <-again:
		case <-s.wake:
		case <-expiry:
			s.files.Expire()
		case <-ctx.Done():
		}
	}
	return nil
}

// obstacle says why no further site may begin, or is empty.
func (s *Service) obstacle(r *rollout) string {
	switch {
	case r.Stopped != "":
		return r.Stopped
	case !s.hasAuthor(r):
		return "the user who started it no longer has the right"
	case slices.ContainsFunc(r.matched, func(at *site) bool { return at.State == stateReady }) && s.missingFile(r) != "":
		return "this machine does not have the release's files, so start it again"
	}
	return ""
}

func (s *Service) hasAuthor(r *rollout) bool {
	d := s.Router.Decider()
	return r.author.Present(s.Tree, d, controller.SystemPath, controller.KindNode) && Screen(d, r.author.Principal, functionStart) == nil
}

func (s *Service) missingFile(r *rollout) string {
	for _, p := range r.manifest.Programs {
		if !s.files.Has(p.Gzip) {
			return p.File
		}
	}
	return ""
}

// list finds the sites again if that is due. It walks the tree, and so takes at most 1 % of the time.
func (s *Service) list(r *rollout) {
	began := time.Now()
	if began.Before(r.listAt) {
		return
	}

	r.matched = nil
	for _, found := range s.Fleet.Sites(r.author.Principal, r.selection) {
		key := siteKey(found.Node)
		if r.sites[key] == nil {
			r.sites[key] = &site{progress: progress{State: statePending}}
		}
		r.sites[key].Site = found
		r.matched = append(r.matched, r.sites[key])
	}
	r.listAt = time.Now().Add(max(time.Second, 100*time.Since(began)))
}

// pass asks the sites that are due, and admits those whose turn has come.
func (s *Service) pass(ctx context.Context, r *rollout, workers *sync.WaitGroup) {
	if !s.hasAuthor(r) {
		return
	}
	s.list(r)

	asking := countOf(r.matched, func(at *site) bool { return at.cancel != nil && at.State != stateSending })
	for _, at := range r.matched {
		if at.State == stateTrial && time.Since(at.answered) > missingAfter {
			next := at.progress
			next.State, next.Detail = stateMissing, "it has not answered for 30 minutes of its trial"
			_ = s.advance(ctx, r, at, next) // the next pass tries again
		}
		if s.isDue(r, at) && asking < maxWorkers {
			asking++
			s.startWorker(ctx, r, at, workers, (*worker).ask)
		}
	}

	// A site that has not answered yet may be on trial.
	unasked := slices.ContainsFunc(r.matched, func(at *site) bool { return at.cancel != nil && at.askAt.IsZero() })
	if !unasked && s.obstacle(r) == "" {
		s.admit(ctx, r, workers)
	}
}

func (s *Service) isDue(r *rollout, at *site) bool {
	if s.Fleet.IsOffline(&at.Site) {
		at.askAt = time.Time{} // it may come back with another key or version
		return false
	}

	switch {
	case at.cancel != nil, time.Now().Before(at.askAt):
		return false
	case at.State == stateTrial, at.State == stateMissing:
		return true
	case at.State == stateUpgraded:
		return s.Fleet.VersionOf(r.author.Principal, &at.Site) != r.manifest.Version
	}
	return r.Stopped == "" && (at.State == statePending || at.State == stateRefused)
}

// admit begins with the sites that are furthest away, because a region's failure would cut off those below it.
func (s *Service) admit(ctx context.Context, r *rollout, workers *sync.WaitGroup) {
	tallies := map[string]rings.Tally{}
	var ready []*site
	for _, at := range r.matched {
		t := tallies[at.Platform]
		switch {
		case at.State == stateSending, at.State == stateTrial, time.Now().Before(at.settledAt):
			t.UnderWay++
		case at.State == stateUpgraded && s.ailmentOf(at) != "":
			t.Unhealthy++
		case at.State == stateUpgraded:
			t.Healthy++
		case at.State == stateReady && at.cancel == nil && !s.Fleet.IsOffline(&at.Site):
			ready = append(ready, at)
		}
		tallies[at.Platform] = t
	}
	slices.SortStableFunc(ready, func(a, b *site) int { return cmp.Compare(len(b.System.Route), len(a.System.Route)) })

	sending := countOf(r.matched, func(at *site) bool { return at.State == stateSending })
	for _, at := range ready {
		t := tallies[at.Platform]
		at.Detail = cmp.Or(t.Admits(r.First), r.conflictOf(at))
		if at.Detail != "" || sending >= maxWorkers {
			continue
		}

		sending++
		t.UnderWay++
		tallies[at.Platform] = t
		at.State = stateSending
		s.startWorker(ctx, r, at, workers, (*worker).upgrade)
	}
}

// conflictOf keeps a region and its sites from being on trial together, where one would fail the other.
func (r *rollout) conflictOf(at *site) string {
	for _, other := range r.matched {
		underWay := other.State == stateSending || other.State == stateTrial
		if underWay && (at.Root.Contains(other.Root) || other.Root.Contains(at.Root)) {
			return "a node above or below it is being upgraded"
		}
	}
	return ""
}

// ailmentOf says why an upgraded site is not healthy, or is empty.
func (s *Service) ailmentOf(at *site) string {
	switch {
	case s.Fleet.IsOffline(&at.Site):
		return "it is offline"
	case at.DownNow > at.Down:
		return "more of its devices or links are down than before"
	}
	return ""
}

func countOf(all []*site, counts func(*site) bool) (n int) {
	for _, at := range all {
		if counts(at) {
			n++
		}
	}
	return n
}
