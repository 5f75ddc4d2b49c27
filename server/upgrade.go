package server

import (
	"context"
	"slices"
	"sync"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/workflows/models"
	"banyan/store"
	"banyan/tree"
)

// hasOtherSchema reports whether a context has a known kind, but not this version's schema of it.
func (n *Node) hasOtherSchema(c *tree.Context) bool {
	_, known := n.kinds[c.Schema.Kind]
	return known && c.Schema.Hash != n.currentSchema(c).Hash
}

// currentSchema returns the schema that an own context of a known kind has in this version.
func (n *Node) currentSchema(c *tree.Context) *model.Schema {
	return n.kinds[currentKind(c)].SchemaFor(c.Schema)
}

// currentKind returns the kind that an own context has in this version. A built-in folder of an earlier
// version may have a kind of its own now.
func currentKind(c *tree.Context) string {
	for _, place := range controller.OwnPlaces {
		if c.Path == place.Path {
			return place.Kind
		}
	}
	return c.Schema.Kind
}

// missingPlaces returns the changes that create the built-in contexts which an earlier version
// lacked.
func (n *Node) missingPlaces() []store.Change {
	var changes []store.Change
	for _, place := range controller.OwnPlaces {
		if _, there := n.tree.Lookup(place.Path); !there {
			schema := n.kinds[place.Kind].Schema
			changes = append(changes, store.PutSchema{Schema: schema},
				store.Create{ID: n.store.NewID(), Path: place.Path, Label: place.Label, Schema: schema.Hash})
		}
	}
	return changes
}

// upgrade gives this version's schemas to the own contexts that another version created.
func (n *Node) upgrade(ctx context.Context) error {
	secretsSet := sync.OnceValues(func() (map[model.ContextID][]string, error) { return n.store.SecretsSet(context.WithoutCancel(ctx)) })
	changes := n.missingPlaces()
	var restores []func()
	put := map[model.SchemaHash]bool{}
	for _, c := range controller.OwnWhere(n.tree, n.hasOtherSchema) {
		schema := n.currentSchema(&c)
		if n.devices.Fits(&c, schema) || models.Fits(&c, schema) {
			continue
		}
		secrets, err := secretsSet()
		if err == nil {
			err = checkNothingDropped(&c, secrets[c.ID], schema)
		}
		if err != nil {
			return err
		}
		schema = n.devices.KeepShape(&c, schema)
		restores = append(restores, n.devices.KeepValues(&c))
		if !put[schema.Hash] {
			changes = append(changes, store.PutSchema{Schema: schema})
			put[schema.Hash] = true
		}
		changes = append(changes, store.Rebind{Target: controller.Target(&c), Schema: schema.Hash})
		if link := c.SettingNamed(controller.SettingLink); schema.Kind == controller.KindExport && link.Text() != "" {
			changes = append(changes, store.Set{Target: controller.Target(&c), Settings: []store.Setting{{Name: controller.SettingLinks, Value: link}}})
		}
	}
	if len(changes) == 0 {
		return n.recordRun(ctx)
	}

	changes = slices.Concat(n.newRun, changes) // first, because the old schemas are the only other evidence of the history
	for len(changes) > 0 {
		batch := changes[:min(len(changes), 5000)]
		if _, err := n.commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: batch}); err != nil {
			return err
		}
		changes = changes[len(batch):]
	}

	for _, restore := range restores {
		restore()
	}
	return nil
}

// recordRun adds this version to the node's history. A node with a full disk still starts, and tries
// again next time.
func (n *Node) recordRun(ctx context.Context) error {
	if len(n.newRun) == 0 {
		return nil
	}
	_, err := n.commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: n.newRun})
	if model.KindOf(err) == model.KindExhausted {
		return nil
	}
	return err
}

// checkNothingDropped refuses to rebind a context that has a value for a setting which the schema
// lacks. Versions only add settings, so a newer one stored it.
func checkNothingDropped(c *tree.Context, secrets []string, to *model.Schema) error {
	for i := range c.Schema.Settings {
		s := &c.Schema.Settings[i]
		if at := to.SettingIndex(s.Name); at >= 0 && to.Settings[at].Type == s.Type && to.Settings[at].Secret == s.Secret {
			continue
		}
		migrated := to.Kind == controller.KindExport && s.Name == controller.SettingLink
		stored := i < len(c.Settings) && !c.Settings[i].IsNone()
		if stored && !migrated || slices.Contains(secrets, s.Name) {
			return &model.Error{
				Kind: model.KindUnsupported, Op: "start", Path: c.Path, Name: s.Name,
				Detail: "a newer version of banyan stored this setting, and this version would drop it",
				Remedy: "run the newer version; to downgrade, first reset the setting there",
			}
		}
	}
	return nil
}
