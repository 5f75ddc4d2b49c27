package fleet

import (
	"context"
	"slices"

	"banyan/server/internal/federation/fleet/rollout"
)

// isStaged decides whether an assignment's current version goes out in rings. Unless its setting says,
// that is decided once for each change, so that enforcing and catching up stay immediate.
func (r *reconciler) isStaged(ctx context.Context, a *assignment, sites []*site, claims *claims, records map[string]string) bool {
	st, before := r.stagings[a.id.String()], r.unstaged[a.id]
	sameVersion := before != nil && before.version == a.version
	switch {
	case !a.staged.IsNone():
		return a.staged.Bool()

	// The roll-out is that of this version, or is unfinished and needs this version to be tried too.
	case st != nil && (st.Rollout.Version == a.version || !st.Rollout.Proven):
		return true

	// It has begun to go out at once, perhaps before the node's start.
	case sameVersion && before.text == a.text:
		return false
	case r.loaded[a.id].assignment == nil && st == nil && r.hasReachedAny(a, sites):
		return false

	case r.affectsMany(a, sites, claims, records):
		if sameVersion { // it selects further sites, for which it is not a proven version
			delete(r.unstaged, a.id)
		}
		return true
	}
	return st != nil && !r.endStaging(ctx, a.id.String())
}

func (r *reconciler) hasReachedAny(a *assignment, sites []*site) bool {
	return slices.ContainsFunc(sites, func(s *site) bool { return r.applied[target{a.id, s.Node}.key()] == a.version })
}

// affectsMany reports whether a version changes more sites that could go first than the first ring has.
func (r *reconciler) affectsMany(a *assignment, sites []*site, claims *claims, records map[string]string) bool {
	if len(sites) <= rollout.FirstSites {
		return false
	}

	affected := 0
	for _, s := range sites {
		mayGoFirst := r.isManaged(a, s) && r.canTry(a, s) && r.cfg.CheckApproved(s.system.Path) == nil
		if !mayGoFirst || r.hasVersion(a, s, records) {
			continue
		}
		next := r.progress[target{a.id, s.Node}].ofNext()
		if r.replan(a, s, next, true, claims) == nil && len(next.plan.batches) > 0 {
			affected++
		}
	}
	return affected > rollout.FirstSites
}
