package devicehub

import (
	"context"
	"slices"

	"banyan/devices"
	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/collection/disks"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// Child returns the sink of a context below this one, which is created if necessary.
func (p *contextSink) Child(segment, label string, schema *model.Schema) (devices.Publisher, error) {
	return p.SeriesChild(segment, label, schema, "")
}

// SeriesChild is Child, and stores the labels of a series unless they are empty.
func (p *contextSink) SeriesChild(segment, label string, schema *model.Schema, labels string) (devices.Publisher, error) {
	s, err := p.current()
	if err != nil {
		return nil, err
	}
	label = labelOf(label)
	path, err := s.path.Child(segment)
	if err != nil {
		return nil, err
	}
	encoded, err := p.hub.encoded(schema)
	var settings []store.Setting
	if labels != "" {
		settings = []store.Setting{{Name: devices.SettingSeriesLabels, Value: model.String(labels)}}
	}
	if err == nil {
		err = p.hub.checkPart(encoded, settings)
	}
	if err == nil {
		err = p.claimChild(path, label)
	}
	if err != nil {
		return nil, err
	}
	c, exists := p.hub.tree.Lookup(path)
	if !exists {
		return p.hub.BroodOf(p.id).add(path, label, encoded, settings)
	}
	if !controller.Own(&c) {
		return nil, model.Errorf(model.KindConflict, "something is mounted at %s", path)
	}
	var changes []store.Change
	// A stored schema has its defaults filled in, so encoding it again can give another hash.
	if c.Schema != schema && c.Schema.Hash != encoded.Hash {
		changes = append(changes, store.PutSchema{Schema: encoded}, store.Rebind{Target: controller.Target(&c), Schema: encoded.Hash})
	}
	if labels != "" && c.SettingNamed(devices.SettingSeriesLabels).Text() != labels {
		changes = append(changes, store.Set{Target: controller.Target(&c), Settings: settings})
	}
	if c.Label != label {
		changes = append(changes, store.Move{Target: controller.Target(&c), Label: &label})
	}
	if err := p.hub.commitChildren(changes, p.id); err != nil {
		return nil, err
	}
	return p.hub.contextSink(c.ID), nil
}

// commitChildren commits changes to a device's children, on condition that their parents still exist.
func (h *Hub) commitChildren(changes []store.Change, parents ...model.ContextID) error {
	if len(changes) == 0 {
		return nil
	}

	commit := store.Commit{Class: store.ClassSettings, Changes: changes}
	for _, parent := range parents {
		commit.Conditions = append(commit.Conditions, store.Condition{Target: store.ByID(parent)})
	}

	ctx, cancel := context.WithTimeout(context.Background(), commitTimeout)
	defer cancel()
	_, err := h.commits.Do(ctx, commit)
	return err
}

// encoded returns a schema with its bytes and hash. It caches by pointer, as drivers pass the same
// one for all children of a kind.
func (h *Hub) encoded(schema *model.Schema) (*model.Schema, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if known := h.schemas[schema]; known != nil {
		return known, nil
	}
	encoded, err := proto.NewSchema(disks.Extend(*schema))
	if err != nil {
		return nil, err
	}
	if shared, exists := h.tree.Schema(encoded.Hash); exists {
		encoded = shared // devices of one type share one copy
	}
	if len(h.schemas) >= 4096 {
		clear(h.schemas) // bounds memory if a driver keeps making new schemas
	}
	h.schemas[schema] = encoded
	h.declareRates(schema, encoded)
	return encoded, nil
}

// StoredChildren lists the contexts directly below this one. A context that is still pending has
// none.
func (p *contextSink) StoredChildren() []devices.StoredChild {
	s := p.slots.Load()
	if s == nil {
		return nil
	}
	var list []devices.StoredChild
	for _, c := range controller.DirectlyBelow(p.hub.tree, s.path) {
		list = append(list, devices.StoredChild{Segment: c.Path.Base(), Label: c.Label, Schema: c.Schema})
	}
	return list
}

// Keep removes the children that are not named.
func (p *contextSink) Keep(segments []string) {
	s, err := p.current()
	if err != nil {
		return
	}
	change := p.hub.tree.ChangeHead()
	if p.keptAlready(s.path, change, segments) {
		return
	}

	named := make(map[string]bool, len(segments))
	for _, segment := range segments {
		named[segment] = true
	}
	p.hub.BroodOf(p.id).keep(named)

	var gone []model.Path
	p.hub.tree.Walk(s.path, func(at model.Path) bool { return at == s.path }, func(c *tree.Context) bool {
		if c.Path != s.path && controller.Own(c) && !named[c.Path.Base()] {
			gone = append(gone, c.Path)
		}
		return true
	})
	if len(gone) == 0 {
		p.hub.noteKept(s.path, change, segments)
	}
	toRemove := slices.DeleteFunc(gone, p.hub.linger) // scraped series are only marked as absent for now
	if err := p.remove(toRemove); err != nil {
		p.hub.log.Warn("cannot remove the contexts that a device no longer has", "path", s.path, "error", err)
	}
}
