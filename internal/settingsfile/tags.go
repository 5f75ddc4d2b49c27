package settingsfile

import (
	"fmt"
	"strings"

	"banyan/model"

	"go.yaml.in/yaml/v4"
)

// desiredTags holds the tags of a context in a file. Without the key `tags` a context keeps its
// current tags, since tags are often managed separately from settings.
type desiredTags struct {
	given  bool
	keys   []string
	values []text
}

func (f *File) tags(n *yaml.Node) desiredTags {
	entries, _ := f.reader.Mapping(n, "tags")
	t := desiredTags{given: true}
	for _, e := range entries {
		if err := model.CheckTagKey(e.Name); err != nil {
			f.problems.add(f.here(e.Key), "rename the tag", "%v", err)
			continue
		}
		t.keys = append(t.keys, e.Name)
		t.values = append(t.values, f.text(e.Value, "the tag "+e.Name))
	}
	return t
}

// tags adds to an edit the changes that make the context's own tags equal those in the file. An
// empty value, such as an empty CSV cell, means no tag.
func (p *planner) tags(w *desiredContext, existing *Context, e *Edit) {
	if !w.tags.given {
		return
	}
	var current model.Tags
	if existing != nil {
		current = existing.Tags
	}
	after := model.Tags{}
	for key := range current {
		if !p.leaves(existing, TagPrefix+key) {
			after[key] = ""
		}
	}
	for i, key := range w.tags.keys {
		value, at, ok := p.expand(w.tags.values[i].value, w.tags.values[i].at, w.instance)
		if err := (model.Tags{key: value}).Check(); ok && err != nil {
			p.problems.add(at, "shorten the value", "%v", err)
		}
		after[key] = value
	}
	shown := func(value string) string {
		if value == "" {
			return ""
		}
		return scalarText(value, false)
	}
	for _, key := range after.Keys() {
		if after[key] == current[key] {
			continue
		}
		if e.Tags == nil {
			e.Tags = model.Tags{}
		}
		e.Tags[key] = after[key]
		e.changes = append(e.changes, difference{name: TagPrefix + key, before: shown(current[key]), after: shown(after[key])})
	}
}

func tagsText(tags model.Tags) string {
	if len(tags) == 0 {
		return ""
	}
	var out strings.Builder
	out.WriteString("    tags:\n")
	for _, key := range tags.Keys() {
		fmt.Fprintf(&out, "      %s: %s\n", scalarText(key, false), scalarText(tags[key], false))
	}
	return out.String()
}
