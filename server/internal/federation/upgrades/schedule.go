package upgrades

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/fleet"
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
			s.runPass(ctx, r, &workers)
			s.failed.Store(r.Failed)
			if why := s.stopReason(r); why != "" && why != stoppedByUser {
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

// stopReason says why no further site may begin its upgrade. It returns "" if they may.
func (s *Service) stopReason(r *rollout) string {
	switch {
	case r.Stopped != "":
		return r.Stopped
	case !s.hasAuthor(r):
		return "the user who started it no longer has the right"
	case slices.ContainsFunc(r.matched, func(target *site) bool { return target.State == stateReady }) && s.missingFile(r) != "":
		return "this machine does not have the release's files, so start it again"
	}
	return ""
}

// hasAuthor reports whether the user who started a roll-out still has the right to run it.
func (s *Service) hasAuthor(r *rollout) bool {
	d := s.Router.Decider()
	return r.author.Present(s.Tree, d, controller.SystemPath, controller.KindNode) && Screen(d, r.author.Principal, functionStart) == nil
}

// missingFile returns the name of a program of the release that this node lacks, or "".
func (s *Service) missingFile(r *rollout) string {
	for _, p := range r.manifest.Programs {
		if !s.files.Has(p.Gzip) {
			return p.File
		}
	}
	return ""
}

// refreshSites lists the matching sites again if that is due. That walks the tree, so it is
// throttled to 1 % of the time.
func (s *Service) refreshSites(r *rollout) {
	began := time.Now()
	if began.Before(r.listAt) {
		return
	}

	r.visible = s.Fleet.Sites(r.author.Principal, fleet.AllSites)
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

// runPass polls the sites that are due, and starts the upgrades that the ring allows.
func (s *Service) runPass(ctx context.Context, r *rollout, workers *sync.WaitGroup) {
	if !s.hasAuthor(r) {
		return
	}
	s.refreshSites(r)

	asking := countOf(r.matched, func(target *site) bool { return target.cancel != nil && target.State != stateSending })
	for _, target := range r.matched {
		if target.State == stateTrial && time.Since(target.answered) > missingAfter {
			next := target.progress
			next.State = stateMissing
			next.Detail = "it has not answered for 30 minutes of its trial"
			_ = s.advance(ctx, r, target, next) // the next pass tries again
		}
		if s.isDue(r, target) && asking < maxWorkers {
			asking++
			s.startWorker(ctx, r, target, workers, (*worker).ask)
		}
	}

	// A site that has not answered yet may be on trial.
	unasked := slices.ContainsFunc(r.matched, func(target *site) bool { return target.cancel != nil && target.pollAt.IsZero() })
	if !unasked && s.stopReason(r) == "" {
		s.admit(ctx, r, workers)
	}
}

// isDue reports whether a site should be polled now.
func (s *Service) isDue(r *rollout, target *site) bool {
	if s.Fleet.IsOffline(&target.Site) {
		target.pollAt = time.Time{} // it may come back with another key or version
		return false
	}

	switch {
	case target.cancel != nil, time.Now().Before(target.pollAt):
		return false
	case target.State == stateTrial, target.State == stateMissing:
		return true
	case target.State == stateUpgraded:
		return s.Fleet.VersionOf(r.author.Principal, &target.Site) != r.manifest.Version
	}
	return r.Stopped == "" && (target.State == statePending || target.State == stateRefused)
}

// admit starts the upgrades that the ring allows. It begins with the sites that are furthest away,
// because a region's failure would cut off those below it.
func (s *Service) admit(ctx context.Context, r *rollout, workers *sync.WaitGroup) {
	tallies := map[string]rings.Tally{}
	var ready []*site
	for _, target := range r.matched {
		t := tallies[target.Platform]
		switch {
		case target.State == stateSending, target.State == stateTrial, time.Now().Before(target.settledAt):
			t.UnderWay++
		case target.State == stateUpgraded && s.healthProblem(target) != "":
			t.Unhealthy++
		case target.State == stateUpgraded:
			t.Healthy++
		case target.State == stateReady && target.cancel == nil && !s.Fleet.IsOffline(&target.Site):
			ready = append(ready, target)
		}
		tallies[target.Platform] = t
	}
	slices.SortStableFunc(ready, func(a, b *site) int { return cmp.Compare(len(b.System.Route), len(a.System.Route)) })

	sending := countOf(r.matched, func(target *site) bool { return target.State == stateSending })
	for _, target := range ready {
		t := tallies[target.Platform]
		target.Detail = cmp.Or(t.Admits(r.First), r.conflictOf(target))
		if target.Detail != "" || sending >= maxWorkers {
			continue
		}

		sending++
		t.UnderWay++
		tallies[target.Platform] = t
		target.State = stateSending
		s.startWorker(ctx, r, target, workers, (*worker).upgrade)
	}
}

// conflictOf says why a site must wait for another node, or returns "". A region and its sites must
// not be on trial together, because the restart of one would fail the trial of the other.
func (r *rollout) conflictOf(target *site) string {
	for _, other := range r.matched {
		underWay := other.State == stateSending || other.State == stateTrial
		if underWay && (target.Root.Contains(other.Root) || other.Root.Contains(target.Root)) {
			return "a node above or below it is being upgraded"
		}
	}
	return ""
}

// healthProblem says why an upgraded site is not healthy. It returns "" if it is.
func (s *Service) healthProblem(target *site) string {
	switch {
	case s.Fleet.IsOffline(&target.Site):
		return "it is offline"
	case target.DownNow > target.Down:
		return "more of its devices or links are down than before"
	}
	return ""
}

func countOf(all []*site, counts func(*site) bool) (n int) {
	for _, target := range all {
		if counts(target) {
			n++
		}
	}
	return n
}
