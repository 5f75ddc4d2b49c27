package upgrades

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/federation/fleet"
	"banyan/store"
)

// The default and maximum size of the first ring.
const (
	defaultFirst = 3
	maxFirst     = 1000
)

// start begins a roll-out, or continues a running one of the same release.
func (s *Service) start(ctx context.Context, by access.Principal, args controller.Arguments) ([]model.Argument, error) {
	first := int64(defaultFirst)
	if !args["first"].IsNone() {
		first = args["first"].Int64()
	}
	if first < 1 || first > maxFirst {
		return nil, invalid.Input("", "first must be 1 to %d", maxFirst)
	}

	r, err := newRollout(order{
		Signed: signedOf(args), ID: rand.Text(), Author: runas.Encode(s.Tree, s.Router.Decider(), by),
		Sites: cmp.Or(args["sites"].Text(), "/**"), Tags: args["site_tags"].Text(), First: int(first),
	})
	if err != nil {
		return nil, err
	}
	if file := s.missingFile(r); file != "" {
		return nil, invalid.Input("upload it with receive_release, or use `banyan fleet upgrade`", "this node does not have %.200q", file)
	}
	if err := s.Tree.AwaitLoaded(ctx); err != nil {
		return nil, err
	}
	matches := len(s.Fleet.Sites(by, r.selection))
	if matches == 0 { // a mistyped pattern must not replace a running roll-out
		return nil, invalid.Input("check the patterns and tags, and that the sites export their /system", "no site matches")
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	changes := r.takeOver(s.rollout)
	if err := s.commit(ctx, append(changes, record(recordOrder, r.order))...); err != nil {
		return nil, err
	}

	s.rollout = r
	s.offered.Store(r.manifest)
	controller.Signal(s.wake)
	return []model.Argument{stringArgument("version", r.manifest.Version), intArgument("sites", int64(matches))}, nil
}

// takeOver cancels the previous roll-out. If that was running with the same release, r inherits its
// progress: forgetting a trial or an unhealthy site would widen the ring. Otherwise it returns the
// changes that delete that progress.
func (r *rollout) takeOver(before *rollout) (changes []store.Change) {
	if before == nil {
		return nil
	}
	before.cancelWorkers()

	repeats := before.Manifest == r.Manifest && before.Stopped == ""
	if repeats {
		r.ID = before.ID
	}
	for key, target := range before.sites {
		switch {
		case !target.isRecorded():
		case repeats:
			r.sites[key] = &site{progress: target.progress, answered: target.answered, began: target.began, settledAt: target.settledAt}
		default:
			changes = append(changes, store.DeleteRecord{Space: recordSpace, Key: key})
		}
	}
	return changes
}

func (s *Service) stop(ctx context.Context, _ access.Principal, _ controller.Arguments) ([]model.Argument, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.rollout == nil {
		return nil, nil
	}

	s.rollout.Stopped = stoppedByUser
	s.rollout.Failed = model.Root
	s.rollout.cancelWorkers()
	controller.Signal(s.wake)
	return nil, s.commit(ctx, record(recordOrder, s.rollout.order))
}

func (s *Service) status(ctx context.Context, who access.Principal, args controller.Arguments) ([]model.Argument, error) {
	if err := s.Tree.AwaitLoaded(ctx); err != nil {
		return nil, err
	}
	table := &model.Table{}
	for _, name := range []string{"site", "node", "version", "state", "detail"} {
		table.Columns = append(table.Columns, model.Column{Name: name, Type: model.TypeString})
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	var version, stopped string
	if r := s.rollout; r != nil {
		version, stopped = r.manifest.Version, s.stopReason(r)
		s.refreshSites(r)
		for _, target := range r.matched {
			if controller.Sees(s.Router.Decider(), who, &target.System) {
				table.Rows = append(table.Rows, []model.Value{
					model.String(target.Root.String()), model.String(target.Name), model.String(s.Fleet.VersionOf(who, &target.Site)),
					model.String(target.State), model.String(s.detailOf(target, stopped != "")),
				})
			}
		}
	}
	return append(fleet.Paged("sites", table, args), stringArgument("version", version), stringArgument("stopped", stopped)), nil
}

// detailOf returns the text of a site's detail column in the status table.
func (s *Service) detailOf(target *site, stopped bool) string {
	switch offline := s.Fleet.IsOffline(&target.Site); {
	case target.hasFailed(), target.State == stateRefused:
		return target.Detail
	case target.State == stateUpgraded:
		return s.healthProblem(target)
	case target.State == stateTrial && offline:
		return "it is restarting, or has not linked again"
	case target.State == stateTrial && !target.began.IsZero():
		return fmt.Sprintf("for %d min; %s", int(time.Since(target.began).Minutes()), cmp.Or(target.Detail, "it is restarting"))
	case target.State != stateTrial && stopped:
		return "the roll-out has stopped"
	case offline:
		return "it is offline, and catches up when it is back"
	}
	return target.Detail
}
