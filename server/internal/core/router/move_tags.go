package router

import (
	"maps"

	"banyan/proto"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/tags"
)

// tagChanges reports the inherited tags that a moved context loses or gains, since routes, checks and
// queries select by them. Only the node where the move is made reports them.
func (b *batch) tagChanges() []references.Note {
	r := b.base
	c, there := r.tree.Lookup(b.moved.From)
	if !there || b.who.Link != "" {
		return nil
	}

	reader := tags.NewReader(r.tree, r.Decider(), b.who)
	after := maps.Collect(maps.All(reader.At(b.moved.To)))
	maps.Copy(after, proto.TagsOf(c.Extra))
	return references.TagChanges(references.Note{Node: r.node, Path: c.Path}, reader.At(c.Path), after)
}
