// Package withdrawal decides what a consumer has to hide or delete of the mounted data that it stores
// beyond the life of a context. It asks the provider, answers the same question for this node's
// consumers, and calls each Store. It also says what a change of an export would withdraw, and carries
// out a purge. It does not empty mirrors: package peering does. See DESIGN.md.
package withdrawal

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/tree"
)

const (
	roundEvery = 10 * time.Second
	// recheckEvery catches changes further down that were not relayed.
	recheckEvery = 24 * time.Hour
)

// Store checks one kind of stored data. It passes what it has below the mounts of a round to Judge,
// and applies the verdicts. After an error the round is repeated.
type Store func(ctx context.Context, round *Round) error

// Config holds the module's dependencies.
type Config struct {
	controller.Env
	Decider func() *access.Decider
	// Links is first called when the node runs.
	Links func() *links.Links
}

// Service tracks withdrawals, both as a provider and as a consumer.
type Service struct {
	cfg       Config
	changed   chan struct{} // capacity 1: an export or a link has changed
	revoked   *Holds        // mounts whose provider has revoked the link, by their IDs
	withdrawn *Holds        // contexts that were withdrawn, by their IDs

	granting  sync.Mutex                 // guards announced, and is held while versions and notices change
	announced map[model.ContextID]string // by link: the versions that its consumer was last notified of

	// Only runRounds uses these.
	stores []Store
	mounts map[*links.Mount]*mountState
}

// New returns the service.
func New(cfg Config) *Service {
	cfg.Log = cfg.Log.Named("withdrawal")
	return &Service{cfg: cfg, changed: make(chan struct{}, 1), revoked: NewHolds("revoked-mounts"), withdrawn: NewHolds("withdrawn-contexts")}
}

// Module registers the service with a node. stores are all the stores other than the mirrors.
func (s *Service) Module(stores ...Store) controller.Module {
	s.stores = append([]Store{s.checkTombstones}, stores...)
	return controller.Module{
		Name: "withdrawal", Observe: s.observe,
		Start: func(ctx context.Context) error {
			return errors.Join(s.revoked.Load(ctx, s.cfg.Store), s.withdrawn.Load(ctx, s.cfg.Store))
		},
		Tasks: []controller.Task{{Name: "withdrawal-grants", Run: s.runGrants}, {Name: "withdrawal", Run: s.runRounds}},
	}
}

func (s *Service) observe(changed []tree.Context, removed []tree.Tombstone) {
	matters := func(kind string) bool { return kind == controller.KindExport || kind == controller.KindLink }
	if slices.ContainsFunc(changed, func(c tree.Context) bool { return matters(c.Schema.Kind) }) ||
		slices.ContainsFunc(removed, func(t tree.Tombstone) bool { return matters(t.Kind) }) {
		controller.Signal(s.changed)
	}
}

func (s *Service) runRounds(ctx context.Context) error {
	ticker := time.NewTicker(roundEvery)
	defer ticker.Stop()
	for failing := false; ; {
		select {
		case <-ctx.Done():
			return nil
		case <-s.cfg.Links().Purged: // a provider may say only once that it has revoked the link
		case <-ticker.C:
		}

		// What was revoked is hidden even if that cannot be stored.
		notStored := s.noteRevocations(ctx)
		err := errors.Join(notStored, s.runRound(ctx))
		if err != nil && !failing && ctx.Err() == nil {
			s.cfg.Log.Warn("withdrawn data cannot be marked or purged; retrying", "error", err)
		}
		failing = err != nil
	}
}
