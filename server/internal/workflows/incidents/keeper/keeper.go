// Package keeper is the only writer of the incidents that live at this node. It accepts entries from
// users of any tier, records the changes of alerts, and applies policies. It does not show incidents,
// and sends nothing to other nodes.
package keeper

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/timeline"
	"banyan/store"
	"banyan/tree"
)

// Limits of a node. They stop new incidents; nothing is deleted to make room.
const (
	MaxUnresolved = 1000 // for policies; users may open as many again
	MaxStored     = 200_000
)

const (
	commitChanges = 2000
	commitTimeout = 30 * time.Second
)

// Keeper is the only writer of this node's incidents.
type Keeper struct {
	controller.Env
	Router *router.Router
	Alerts alerts.Feed
	Index  *index.Index

	mu        sync.Mutex            // held from reading an incident until its change is committed
	firstSeen map[string]model.Time // of mounted alerts that wait for a policy
	removals  removals              // the position up to which moves were applied
}

func (k *Keeper) now() model.Time { return model.TimeOf(k.Now()) }

// draft is an incident that is being changed.
type draft struct {
	*timeline.Incident
	path   model.Path
	stored *index.Stored // nil for a new one
}

func draftOf(s *index.Stored) *draft { return &draft{s.Incident, s.Context.Path, s} }

// edit returns the incident for adding entries. The first call clones it, because the draft shares it
// with the index.
func (d *draft) edit() *timeline.Incident {
	if d.stored != nil && d.Incident == d.stored.Incident {
		d.Incident = d.Clone()
	}
	return d.Incident
}

// change commits what a function adds to the incident at a path.
func (k *Keeper) change(ctx context.Context, path model.Path, add func(*draft) error) error {
	k.mu.Lock()
	defer k.mu.Unlock()

	all := k.Index.Snapshot()
	s := all.Nearest(path.Base())
	if s == nil || s.Context.Path != path {
		return access.NotFound("call", model.Address{Path: path})
	}
	d := draftOf(s)
	d.edit()
	if err := add(d); err != nil {
		return err
	}

	// A tenant that is at its quota can still acknowledge and resolve.
	if mustFit := len(d.Added) > 0 && !timeline.Before(s.State, d.State); mustFit && !d.scope().IsRoot() {
		if err := k.checkEntries(d.scope(), loadsOf(draftsOf(all))[d.scope()]); err != nil {
			return err
		}
	}
	return k.commit(ctx, d)
}

// commit stores each incident together with its new entries.
func (k *Keeper) commit(ctx context.Context, drafts ...*draft) error {
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()

	for len(drafts) > 0 {
		var changes []store.Change
		var conditions []store.Condition
		for ; len(drafts) > 0 && len(changes) < commitChanges; drafts = drafts[1:] {
			changes = append(changes, k.changesOf(drafts[0])...)
			if d := drafts[0]; d.stored == nil && !d.scope().IsRoot() { // it must not outlive a tenant that is being removed
				folder, _ := k.Tree.Lookup(d.path.Parent())
				conditions = append(conditions, store.Condition{Target: store.ByID(folder.ID)})
			}
		}
		if len(changes) == 0 {
			break
		}

		schemas := []store.Change{store.PutSchema{Schema: k.Kinds[access.KindIncident].Schema}, store.PutSchema{Schema: k.Kinds[access.KindIncidentEntry].Schema}}
		if _, err := k.Commits.Do(ctx, store.Commit{Changes: slices.Concat(schemas, changes), Conditions: conditions}); err != nil {
			return err
		}
	}
	return nil
}

