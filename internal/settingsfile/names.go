package settingsfile

import (
	"slices"
	"strings"

	"banyan/model"
)

// How Names lists a label and tags.
const (
	LabelName = "(label)"
	TagPrefix = "tags."
)

// Names lists what is set in each context, sorted: its settings, label and tags.
type Names map[model.Path][]string

// IsSetting reports whether one of Names is that of a setting.
func IsSetting(name string) bool { return name != LabelName && !strings.HasPrefix(name, TagPrefix) }

// Has reports whether a name is listed for a context.
func (n Names) Has(path model.Path, name string) bool {
	_, found := slices.BinarySearch(n[path], name)
	return found
}

// With returns the union of two lists, and changes neither.
func (n Names) With(more Names) Names {
	all := Names{}
	for _, names := range []Names{n, more} {
		for path := range names {
			all[path] = slices.Compact(slices.Sorted(slices.Values(slices.Concat(n[path], more[path]))))
		}
	}
	return all
}

// Names returns what the file sets, or resets with null. It has an entry for each context.
func (f *File) Names() Names {
	all := make(Names, len(f.desired))
	for _, w := range f.desired {
		var names []string
		for _, s := range w.settings {
			names = append(names, s.name)
		}
		for _, key := range w.tags.keys {
			names = append(names, TagPrefix+key)
		}
		if w.label.given {
			names = append(names, LabelName)
		}
		slices.Sort(names)
		all[w.path] = names
	}
	return all
}

// leaves reports whether a setting or a tag that the file omits keeps its value.
func (p *planner) leaves(existing *Context, name string) bool {
	return existing != nil && p.options.Leave != nil && p.options.Leave(existing.Path, name)
}
