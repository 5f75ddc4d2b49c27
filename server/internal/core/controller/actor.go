package controller

import "banyan/access"

const maxNodeName = 255

// Actor returns a user's name for this node's timelines, and the nodes that their request passed
// through.
func Actor(by access.Principal, node string) (name string, via []string) {
	person := by.Chain.Person
	if by.Link == "" {
		person.Node = node
	}
	for _, hop := range by.Chain.Hops {
		via = append(via, Clip(hop.Node, maxNodeName))
	}
	return person.String(), append(via, node)
}
