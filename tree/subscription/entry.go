package subscription

import (
	"banyan/internal/fault"
	"banyan/model"
	"banyan/proto"
	"banyan/tree"
)

// Entry is a context as followers see it.
type Entry struct {
	Context tree.Context
	Path    model.Path    // path relative to the view's root
	Schema  *model.Schema // without hidden entries
	Setting []Setting     // settings that have a value and are visible
	Defined uint64        // change number that gave it this ID and schema
	Extra   string        // Context.Extra; only location and tags if part of the context is hidden
}

// Setting is the value of the setting at an index of the shown schema.
type Setting struct {
	Index int
	Value model.Value
}

// Shown returns the context as the view's followers see it, or false if it is not visible.
func (v *View) Shown(c *tree.Context) (Entry, bool) {
	v.refresh()
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.entry(c)
}

// entry returns the context as followers see it, or false if the view does not have this version of
// it. If part of the context is hidden, unknown fields are dropped, since they might reveal that
// part. The caller holds View.mu.
func (v *View) entry(c *tree.Context) (Entry, bool) {
	if int(c.Index) >= len(v.members) {
		return Entry{}, false
	}
	m := &v.members[c.Index]
	if m.schema == nil || m.id != c.ID || m.full.Hash != c.Schema.Hash {
		return Entry{}, false
	}
	below, _ := v.Root.Below(c.Path)
	entry := Entry{Context: *c, Path: below, Schema: m.schema, Defined: m.definedAt}
	outline := v.outlines(c)
	switch {
	case outline:
		entry.Context.Label = ""
	case m.schema == m.full:
		entry.Extra = c.Extra
	default:
		// Location and tags are as visible as the label.
		entry.Extra = proto.LocationExtra(proto.LocationOf(c.Extra)) + proto.TagsExtra(proto.TagsOf(c.Extra).Encode())
	}
	if v.partial(c) && !proto.IsPartial(entry.Extra) {
		entry.Extra += proto.PartialExtra()
	}
	if outline {
		return entry, true
	}

	for i := range c.Settings {
		definition := &m.full.Settings[i]
		if c.Settings[i].IsNone() || definition.Secret && !fault.Planted(fault.SecretTold) {
			continue
		}
		at, value := shownIndex(m, i), c.Settings[i]
		if at < 0 {
			continue
		}
		if v.Mask != nil {
			value = v.Mask(c, definition.Name, value)
		}
		entry.Setting = append(entry.Setting, Setting{at, v.Relative(value)})
	}
	return entry, true
}

func shownIndex(m *member, i int) int {
	if m.schema == m.full {
		return i
	}
	return m.schema.SettingIndex(m.full.Settings[i].Name)
}
