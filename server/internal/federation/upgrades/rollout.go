package upgrades

import (
	"context"
	"encoding/json"
	"time"

	"banyan/internal/release"
	"banyan/model"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/federation/fleet"
	"banyan/store"
)

// A roll-out is stored as one record for the order, and one for each site that has begun a trial or
// has the version.
const (
	recordSpace = "rollout"
	recordOrder = "order"
	sitePrefix  = "site "
)

// order is what an administrator has asked for.
type order struct {
	release.Signed
	ID      string `json:"id"`
	Author  string `json:"author"`
	Sites   string `json:"sites"`
	Tags    string `json:"tags"`
	First   int    `json:"first"`
	Stopped string `json:"stopped,omitempty"` // the reason
	// Failed is the /system of the site whose failed trial stopped the roll-out, or the root if none.
	Failed model.Path `json:"failed,omitzero"`
}

const stoppedByUser = "an administrator has stopped it"

// rollout is an order that is being carried out.
type rollout struct {
	order
	manifest  *release.Manifest
	author    *runas.Author
	selection fleet.Selection

	sites   map[string]*site // by the key of their record
	matched []*site          // at the last listing, in path order
	visible []fleet.Site     // all sites that the author sees, matched or not
	listAt  time.Time
}

// progress is the stored state of a site's upgrade.
type progress struct {
	State    string `json:"state"`
	Detail   string `json:"detail,omitempty"`
	Platform string `json:"platform"`
	Down     int    `json:"down"` // devices and links that were down before its upgrade
}

func (p *progress) hasFailed() bool { return p.State == stateRolledBack || p.State == stateMissing }

// isRecorded reports whether the state must be stored to survive a restart. For other states, the
// site can be asked again.
func (p *progress) isRecorded() bool {
	return p.State == stateTrial || p.State == stateUpgraded || p.hasFailed()
}

// site is one node in a roll-out. Its times are from the monotonic clock.
type site struct {
	fleet.Site
	progress

	cancel    context.CancelFunc // of the worker that is talking to it, or nil
	pollAt    time.Time          // zero until it has been asked
	answered  time.Time          // when it last answered
	began     time.Time          // when its trial began
	settledAt time.Time          // when its health can be judged after its last restart
}

func siteKey(node model.NodeID) string { return sitePrefix + node.String() }

func newRollout(o order) (r *rollout, err error) {
	r = &rollout{order: o, sites: map[string]*site{}}
	if r.manifest, err = o.Parse(); err != nil {
		return nil, err
	}
	if r.author, err = runas.Parse(o.Author); err != nil {
		return nil, err
	}
	r.selection, err = fleet.NewSelection(o.Sites, o.Tags)
	return r, err
}

// cancelWorkers cancels all workers, without changing the state of any site.
func (r *rollout) cancelWorkers() {
	for _, target := range r.sites {
		if target.cancel != nil {
			target.cancel()
		}
	}
}

func (s *Service) load(ctx context.Context) error {
	raw, found, err := s.Store.Record(ctx, recordSpace, recordOrder)
	if err != nil || !found {
		return err
	}
	var o order
	if err := json.Unmarshal(raw, &o); err != nil {
		return err
	}
	if s.rollout, err = newRollout(o); err != nil {
		return err
	}

	s.offered.Store(s.rollout.manifest)
	return s.Store.Records(ctx, recordSpace, sitePrefix, func(key string, value []byte) error {
		s.rollout.sites[key] = &site{answered: time.Now()}
		return json.Unmarshal(value, &s.rollout.sites[key].progress)
	})
}

func record(key string, value any) store.Change {
	raw, _ := json.Marshal(value) // texts and numbers always encode
	return store.PutRecord{Space: recordSpace, Key: key, Value: raw}
}

func (s *Service) commit(ctx context.Context, changes ...store.Change) error {
	if len(changes) == 0 {
		return nil
	}
	_, err := s.Commits.Do(context.WithoutCancel(ctx), store.Commit{Changes: changes})
	return err
}

// advance stores a site's progress, and stops the roll-out if it has failed. s.mu must be held.
func (s *Service) advance(ctx context.Context, r *rollout, target *site, next progress) error {
	var changes []store.Change
	switch {
	case r != s.rollout:
		return context.Canceled
	case next == target.progress:
		return nil
	case next.isRecorded():
		changes = append(changes, record(siteKey(target.Node), next))
	case target.isRecorded():
		changes = append(changes, store.DeleteRecord{Space: recordSpace, Key: siteKey(target.Node)})
	}

	if next.hasFailed() && r.Stopped == "" { // stop even if the commit below fails
		r.Stopped = "a site has failed its trial, because " + next.Detail // omits the site, which readers may not be allowed to see
		r.Failed = target.System.Path
		r.cancelWorkers()
	}
	if next.hasFailed() {
		s.Log.Warn("a site has failed its trial", "site", target.Root, "version", r.manifest.Version, "cause", next.Detail)
		changes = append(changes, record(recordOrder, r.order))
	}
	if err := s.commit(ctx, changes...); err != nil {
		return err
	}

	switch {
	case next.State == stateTrial && target.State != stateTrial:
		target.began, target.answered = time.Now(), time.Now()
	case next.State == stateUpgraded && target.State == stateTrial:
		target.settledAt = time.Now().Add(min(settleTime, time.Since(target.began)))
	}
	target.progress = next
	return nil
}
