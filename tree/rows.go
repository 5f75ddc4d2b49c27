package tree

import "banyan/model"

// ReadRows calls visit for each context directly below path, in no order, with the samples that
// Read would return for the given names. A name that a context lacks has the zero sample. It is
// faster than Read for long listings, since it resolves the names once per schema and the overlays
// once per context. The arguments of visit are reused, and visit must not call the tree.
func (t *Tree) ReadRows(path model.Path, names []string, visit func(*Context, []model.Sample)) {
	var schema *model.Schema
	columns := make([]column, len(names))
	samples := make([]model.Sample, len(names))
	t.Walk(path, func(at model.Path) bool { return at == path }, func(c *Context) bool {
		if c.Path == path {
			return true
		}
		if c.Schema != schema {
			schema = c.Schema
			for i, name := range names {
				columns[i] = column{schema.SettingIndex(name), schema.VariableIndex(name)}
			}
		}

		t.readRow(c, columns, samples)
		visit(c, samples)
		return true
	})
}

// column locates a name in a schema: the index of a setting or of a variable. The other is -1.
type column struct{ setting, variable int }

// readRow reads the columns of one context. Tree.mu is held.
func (t *Tree) readRow(c *Context, columns []column, samples []model.Sample) {
	rule := t.overlays.ruleAt(c.Path)

	t.samples.Lock()
	defer t.samples.Unlock()
	for i, at := range columns {
		s := &samples[i]
		switch *s = (model.Sample{}); {
		case at.setting >= 0:
			if !c.Schema.Settings[at.setting].Secret {
				s.Value = c.Setting(at.setting)
			}
			rule.apply(s, settingVersion)
		case at.variable >= 0:
			slot := c.Slots.First + Slot(at.variable)
			*s, _ = t.slots.sample(slot)
			rule.apply(s, t.slots.version(slot))
		}
	}
}
