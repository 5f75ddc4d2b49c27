package rules

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/condition"
	"banyan/internal/ruleevent"
	"banyan/model"
)

// maxSources is how many contexts a group lists. Beyond it, their common folder stands for them.
const maxSources = 16

// noteSources records where an event came from, if the group's finding repeats anything of it but its path.
// The finding is hidden from those who may not see all of these.
func (r *activeRule) noteSources(g *group, s *condition.Subject) {
	if !slices.ContainsFunc(r.parts, func(p part) bool { return p.attribute != "path" }) {
		return
	}
	before := len(g.sources)
	g.addSource(s.Path)
	if ruleevent.IsFinding(s.Name) {
		for _, path := range ruleevent.PathsOf(&s.Event) {
			g.addSource(path)
		}
	}
	grown := sourceBytes * (len(g.sources) - before)
	g.bytes += grown
	r.addBytes(grown)
}

func (g *group) addSource(path string) {
	if path == "" || slices.ContainsFunc(g.sources, func(listed string) bool { return standsFor(listed, path) }) {
		return
	}
	g.sources = append(g.sources, path)
	if len(g.sources) <= maxSources {
		return
	}

	folder, _ := model.ParsePath(path) // the root if it is none
	for {
		folder = folder.Parent()
		all := access.NameAllBelow(folder).String()
		if folder.IsRoot() || !slices.ContainsFunc(g.sources, func(listed string) bool { return !standsFor(all, listed) }) {
			g.sources = []string{all}
			return
		}
	}
}

var allBelowRoot = access.NameAllBelow(model.Root).Base()

// standsFor reports whether an entry of a list of sources is a path, or all of a folder that has it.
func standsFor(listed, path string) bool {
	folder, isWhole := strings.CutSuffix(listed, allBelowRoot)
	return listed == path || isWhole && strings.HasPrefix(path, folder)
}
