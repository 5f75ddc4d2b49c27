package sites

import (
	"context"
	"maps"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/core/tags"
	"banyan/store"
	"banyan/tree"
)

const (
	advanceEvery = 2 * time.Second
	orForce      = "; widen the exports on the way, or repeat the move with --force"
	orExtend     = "; --dry-run says why. Extend the patterns or their authors' rights, or repeat the move with --force"
	orSetThere   = "; set it at the region, which must export /system and /mounts, or repeat the move with --force"
)

var awaitingJoin = moveStatus{state: stateWaiting, detail: "the site has not arrived through the region yet"}

// runMoves advances the moves until ctx ends.
func (s *Service) runMoves(ctx context.Context) error {
	for s.cfg.Tree.AwaitLoaded(ctx) == nil && ctx.Err() == nil {
		var again <-chan time.Time
		for _, m := range s.moves.all() {
			s.advance(ctx, m.From)
			again = time.After(advanceEvery)
		}
		select {
		case <-again:
		case <-s.moves.wake:
		case <-ctx.Done():
		}
	}
	return nil
}

// advance takes a move as far as it can go now.
func (s *Service) advance(ctx context.Context, from model.Path) {
	s.moves.working.Lock()
	defer s.moves.working.Unlock()
	m, there := s.moves.at(from)
	if !there {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, finishTimeout)
	defer cancel()

	if !m.Switched {
		m.status = s.trySwitch(ctx, &m)
	}
	if m.Switched && s.finish(ctx, &m) && s.forgetMove(ctx, &m) == nil {
		s.cfg.Log.Info("a site has moved below a region", "from", m.From, "to", m.To)
		return
	}
	s.moves.put(&m)
}

func blocked(detail string) moveStatus { return moveStatus{state: stateBlocked, detail: detail} }

// trySwitch switches to the new path if nothing is lost by that.
func (s *Service) trySwitch(ctx context.Context, m *siteMove) moveStatus {
	by, err := runas.Parse(m.By)
	if err != nil || !by.Present(s.cfg.Tree, s.cfg.Router.Decider(), m.To, "") {
		return blocked("the user who prepared it no longer has access; repeat the move")
	}
	link, mount, err := s.movableAt(by.Principal, m.From)
	if err != nil {
		return blocked(router.ReasonOf(err) + "; repeat or cancel the move")
	}
	if _, peer, _ := s.cfg.Links.Provider(link.Path.Base()); peer != m.Site {
		return blocked("another site is mounted at the old path; cancel the move")
	}
	if status, waits := s.obstacle(ctx, by.Principal, m); waits {
		return status
	}

	if err := s.cfg.Router.CheckRestrictions(ctx, by.Principal, s.subtreeOf(m), m.Rights); err != nil {
		return blocked(router.ReasonOf(err))
	}

	s.learnAuthors(ctx, m)
	if err := s.cfg.History.Remember(ctx); err != nil {
		return blocked(router.ReasonOf(err))
	}
	switched := *m
	switched.Switched = true
	err = s.cfg.Router.FollowWith(ctx, by.Principal, s.subtreeOf(m), m.Rights, []store.Change{
		store.Audit{
			Who: audit.Text(by.Principal.Chain.String()), From: "the node itself", Operation: "move", Path: m.From.String(),
			What: audit.Text("to " + m.To.String() + ", removing " + link.Path.String()), Outcome: audit.OutcomeDone,
		},
		store.Remove{Target: store.ByID(mount.ID), Expected: mount.Version},
		store.Remove{Target: store.ByID(link.ID)},
		switched.record(),
	})
	if err != nil {
		return blocked(router.ReasonOf(err))
	}
	m.Switched = true
	return moveStatus{state: stateFinishing}
}

