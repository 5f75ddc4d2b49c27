package changes

import (
	"context"
	"maps"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/migration"
	"banyan/store"
	"banyan/tree"
)

// subjectSettings are those from which package subjects reads what a context is about.
var subjectSettings = []string{"watch", "paths", "target", "builtin"}

// entryBuilder builds the log entries for the changes of one commit. It reads the tree before the commit.
type entryBuilder struct {
	*Service
	entries []entry
	secrets map[int]*replacedSecrets // by the index of their entry

	schemas map[model.SchemaHash]*model.Schema
	latest  map[model.Path]int // the index of each path's last entry
	created map[model.ContextID]tree.Context
}

func (s *Service) describe(ctx context.Context, changes []store.Change) *entryBuilder {
	d := &entryBuilder{Service: s, secrets: map[int]*replacedSecrets{}, schemas: map[model.SchemaHash]*model.Schema{}, latest: map[model.Path]int{}, created: map[model.ContextID]tree.Context{}}
	for _, change := range changes {
		switch c := change.(type) {
		case store.PutSchema:
			d.schemas[c.Schema.Hash] = c.Schema
		case store.Create:
			d.create(&c)
		case store.Set:
			d.set(ctx, &c)
		case store.Move:
			d.annotate(&c)
		case store.Remove:
			for _, gone := range slices.Backward(s.removedBy(c)) { // an undo runs backwards, and so restores parents first
				d.remove(ctx, &gone)
			}
		}
	}
	return d
}

// ownContext finds a local context by its ID.
func (s *Service) ownContext(id model.ContextID) (tree.Context, bool) {
	for _, path := range s.cfg.Tree.ByID(id) {
		if c, there := s.cfg.Tree.Lookup(path); there && controller.Own(&c) {
			return c, true
		}
	}
	return tree.Context{}, false
}

// isRecorded reports whether the contexts of a kind have settings that users choose.
func isRecorded(kind string) bool { return kind != access.KindOpenAlert && !access.OfIncident(kind) }

// removedBy returns the contexts that a removal deletes, parents first. It leaves out the children of
// kinds that manage their own, such as the parts of a device.
func (s *Service) removedBy(r store.Remove) (gone []tree.Context) {
	root := r.Target.Path // of a folder that the same commit creates
	if c, there := s.ownContext(r.Target.ID); there {
		root = c.Path
	} else if _, taken := s.cfg.Tree.Lookup(root); taken || root.IsRoot() {
		return nil
	}
	wholes := map[model.Path]bool{}
	s.cfg.Tree.Walk(root, func(path model.Path) bool { return !wholes[path] }, func(c *tree.Context) bool {
		wholes[c.Path] = s.cfg.Kinds[c.Schema.Kind].Whole
		if isRecorded(c.Schema.Kind) && !s.cfg.Kinds.IsRecord(c) {
			gone = append(gone, *c)
		}
		return true
	})
	return gone
}

// add appends an entry without items.
func (d *entryBuilder) add(op string, c *tree.Context) *entry {
	e := entry{Op: op, Path: c.Path, Kind: c.Schema.Kind, Context: keyOf(c.ID), Revision: migration.Revision(c.Schema)}
	if tenant, inside := isolation.At(d.cfg.Tree, c.Path); inside {
		e.Tenant = keyOf(tenant.ID)
	}
	d.latest[c.Path] = len(d.entries)
	d.entries = append(d.entries, e)
	return &d.entries[len(d.entries)-1]
}

// isImplied reports whether the node supplies a setting's value, such as a definition's author.
func (d *entryBuilder) isImplied(c *tree.Context, setting string) bool {
	implied := d.cfg.Kinds[c.Schema.Kind].Implied
	return implied != nil && implied(c, setting)
}

// withSettings returns a copy of a context with some settings replaced. Secrets are ignored.
func withSettings(c *tree.Context, settings []store.Setting) *tree.Context {
	after := *c
	after.Settings = make([]model.Value, len(c.Schema.Settings))
	copy(after.Settings, c.Settings)
	for _, s := range settings {
		if at := c.Schema.SettingIndex(s.Name); at >= 0 && !c.Schema.Settings[at].Secret {
			after.Settings[at] = s.Value
		}
	}
	return &after
}

func isSecret(schema *model.Schema, name string) bool {
	at := schema.SettingIndex(name)
	return at < 0 || schema.Settings[at].Secret
}

func secretItem(name string, before, after bool) item {
	it := item{field: field{Name: name}, Secret: true}
	if before {
		it.Old.Value = model.Bool(true)
	}
	if after {
		it.New.Value = model.Bool(true)
	}
	return it
}

func (d *entryBuilder) create(c *store.Create) {
	schema := d.schemas[c.Schema]
	if schema == nil || !isRecorded(schema.Kind) {
		return
	}
	after := withSettings(&tree.Context{ID: c.ID, Path: c.Path, Schema: schema}, c.Settings)
	if d.cfg.Kinds.IsRecord(after) { // an undo must not change the past either
		return
	}
	e := d.add(opCreate, after)
	d.created[c.ID] = *after
	for _, s := range c.Settings {
		switch {
		case s.Value.IsNone(), d.isImplied(after, s.Name):
		case isSecret(schema, s.Name):
			e.Items = append(e.Items, secretItem(s.Name, false, true))
		default:
			e.Items = append(e.Items, itemOf(field{Name: s.Name}, model.Value{}, s.Value))
		}
	}
	if c.Label != "" {
		e.Items = append(e.Items, itemOf(field{Sort: sortLabel}, model.Value{}, model.String(c.Label)))
	}
}

