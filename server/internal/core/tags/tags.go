// Package tags resolves the tags that a context inherits, and selects contexts by them. It stores
// nothing: a context's own tags are part of the context, and travel with it over links.
package tags

import (
	"maps"

	"banyan/access"
	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// Reader resolves tags for one request. It caches what folders pass down, so it does not notice
// later changes, and is not safe for concurrent use. It looks contexts up in the tree: do not call
// it from inside Tree.Walk.
type Reader struct {
	tree   controller.View
	sees   func(*tree.Context) bool
	passed map[level]resolved
	mounts map[model.Path]map[string]model.Path // by the root of their node, and their mount point there
}

// level is a path, as seen from a context whose owner is so many hops away.
type level struct {
	path model.Path
	hops int
}

// resolved holds the effective tags at a path, and where each comes from.
type resolved struct {
	tags model.Tags
	from map[string]string // path of the context that sets each key
}

// NewReader returns a reader that ignores the tags of contexts that who may not see.
func NewReader(t controller.View, d *access.Decider, who access.Principal) *Reader {
	return &Reader{tree: t, passed: map[level]resolved{}, sees: func(c *tree.Context) bool { return controller.Sees(d, who, c) }}
}

// NewNodeReader returns a reader that sees everything, for decisions that reveal no tags.
func NewNodeReader(t controller.View) *Reader {
	return &Reader{tree: t, passed: map[level]resolved{}, sees: func(*tree.Context) bool { return true }}
}

// At returns the own and inherited tags of a path, which need not be a context. The nearest value
// of each key wins. The tags of a node's /system apply to all that the node owns, but not to the
// nodes mounted on it. The result is shared and must not be modified.
func (r *Reader) At(path model.Path) model.Tags { return r.resolve(path).tags }

// OfRemoved is At for a context that is no longer in the tree, and that the user may see. above are
// the contexts that it inherited from then, outermost first. Their tags win over today's.
func (r *Reader) OfRemoved(c *tree.Context, above []*tree.Context) model.Tags {
	all := model.Tags{}
	maps.Copy(all, r.At(c.Path))
	for _, a := range above {
		if r.sees(a) {
			maps.Copy(all, proto.TagsOf(a.Extra))
		}
	}
	maps.Copy(all, proto.TagsOf(c.Extra))
	return all
}

// Sources returns for each key of At the path of the context that sets it.
func (r *Reader) Sources(path model.Path) map[string]string { return r.resolve(path).from }

func (r *Reader) resolve(path model.Path) resolved {
	if c, there := r.tree.Lookup(path); there {
		all := r.add(r.passedDown(level{path.Parent(), len(c.Route)}), &c)
		if c.Schema.Kind == controller.KindNode && r.sees(&c) { // the mount's tags win here too
			return r.addSiteTags(all, path.Parent())
		}
		return all
	}
	if system, there := r.systemAt(path); there { // a mount point stands for its node
		return r.passedDown(level{path, len(system.Route)})
	}
	for above := path.Parent(); !above.IsRoot(); above = above.Parent() {
		if c, there := r.tree.Lookup(above); there {
			return r.passedDown(level{path, len(c.Route)})
		}
	}
	return r.passedDown(level{path, -1})
}

// passedDown returns the tags that a level passes down to the contexts below it. It caches them.
func (r *Reader) passedDown(at level) resolved {
	all, known := r.passed[at]
	if known {
		return all
	}
	if !at.path.IsRoot() {
		all = r.passedDown(level{at.path.Parent(), at.hops})
	}
	if system, there := r.systemAt(at.path); there && len(system.Route) == at.hops {
		all = r.add(all, &system)
		if r.sees(&system) {
			all = r.addSiteTags(all, at.path)
		}
	}
	if c, there := r.tree.Lookup(at.path); there {
		all = r.add(all, &c)
	}
	r.passed[at] = all
	return all
}

func (r *Reader) systemAt(root model.Path) (tree.Context, bool) {
	path, _ := root.Join(controller.SystemPath) // too long a path gives the root, which is no context
	c, there := r.tree.Lookup(path)
	return c, there && c.Schema.Kind == controller.KindNode
}

func (r *Reader) add(above resolved, c *tree.Context) resolved {
	own := proto.TagsOf(c.Extra)
	if len(own) == 0 || !r.sees(c) {
		return above
	}
	return above.with(own, c.Path)
}

// with returns the tags overridden by those that are set at a path.
func (r resolved) with(own model.Tags, from model.Path) resolved {
	if len(own) == 0 {
		return r
	}
	all := resolved{model.Tags{}, map[string]string{}}
	maps.Copy(all.tags, r.tags)
	maps.Copy(all.from, r.from)
	for key, value := range own {
		all.tags[key], all.from[key] = value, from.String()
	}
	return all
}