// obstacle returns the reason to keep the old link, if there is one.
func (s *Service) obstacle(ctx context.Context, who access.Principal, m *siteMove) (_ moveStatus, found bool) {
	first, taken := s.firstAt(m.To)
	switch {
	case !taken && s.cfg.Now().After(m.Expires):
		return blocked("the invitation has expired; repeat the move"), true
	case !taken:
		return awaitingJoin, true
	case !passes(first.Route, m.Site):
		return blocked("another node is at the new path; retire it at the region, and move the site to another path, where it inherits nothing of that node"), true
	case s.isCutOff(m.To):
		return moveStatus{state: stateWaiting, detail: "the way through the region is not up"}, true
	case len(s.cfg.Router.Ledger.OpenFor(m.From)) > 0:
		return blocked("requests are queued for the old path; banyan requests lists them"), true
	case m.Force:
		return moveStatus{}, false
	case s.isCutOff(m.From):
		return blocked("the old link is down, so the two ways cannot be compared; wait, or repeat the move with --force"), true
	}
	if tag := s.lostSiteTag(who, m); tag != "" {
		return blocked("the site would lose its tag " + tag + orSetThere), true
	}
	if setting := s.lostRestriction(m); setting != "" {
		return blocked("the site's mount would lose its setting " + setting + orSetThere), true
	}
	if behind := s.cfg.Router.LeftBehind(ctx, who, s.subtreeOf(m), m.Rights); len(behind) > 0 {
		return moveStatus{stateBlocked, "would no longer cover the site" + orExtend, behind}, true
	}
	return s.compareRoutes(ctx, who, m)
}

// lostSiteTag returns the key of a tag that this node has given the mount point itself, and that the new one lacks.
func (s *Service) lostSiteTag(who access.Principal, m *siteMove) string {
	reader := tags.NewReader(s.cfg.Tree, s.cfg.Router.Decider(), who)
	before := reader.At(m.From)
	after := reader.At(m.To)
	sources := reader.Sources(m.From)
	for _, key := range slices.Sorted(maps.Keys(before)) {
		if sources[key] == m.From.String() && before[key] != after[key] {
			return key
		}
	}
	return ""
}

func (s *Service) isCutOff(path model.Path) bool {
	overlay, stale := s.cfg.Tree.Staleness(path)
	return stale && overlay.Before == 0
}

// compareRoutes finds something that this node gets over the old link, but not through the region.
func (s *Service) compareRoutes(ctx context.Context, who access.Principal, m *siteMove) (_ moveStatus, found bool) {
	contexts, _ := s.cfg.Tree.Snapshot(m.From)
	move := s.subtreeOf(m)
	twinOf := func(c *tree.Context) tree.Context {
		path, _ := move.NewPath(c.Path)
		twin, _ := s.cfg.Tree.Lookup(path)
		return twin
	}
	for i := range contexts {
		old := &contexts[i]
		if twin := twinOf(old); twin.ID != old.ID {
			return moveStatus{stateBlocked, "does not arrive through the region" + orForce, []tree.Context{*old}}, true
		} else if entriesOf(twin.Schema) < entriesOf(old.Schema) {
			return moveStatus{stateBlocked, "arrives through the region without its secrets or other entries" + orForce, []tree.Context{*old}}, true
		}
	}

	// An export grants one right for everything, so checking one ordinary context is enough.
	at := slices.IndexFunc(contexts, func(c tree.Context) bool { return s.cfg.Kinds.IsDevice(c.Schema.Kind) || c.Schema.Kind == "devices" })
	if at < 0 {
		return moveStatus{}, false
	}
	old, twin := contexts[at], twinOf(&contexts[at])
	before, knownBefore := s.grantedOn(ctx, who, &old)
	after, knownAfter := s.grantedOn(ctx, who, &twin)
	if !knownBefore || !knownAfter {
		return moveStatus{state: stateWaiting, detail: "a node on the way has not said which right it grants"}, true
	}
	return blocked("the way through the region grants " + after.String() + " instead of " + before.String() + orForce), after < before
}

func entriesOf(s *model.Schema) int {
	return len(s.Settings) + len(s.Variables) + len(s.Functions) + len(s.Events)
}

// grantedOn returns the lowest right that the nodes on the way to a context grant.
func (s *Service) grantedOn(ctx context.Context, who access.Principal, c *tree.Context) (right model.Right, known bool) {
	hops := s.cfg.Links.Explain(ctx, who, model.Address{Path: c.Path}, model.RightView, c.Route)
	right, known = model.RightAdminister, len(hops) > 0
	for _, hop := range hops {
		right, known = min(right, hop.Has), known && hop.Known
	}
	return right, known
}
