package dependents

import (
	"cmp"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// Name returns the {name} of an alert's message. For a link in a built-in definition, that is the
// link's label, else that of the /system that is mounted over it, else the link's name. Those
// definitions cannot use {label} instead: nodes keep the messages that they were created with.
func Name(t *tree.Tree, subject model.Path, builtin bool) string {
	if !builtin || subject.IsRoot() || subject.Parent() != controller.LinksPath {
		return subject.Base()
	}
	link, _ := t.Lookup(subject) // one that is gone has no label
	label := link.Label
	for _, point := range mountPoints(t, subject.Base()) {
		path, _ := point.Join(controller.SystemPath) // too long a path gives the root, which is no node
		c, there := t.Lookup(path)

		// With more than one hop, the mount shows a node below the peer. The default label names no site.
		isPeer := there && c.Schema.Kind == controller.KindNode && len(c.Route) == 1
		if isPeer && c.Label != "This node" {
			label = cmp.Or(label, c.Label)
		}
	}
	return cmp.Or(label, subject.Base())
}
