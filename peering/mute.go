package peering

import (
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/tree"
	"banyan/tree/subscription"
)

const (
	// maxMuteNodes limits the nodes listed in a heartbeat. A node that is left out is still
	// reported by its direct consumer.
	maxMuteNodes = 100
	// maxMuteLinks is a hop limit that stops a report from circling in a loop of links.
	maxMuteLinks = 16
)

// MuteNode is a node that cannot store alerts. This state is reported in heartbeats, because they
// need no disk and are not filtered by exports.
type MuteNode struct {
	tree.Hop
	Path  model.Path // where its tree is mounted
	Links int        // number of links between it and this node
}

// Mute returns the nodes that the provider has last reported, with paths below the mount point.
// It is safe for concurrent use, and the result is read-only.
func (m *Mirror) Mute() []MuteNode {
	if reported := m.mute.Load(); reported != nil {
		return *reported
	}
	return nil
}

// writeMute encodes this node, and those behind it from which the view shows something.
func writeMute(nodes []MuteNode, view *subscription.View) (wire []*linkv1.MuteNode) {
	for _, n := range nodes {
		at := n.Path
		if at.Contains(view.Root) {
			at = view.Root
		}

		below, shown := view.Root.Below(at)
		if shown && n.Links > 0 {
			_, shown = view.MayShow(at, tree.Ends{1: n.Node})
		}
		if shown && len(wire) < maxMuteNodes {
			wire = append(wire, &linkv1.MuteNode{Node: n.Node[:], Name: n.Name, Path: below.String(), Links: uint32(n.Links)})
		}
	}
	return wire
}

// receiveMute stores the provider's list. Invalid entries are skipped rather than ending the session.
func (m *Mirror) receiveMute(wire []*linkv1.MuteNode) {
	var nodes []MuteNode
	for _, w := range wire[:min(len(wire), maxMuteNodes)] {
		id, badID := proto.ToNodeID(w.GetNode())
		path, badPath := model.ParsePath(w.GetPath())
		if badID == nil && badPath == nil && w.GetLinks() < maxMuteLinks {
			nodes = append(nodes, MuteNode{tree.Hop{Node: id, Name: cleanText(w.GetName())}, path, int(w.GetLinks()) + 1})
		}
	}
	m.mute.Store(&nodes)
}
