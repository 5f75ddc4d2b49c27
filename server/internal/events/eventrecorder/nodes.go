package eventrecorder

import (
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// NodeBelow is a node whose contexts are mounted here, with the shortest route to it.
type NodeBelow struct {
	Hop      tree.Hop
	Route    tree.Route
	Path     model.Path // of a context that arrived by this route
	Mount    model.Path
	Link     string
	Contexts int
}

// NodesBelow returns the nodes that have contexts mounted here.
func NodesBelow(in *tree.Tree) map[model.NodeID]*NodeBelow {
	found := map[model.NodeID]*NodeBelow{}
	for _, c := range controller.DirectlyBelow(in, controller.MountsPath) {
		path, err := model.ParsePath(c.SettingNamed(controller.SettingPath).Text())
		if err != nil || path.IsRoot() {
			continue
		}
		link := c.SettingNamed(controller.SettingLink).Text()
		in.Walk(path, nil, func(at *tree.Context) bool {
			for i, hop := range at.Route {
				n := found[hop.Node]
				if n == nil {
					n = &NodeBelow{Hop: hop}
					found[hop.Node] = n
				}
				if n.Route == nil || i+1 < len(n.Route) {
					n.Route = at.Route[:i+1]
					n.Path = at.Path
					n.Mount = path
					n.Link = link
				}
				n.Contexts++
			}
			return true
		})
	}
	return found
}
