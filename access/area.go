package access

import (
	"slices"

	"banyan/model"
)

// Area is a part of the tree that is protected regardless of access rules. It is defined both by
// path and by kind, because contexts of other nodes can be mounted at any path.
type Area struct {
	Patterns []model.Pattern
	Kinds    []string
}

// Areas are the protected parts of a node's tree.
type Areas struct {
	// Links covers links, exports, grants and mounts. Configuring them requires the administer
	// right, and they cannot be acted on over a link.
	Links Area
	// People covers users and roles. Configuring them requires the administer right. Over a link,
	// every action on them requires it, and the export must include users.
	People Area
	// Node covers the node's own contexts. They cannot be acted on over a link.
	Node Area
}

// DefaultAreas returns the protected areas of a standard node's tree.
func DefaultAreas() Areas {
	patterns := func(texts ...string) (list []model.Pattern) {
		for _, text := range texts {
			list = append(list, model.MustPattern(text))
		}
		return list
	}
	return Areas{
		Links:  Area{patterns("/links/**", "/exports/**", "/mounts/**"), []string{"link", "export", "mount", "grant", "invitation"}},
		People: Area{patterns("/users/**", "/roles/**"), []string{"user", "role", "token", "foreign-user"}},
		Node:   Area{Patterns: patterns("/system/**")},
	}
}

// orDefault replaces each empty area with its default, so that omitting an area never leaves it
// unprotected.
func (a Areas) orDefault() Areas {
	all := DefaultAreas()
	for _, pair := range []struct{ given, standard *Area }{{&a.Links, &all.Links}, {&a.People, &all.People}, {&a.Node, &all.Node}} {
		if len(pair.given.Patterns) == 0 && len(pair.given.Kinds) == 0 {
			*pair.given = *pair.standard
		}
	}
	return a
}

// area is a compiled Area.
type area struct {
	matchers []matcher
	kinds    map[string]bool
}

func (a Area) compile() area {
	compiled := area{kinds: set(a.Kinds)}
	for _, p := range a.Patterns {
		compiled.matchers = append(compiled.matchers, compile(p))
	}
	return compiled
}

func (a *area) contains(path model.Path, kind string) bool {
	return a.kinds[kind] || matchesAny(a.matchers, textOf(path))
}

// overlaps reports whether the pattern may match a path in the area.
func (a *area) overlaps(pattern model.Pattern) bool {
	return slices.ContainsFunc(a.matchers, func(m matcher) bool { return overlaps(m.pattern, pattern) })
}

// covers reports whether every path that the pattern matches is in the area.
func (a *area) covers(pattern model.Pattern) bool {
	return slices.ContainsFunc(a.matchers, func(m matcher) bool { return covers(m.pattern, pattern) })
}

func matchesAny(matchers []matcher, text string) bool {
	for i := range matchers {
		if matchers[i].matches(text) {
			return true
		}
	}
	return false
}

func set(names []string) map[string]bool {
	compiled := make(map[string]bool, len(names))
	for _, name := range names {
		compiled[name] = true
	}
	return compiled
}
