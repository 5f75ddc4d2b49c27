package server

import (
	"banyan/model"
	"banyan/tree"
)

// nodeBelow is a node below this one, by the shortest way to it.
type nodeBelow struct {
	hop      tree.Hop
	route    tree.Route
	path     model.Path // of something that came by the route
	mount    model.Path
	link     string
	contexts int
}

// nodesBelow are the nodes of which something is mounted here.
func nodesBelow(in *tree.Tree) map[model.NodeID]*nodeBelow {
	found := map[model.NodeID]*nodeBelow{}
	for _, c := range directlyBelow(in, mountsPath) {
		path, err := model.ParsePath(c.SettingNamed(settingPath).Text())
		if err != nil || path.IsRoot() {
			continue
		}
		link := c.SettingNamed(settingLink).Text()
		in.Walk(path, nil, func(at *tree.Context) bool {
			for i, hop := range at.Route {
				n := found[hop.Node]
				if n == nil {
					n = &nodeBelow{hop: hop}
					found[hop.Node] = n
				}
				if n.route == nil || i+1 < len(n.route) {
					n.route, n.path, n.mount, n.link = at.Route[:i+1], at.Path, path, link
				}
				n.contexts++
			}
			return true
		})
	}
	return found
}
