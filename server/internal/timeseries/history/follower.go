package history

import (
	"context"
	"maps"
	"path/filepath"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/ship"
	"banyan/tree"
)

// Between two refreshes, a follower pauses refreshPauseFactor times as long as it took to read the
// contexts, up to maxRefreshPause.
const (
	refreshPauseFactor = 10
	maxRefreshPause    = 5 * time.Second
)

// Follower is the archive of a cluster member while it is not the leader. It records nothing. Its tree
// has the stored contexts, so that it can apply the leader's budget and retention, and distinguish a
// moved context from a replaced one as the leader does.
type Follower struct {
	env     controller.Env
	archive *archive.Archive

	mu          sync.Mutex // guards the fields below
	revision    model.Revision
	pausedUntil time.Time
	contexts    map[model.Path]tree.Put
}

// NewFollower makes a Follower from Dir, Now, Log and Store. Refresh must succeed before its archive runs.
func NewFollower(env controller.Env) *Follower {
	env.Tree = tree.New(tree.Config{Now: env.Now})
	return &Follower{env: env, archive: archive.New(archive.Config{
		File: filepath.Join(env.Dir, "history.db"), Tree: env.Tree, Now: env.Now, Log: env.Log.Named("history"), Role: ship.Follower,
		Writable: (&History{cfg: Config{Env: env}}).writable, Cutoff: env.Cutoff, OldFormat: oldFormat(&env, true),
	}, followerSettings(nil))}
}

// Archive returns the storage.
func (f *Follower) Archive() *archive.Archive { return f.archive }

func followerSettings(configured map[model.ContextID]configuration) *archive.Settings {
	settings, _ := settingsOf(configured)
	settings.Reaches = func(model.Path) bool { return false }
	return settings
}

// Refresh reads the stored contexts again if they have changed.
func (f *Follower) Refresh(ctx context.Context) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.contexts != nil && f.env.Store.Revision() == f.revision || !backoff.Sleep(ctx, time.Until(f.pausedUntil)) {
		return ctx.Err()
	}
	began, revision := time.Now(), f.env.Store.Revision()
	own, rights, err := f.read(ctx)
	if err != nil {
		return err
	}
	if len(own) == 0 {
		return model.Errorf(model.KindUnavailable, "this member has yet to copy the node's settings")
	}
	f.apply(own, rights)
	f.revision = revision
	f.pausedUntil = time.Now().Add(min(refreshPauseFactor*time.Since(began), maxRefreshPause))
	return nil
}

// read returns the stored contexts, and the saved rights that belong to them.
func (f *Follower) read(ctx context.Context) ([]tree.Put, map[string]string, error) {
	for {
		rights, err := runas.AllSaved(ctx, f.env.Store)
		if err != nil {
			return nil, nil, err
		}
		own, err := f.env.Store.Own(ctx)
		if err != nil {
			return nil, nil, err
		}
		if after, err := runas.AllSaved(ctx, f.env.Store); err != nil || maps.Equal(rights, after) {
			return own, rights, err
		}
	}
}

// apply makes the follower's tree equal to the stored contexts, and reconfigures the archive if needed.
func (f *Follower) apply(own []tree.Put, rights map[string]string) {
	contexts := make(map[model.Path]tree.Put, len(own))
	configured := map[model.ContextID]configuration{}
	var puts []tree.Put
	var removals []tree.Removal
	reconfigure := false
	for _, put := range own {
		put.Number = 0
		contexts[put.Path] = put
		if put.Path.Parent() == folder {
			configured[put.ID] = configuration{
				tree.Context{ID: put.ID, Path: put.Path, Schema: put.Schema, Settings: put.Settings}, runas.ParseSaved(rights[put.Path.String()]),
			}
		}
		if old, known := f.contexts[put.Path]; !known || old.ID != put.ID || old.Version != put.Version {
			puts = append(puts, put)
			reconfigure = reconfigure || put.Path.Parent() == folder
		}
	}

	for path, old := range f.contexts {
		if contexts[path].ID != old.ID {
			removals = append(removals, tree.Removal{Path: path})
			reconfigure = reconfigure || path.Parent() == folder
		}
	}
	f.env.Tree.Apply(puts, removals)
	if len(puts) > 0 && len(removals) > 0 {
		f.archive.FollowMoves()
	}
	f.contexts = contexts
	if reconfigure {
		f.archive.Configure(followerSettings(configured))
	}
}

// roleOf returns the role of a running node's archive in its cluster.
func roleOf(env *controller.Env) archive.Role {
	if env.Cluster != nil {
		return ship.Leader
	}
	return ship.Single
}
