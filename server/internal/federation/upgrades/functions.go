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

const (
	defaultFirst = 3
	maxFirst     = 1000
)

// start begins a roll-out, or goes on with a running one of the same release.
func (s *Service) start(ctx context.Context, by access.Principal, given controller.Arguments) ([]model.Argument, error) {
	first := int64(defaultFirst)
	if !given["first"].IsNone() {
		first = given["first"].Int64()
	}
	if first < 1 || first > maxFirst {
		return nil, invalid.Input("", "first must be 1 to %d", maxFirst)
	}

	r, err := newRollout(order{
		Signed: signedOf(given), ID: rand.Text(), Author: runas.Encode(s.Tree, by),
		Sites: cmp.Or(given["sites"].Text(), "/**"), Tags: given["site_tags"].Text(), First: int(first),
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
	changes := r.succeed(s.rollout)
	if err := s.commit(ctx, append(changes, record(recordOrder, r.order))...); err != nil {
		return nil, err
	}

	s.rollout = r
	s.offered.Store(r.manifest)
	controller.Signal(s.wake)
	return []model.Argument{named("version", r.manifest.Version), counted("sites", int64(matches))}, nil
}

// succeed takes over what still holds of the roll-out before, and returns the deletion of the rest. Repeating
// a running one must not forget a trial or an unhealthy site, or it would widen the ring.
func (r *rollout) succeed(before *rollout) (changes []store.Change) {
	if before == nil {
		return nil
	}
	before.cancelWorkers()

	repeats := before.Manifest == r.Manifest && before.Stopped == ""
	if repeats {
		r.ID = before.ID
	}
	for key, at := range before.sites {
		switch {
		case !at.isRecorded():
		case repeats:
			r.sites[key] = &site{progress: at.progress, answered: at.answered, began: at.began, settledAt: at.settledAt}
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

func (s *Service) status(ctx context.Context, who access.Principal, given controller.Arguments) ([]model.Argument, error) {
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
		version, stopped = r.manifest.Version, s.obstacle(r)
		s.list(r)
		for _, at := range r.matched {
			if controller.Sees(s.Router.Decider(), who, &at.System) {
				table.Rows = append(table.Rows, []model.Value{
					model.String(at.Root.String()), model.String(at.Name), model.String(s.Fleet.VersionOf(who, &at.Site)),
					model.String(at.State), model.String(s.detailOf(at, stopped != "")),
				})
			}
		}
	}
	return append(fleet.Paged("sites", table, given), named("version", version), named("stopped", stopped)), nil
}

func (s *Service) detailOf(at *site, stopped bool) string {
	switch offline := s.Fleet.IsOffline(&at.Site); {
	case at.hasFailed(), at.State == stateRefused:
		return at.Detail
	case at.State == stateUpgraded:
		return s.ailmentOf(at)
	case at.State == stateTrial && offline:
		return "it is restarting, or has not linked again"
	case at.State == stateTrial && !at.began.IsZero():
		return fmt.Sprintf("for %d min; %s", int(time.Since(at.began).Minutes()), cmp.Or(at.Detail, "it is restarting"))
	case at.State != stateTrial && stopped:
		return "the roll-out has stopped"
	case offline:
		return "it is offline, and catches up when it is back"
	}
	return at.Detail
}
