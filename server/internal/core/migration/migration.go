package migration

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/store"
	"banyan/tree"
)

// changesPerCommit bounds a commit. The changes of one context are never split.
const changesPerCommit = 5000

// Config is what the migration needs of a node.
type Config struct {
	controller.Env
	// NewRun has the changes that add this version to the node's history, if it has not run before.
	NewRun []store.Change
	// Shapes knows the contexts that have variables beyond those of their kind.
	Shapes Shapes
}

// Shapes adapts the schema of a kind to a context with variables of its own.
type Shapes interface {
	// Fits reports whether the context can keep its schema.
	Fits(c *tree.Context, kind *model.Schema) bool
	// KeepShape returns the kind's schema with the context's variables.
	KeepShape(c *tree.Context, kind *model.Schema) *model.Schema
	// KeepValues reads the latest values of a context. The result puts them back after it was rebound.
	KeepValues(c *tree.Context) (restore func())
}

// Migration migrates the contexts of one node.
type Migration struct {
	cfg     Config
	waiting bool // Start has left values to write
}

// New makes the migration of a node.
func New(cfg Config) *Migration { return &Migration{cfg: cfg} }

// Module finishes the migration in a cluster. The node calls Start itself, before any module starts.
func (m *Migration) Module() controller.Module {
	return controller.Module{Name: "migration", Tasks: []controller.Task{{Name: "migration", Run: m.finish}}}
}

// Start gives this version's schemas to the own contexts. It also writes what the steps say, unless the
// release before may run the node again.
func (m *Migration) Start(ctx context.Context) error {
	e, mayWrite := m.evidence(ctx), m.mayWrite(ctx)
	secrets := sync.OnceValues(func() (map[model.ContextID][]string, error) {
		return m.cfg.Store.SecretsSet(context.WithoutCancel(ctx))
	})
	groups := [][]store.Change{m.missingPlaces()}
	var restores []func()
	for _, c := range controller.OwnWhere(m.cfg.Tree, m.mayChange) {
		p := e.planFor(&c, kindOf(&c))
		changes := m.create(p.additions)
		schema := m.cfg.Kinds[kindOf(&c)].Schema
		mayWrite := mayWrite && m.cfg.Store.CheckSetting(c.ID, "") == nil // a damaged setting would pass for an unset one
		var err error
		if !mayWrite {
			m.waiting = m.waiting || len(p.writes) > 0
			if schema, err = p.interim(schema); err != nil {
				return err
			}
		}

		if c.Schema.Hash == schema.Hash || m.cfg.Shapes.Fits(&c, schema) {
			schema = c.Schema
		} else {
			set, err := secrets()
			if err != nil {
				return err
			}
			if err := p.checkNothingLost(&c, set[c.ID], schema); err != nil {
				return err
			}
			schema = m.cfg.Shapes.KeepShape(&c, schema)
			restores = append(restores, m.cfg.Shapes.KeepValues(&c))
			changes = append(changes, store.PutSchema{Schema: schema}, store.Rebind{Target: controller.Target(&c), Schema: schema.Hash})
		}
		if writes := p.writesFor(schema); mayWrite && len(writes) > 0 {
			changes = append(changes, store.Set{Target: controller.Target(&c), Settings: writes, Schema: schema})
		}
		groups = append(groups, changes)
	}

	if err := m.commit(ctx, groups); err != nil {
		return err
	}
	for _, restore := range restores {
		restore()
	}
	return nil
}

// mayWrite reports whether no earlier release can run the node any more.
func (m *Migration) mayWrite(ctx context.Context) bool {
	if m.cfg.Cluster != nil {
		return releases.ClusterRuns(ctx, m.cfg.Store, releases.Current)
	}
	return m.cfg.Releases.Shared() == nil
}

// mayChange reports whether a context has a known kind, and either another schema or steps.
func (m *Migration) mayChange(c *tree.Context) bool {
	if _, known := m.cfg.Kinds[c.Schema.Kind]; !known {
		return false
	}
	kind := kindOf(c)
	return c.Schema.Hash != m.cfg.Kinds[kind].Schema.Hash || len(stepsOf[kind]) > 0
}

// kindOf returns the kind that an own context has in this version. A built-in folder of an earlier
// version may have a kind of its own now.
func kindOf(c *tree.Context) string {
	for _, place := range controller.OwnPlaces {
		if c.Path == place.Path {
			return place.Kind
		}
	}
	return c.Schema.Kind
}

// missingPlaces returns the changes that create the built-in contexts which an earlier version lacked.
func (m *Migration) missingPlaces() (changes []store.Change) {
	for _, place := range controller.OwnPlaces {
		if _, there := m.cfg.Tree.Lookup(place.Path); !there {
			schema := m.cfg.Kinds[place.Kind].Schema
			changes = append(changes, store.PutSchema{Schema: schema},
				store.Create{ID: m.cfg.Store.NewID(), Path: place.Path, Label: place.Label, Schema: schema.Hash})
		}
	}
	return changes
}