func (d *entryBuilder) set(ctx context.Context, change *store.Set) {
	c, there := d.ownContext(change.Target.ID)
	if !there || !isRecorded(c.Schema.Kind) {
		return
	}

	var items []item
	after := withSettings(&c, change.Settings)
	for _, s := range change.Settings {
		f := field{Name: s.Name}
		switch {
		case isSecret(c.Schema, s.Name): // recorded even if unchanged, or the list would confirm a guessed secret
			wasSet := d.saveSecret(ctx, &c, s.Name)
			if wasSet || !s.Value.IsNone() {
				items = append(items, secretItem(s.Name, wasSet, !s.Value.IsNone()))
			}
		case valueOf(&c, f).Equal(s.Value):
		case d.isImplied(&c, s.Name) && d.isImplied(after, s.Name):
		default:
			items = append(items, itemOf(f, valueOf(&c, f), s.Value))
		}
	}
	if len(items) > 0 {
		d.addForExisting(opSet, &c).Items = items
	}
}

// addForExisting appends the entry for a context that exists before and after the change.
func (d *entryBuilder) addForExisting(op string, c *tree.Context) *entry {
	e := d.add(op, c)
	if !access.HasSubject(c.Schema.Kind) {
		return e
	}
	for _, name := range subjectSettings {
		if v := valueOf(c, field{Name: name}); !v.IsNone() {
			e.About = append(e.About, itemOf(field{Name: name}, v, model.Value{}))
		}
	}
	return e
}

// annotate records a new label, position, path or tags, which may follow the creation or the settings
// of the same context.
func (d *entryBuilder) annotate(change *store.Move) {
	c, there := d.ownContext(change.Target.ID)
	if !there {
		c = d.created[change.Target.ID]
	}
	at, follows := d.latest[change.Target.Path]
	isKept := follows || there && isRecorded(c.Schema.Kind)
	if !isKept {
		return
	}

	var items []item
	note := func(f field, text string) {
		if before := valueOf(&c, f); !before.Equal(textOrNone(text)) {
			items = append(items, itemOf(f, before, textOrNone(text)))
		}
	}
	if change.Label != nil {
		note(field{Sort: sortLabel}, *change.Label)
	}
	if change.Location != nil {
		note(field{Sort: sortPosition}, change.Location.String())
	}
	if change.Tags != nil {
		for _, key := range change.Tags.Keys() {
			note(field{sortTag, key}, (*change.Tags)[key])
		}
	}

	switch {
	case !change.Path.IsRoot(): // it gets a new path; such a change sets nothing else
		e := d.addForExisting(opMove, &c)
		e.Path = change.Path
		e.Items = []item{itemOf(field{Sort: sortPath}, model.Ref(model.Address{Path: c.Path}), model.Ref(model.Address{Path: change.Path}))}
	case follows:
		d.entries[at].Items = append(d.entries[at].Items, items...)
	case len(items) > 0:
		d.addForExisting(opSet, &c).Items = items
	}
}

func (d *entryBuilder) remove(ctx context.Context, c *tree.Context) {
	var items []item
	current := d.cfg.Kinds[c.Schema.Kind].Schema
	for i := range c.Schema.Settings {
		f := field{Name: c.Schema.Settings[i].Name}
		v := valueOf(c, f)
		if current != nil && !defaultOf(c.Schema, f).Equal(defaultOf(current, f)) {
			v = c.Setting(i) // its pin is yet to be stored
		}
		switch {
		case c.Schema.Settings[i].Secret:
			if d.saveSecret(ctx, c, f.Name) {
				items = append(items, secretItem(f.Name, true, false))
			}
		case !v.IsNone() && !d.isImplied(c, f.Name):
			items = append(items, itemOf(f, v, model.Value{}))
		}
	}

	annotations := []field{{Sort: sortLabel}, {Sort: sortPosition}}
	for _, key := range slices.Sorted(maps.Keys(proto.TagsOf(c.Extra))) {
		annotations = append(annotations, field{sortTag, key})
	}
	for _, f := range annotations {
		if v := valueOf(c, f); !v.IsNone() {
			items = append(items, itemOf(f, v, model.Value{}))
		}
	}

	e := d.add(opRemove, c)
	e.Items, e.Written.Value = items, valueOf(c, field{Name: writtenByFunctions[e.Kind]})
	if !d.cfg.Kinds.IsDevice(e.Kind) {
		return
	}
	e.Learned = d.cfg.Checks.LearnedOf(c.ID)
	d.cfg.Tree.Walk(c.Path, nil, func(part *tree.Context) bool {
		if tags := proto.TagsOf(part.Extra); part.Path != c.Path && len(tags) > 0 {
			below, _ := c.Path.Below(part.Path)
			e.TaggedParts = append(e.TaggedParts, taggedPart{below, part.Schema.Kind, tags.String()})
		}
		return true
	})
}