// changesOf returns the changes that store a draft. The entries come before the record, so that a
// mirror that has the record also has the entries.
func (k *Keeper) changesOf(d *draft) (changes []store.Change) {
	if len(d.Added) == 0 {
		return nil
	}
	d.About.InTenant = !d.scope().IsRoot()
	create := func(path model.Path, kind string, settings []store.Setting) {
		changes = append(changes, store.Create{ID: k.Commits.NewID(), Path: path, Schema: k.Kinds[kind].Schema.Hash, Settings: settings})
	}

	for _, e := range d.Added {
		path, _ := d.path.Child(e.ID) // IDs are names
		create(path, access.KindIncidentEntry, settingsOf(e, d.AboutEntry(e)))
	}
	if d.stored == nil {
		create(d.path, access.KindIncident, settingsOf(&d.Record, d.About))
		return changes
	}

	// An earlier commit whose caller gave up may still arrive.
	at := &d.stored.Context
	return append(changes, store.Set{Target: controller.Target(at), Expected: at.Version, Settings: settingsOf(&d.Record, d.About)})
}

func settingsOf(record any, about subjects.About) []store.Setting {
	encoded := func(v any) model.Value {
		text, _ := json.Marshal(v) // texts, times and paths always encode
		return model.String(string(text))
	}
	return []store.Setting{{Name: index.SettingRecord, Value: encoded(record)}, {Name: subjects.SettingAbout, Value: encoded(about)}}
}

// FolderBelow returns the context that holds the incidents of the node or the tenant at root.
func FolderBelow(t controller.View, root model.Path) (tree.Context, bool) {
	for _, place := range folderPaths {
		path, _ := root.Join(place)
		if c, exists := t.Lookup(path); exists && c.Schema.Kind == access.KindIncidents {
			return c, true
		}
	}
	return tree.Context{}, false
}

// folderPaths lists where the folder may be created. The second is used only if the first is taken.
var folderPaths = []model.Path{model.MustPath("/incidents"), model.MustPath("/incident-log")}

// CreateFolder creates the context for this node's incidents, if it is missing.
func (k *Keeper) CreateFolder(ctx context.Context) error {
	if _, exists := FolderBelow(k.Tree, model.Root); exists {
		return nil
	}

	schema := k.Kinds[access.KindIncidents].Schema
	for _, path := range folderPaths {
		if !controller.Free(k.Tree, path) {
			continue
		}
		create := store.Create{ID: k.Commits.NewID(), Path: path, Schema: schema.Hash}
		_, err := k.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: []store.Change{store.PutSchema{Schema: schema}, create}})
		if model.KindOf(err) != model.KindExhausted { // a node at its limits must still start
			return err
		}
	}
	k.Log.Warn("incidents cannot be opened, because their context cannot be created", "path", folderPaths[0])
	return nil
}

// Retention is how long the node, or the tenant at scope, keeps a resolved incident after its last entry.
func (k *Keeper) Retention(scope model.Path) time.Duration {
	if folder, exists := FolderBelow(k.Tree, scope); exists {
		return folder.SettingNamed(settingRetention).Duration()
	}
	return defaultRetention
}

// checkCapacity refuses a further incident in a scope.
func (k *Keeper) checkCapacity(scope model.Path, l load, byUser bool) error {
	maxUnresolved, whose := MaxUnresolved, "node"
	if !scope.IsRoot() {
		maxUnresolved, whose = maxUnresolvedInTenant, "tenant"
	}
	if byUser {
		maxUnresolved *= 2
	}

	switch {
	case !k.Releases.CanStore(access.KindIncident, index.SettingRecord):
		return &model.Error{Kind: model.KindConflict, Detail: "incidents are newer than the cluster version", Remedy: "upgrade and start all members"}
	case l.unresolved >= maxUnresolved:
		return model.Errorf(model.KindExhausted, "%d incidents of this %s are unresolved, which is the limit; resolve some", maxUnresolved, whose)
	case l.entries >= MaxStored:
		return model.Errorf(model.KindExhausted, "this %s's incidents have %d entries, which is the limit; shorten /incidents:retention", whose, MaxStored)
	}
	return k.checkEntries(scope, l)
}

func draftsOf(s *index.Snapshot) []*draft {
	all := make([]*draft, len(s.Own))
	for i, in := range s.Own {
		all[i] = draftOf(in)
	}
	return all
}