// create returns the changes that create those additions whose path is free.
func (m *Migration) create(additions []addition) (changes []store.Change) {
	for _, a := range additions {
		if controller.MountPoints(m.cfg.Tree)[a.path.Parent()] || !controller.Free(m.cfg.Tree, a.path) {
			continue
		}
		schema := m.cfg.Kinds[a.kind].Schema
		create := store.Create{ID: m.cfg.Store.NewID(), Path: a.path, Schema: schema.Hash}
		for _, name := range slices.Sorted(maps.Keys(a.settings)) {
			create.Settings = append(create.Settings, store.Setting{Name: name, Value: a.settings[name]})
		}
		changes = append(changes, store.PutSchema{Schema: schema}, create)
	}
	return changes
}

// checkNothingLost refuses to rebind a context that has a value for which the schema has no setting, and
// no step. A newer version has stored it.
func (p *plan) checkNothingLost(c *tree.Context, secrets []string, to *model.Schema) error {
	for i := range c.Schema.Settings {
		s := &c.Schema.Settings[i]
		if at := to.SettingIndex(s.Name); at >= 0 && to.Settings[at].Type == s.Type && to.Settings[at].Secret == s.Secret {
			continue
		}
		migrated := slices.ContainsFunc(p.retired, func(retired model.Setting) bool { return retired.Name == s.Name })
		if !controller.Stored(c, s.Name).IsNone() && !migrated || slices.Contains(secrets, s.Name) {
			return &model.Error{
				Kind: model.KindUnsupported, Op: "start", Path: c.Path, Name: s.Name,
				Detail: "a newer version of banyan stored this setting, and this version would drop it",
				Remedy: "run the newer version; to downgrade, first reset the setting there",
			}
		}
	}
	return nil
}

// commit commits groups of changes, each as a whole. The history goes first, because the old schemas are
// the only other evidence of it.
func (m *Migration) commit(ctx context.Context, groups [][]store.Change) error {
	groups = slices.DeleteFunc(groups, func(g []store.Change) bool { return len(g) == 0 })
	if len(groups) == 0 {
		return m.recordRun(ctx)
	}

	batch := slices.Clone(m.cfg.NewRun)
	stored := map[model.SchemaHash]bool{}
	for i, group := range groups {
		for _, change := range group {
			if put, isSchema := change.(store.PutSchema); isSchema {
				if stored[put.Schema.Hash] {
					continue
				}
				stored[put.Schema.Hash] = true
			}
			batch = append(batch, change)
		}
		if len(batch) < changesPerCommit && i < len(groups)-1 {
			continue
		}
		if _, err := m.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: batch}); err != nil {
			return err
		}
		batch = nil
	}
	return nil
}

// recordRun adds this version to the node's history. A node with a full disk still starts, and tries
// again next time.
func (m *Migration) recordRun(ctx context.Context) error {
	if len(m.cfg.NewRun) == 0 {
		return nil
	}
	_, err := m.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: m.cfg.NewRun})
	if model.KindOf(err) == model.KindExhausted {
		return nil
	}
	return err
}

// finish writes what Start had to leave, once a cluster's last member is upgraded. A trial needs no
// such task, because it ends with a restart.
func (m *Migration) finish(ctx context.Context) error {
	for m.waiting && m.cfg.Cluster != nil && backoff.Sleep(ctx, time.Second) {
		if !m.mayWrite(ctx) {
			continue
		}
		err := m.write(ctx)
		m.waiting = err != nil
		if err != nil && ctx.Err() == nil {
			m.cfg.Log.Warn("settings could not be migrated yet", "error", err)
			backoff.Sleep(ctx, 10*time.Second)
		}
	}
	<-ctx.Done()
	return nil
}

// write stores the values of all steps in a running node. It fails if a user changes a context meanwhile.
func (m *Migration) write(ctx context.Context) error {
	e := m.evidence(ctx)
	var changes []store.Change
	for _, c := range controller.OwnWhere(m.cfg.Tree, m.mayChange) {
		p := e.planFor(&c, c.Schema.Kind)
		if writes := p.writesFor(c.Schema); len(writes) > 0 && m.cfg.Store.CheckSetting(c.ID, "") == nil {
			changes = append(changes, store.Set{Target: controller.Target(&c), Settings: writes, Expected: c.Version, Schema: c.Schema})
		}
	}
	for some := range slices.Chunk(changes, changesPerCommit) {
		if _, err := m.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: some}); err != nil {
			return err
		}
	}
	return nil
}

// evidence collects what the steps may ask. An audit log that cannot be read counts as having no rows.
func (m *Migration) evidence(ctx context.Context) *evidence {
	audit := func(q store.AuditQuery, visit func(*store.AuditRow) bool) {
		q.Oldest = true
		q.Limit = store.MaxAuditRows
		for {
			rows, more, err := m.cfg.Store.Audit(context.WithoutCancel(ctx), q)
			if err != nil {
				m.cfg.Log.Warn("the audit log cannot be read for the migration of settings", "error", err)
			}
			for i := range rows {
				if !visit(&rows[i]) {
					return
				}
				q.After = rows[i].Seq
			}
			if !more {
				return
			}
		}
	}
	return &evidence{history: m.cfg.Releases.History(), now: model.TimeOf(m.cfg.Now()), audit: audit, auditTrimmed: m.cfg.Store.AuditTrimmed().Seq > 0}
}
