package subjects

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
)

// OriginalOf returns the definition that another one replaces for one variable, or else that one itself. Such a
// copy has the original's name followed by a dash, and its watch is an item of the original's except. Do not
// call this during a walk.
func (x *Index) OriginalOf(definition model.Path) model.Path {
	if x == nil || x.tree == nil {
		return definition
	}
	for name := definition.Base(); strings.Contains(name, "-"); {
		name = name[:strings.LastIndex(name, "-")]
		path, _ := definition.Parent().Child(name) // an invalid name gives the root, which is no context
		original, there := x.tree.Lookup(path)
		if !there || original.Schema.Kind != access.KindAlert {
			continue
		}

		copied, there := x.tree.Lookup(definition)
		isWatch := func(item string) bool {
			return item != "" && strings.TrimSpace(item) == copied.SettingNamed("watch").Text()
		}
		if there && slices.ContainsFunc(strings.Split(original.SettingNamed("except").Text(), ","), isWatch) {
			return path
		}
	}
	return definition
}
