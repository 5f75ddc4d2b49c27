package links

import (
	"context"
	"maps"
	"slices"
	"strings"

	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
	"banyan/store"
	"banyan/tree"
)

const (
	FunctionNodes      = "nodes"
	FunctionRevokeNode = "revoke_node"
	FunctionAdmitNode  = "admit_node"
)

var NodeFunctions = []model.Function{
	{Name: FunctionNodes, Right: model.RightAdminister, Idempotent: true,
		Description: "Lists the nodes below this one: those it mounts, and those behind them.",
		Results:     []model.Field{{Name: "nodes", Type: model.TypeTable, Description: "Each node with its route, its number of contexts, and the state of the route since a given time."}}},
	{Name: FunctionRevokeNode, Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Rejects a node on every route. Its data is removed from this node within 10 s, and the nodes below are informed.",
		Parameters:  []model.Field{{Name: "node", Type: model.TypeString, Description: "The node's ID, a prefix of the ID, or its name."}},
		Results:     []model.Field{{Name: "id", Type: model.TypeString, Description: "The node's full ID."}}},
	{Name: FunctionAdmitNode, Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Accepts a revoked node again.",
		Parameters:  []model.Field{{Name: "node", Type: model.TypeString, Description: "The node's ID, a prefix of the ID, or the name it had."}},
		Results:     []model.Field{{Name: "id", Type: model.TypeString, Description: "The node's full ID."}}},
}

// ListNodes implements /links:nodes.
func (l *Links) ListNodes() []model.Argument {
	t := &model.Table{Columns: []model.Column{
		{Name: "node", Type: model.TypeString}, {Name: "id", Type: model.TypeString}, {Name: "link", Type: model.TypeString}, {Name: "mount", Type: model.TypeString},
		{Name: "route", Type: model.TypeString}, {Name: "contexts", Type: model.TypeInt64}, {Name: "state", Type: model.TypeString},
		{Name: "line", Type: model.TypeString}, {Name: "since", Type: model.TypeTime},
	}}
	found := eventrecorder.NodesBelow(l.Tree)
	revoked := l.revokedNodes()
	add := func(n *eventrecorder.NodeBelow, state string) {
		mount := ""
		if n.Route != nil {
			mount = n.Mount.String()
		}
		var names []string
		for _, hop := range n.Route {
			names = append(names, hop.Name)
		}
		line, since := l.routeState(n)
		t.Rows = append(t.Rows, []model.Value{
			model.String(n.Hop.Name), model.String(n.Hop.Node.String()), model.String(n.Link), model.String(mount),
			model.String(strings.Join(names, " > ")), model.Int64(int64(n.Contexts)), model.String(state), line, since,
		})
	}
	order := slices.SortedFunc(maps.Values(found), func(a, b *eventrecorder.NodeBelow) int {
		return strings.Compare(a.Mount.String()+" "+a.Hop.Name+a.Hop.Node.String(), b.Mount.String()+" "+b.Hop.Name+b.Hop.Node.String())
	})
	for _, n := range order {
		state := "taken"
		if slices.ContainsFunc(revoked, func(r tree.Hop) bool { return r.Node == n.Hop.Node }) {
			state = "revoked"
		}
		add(n, state)
	}
	for _, hop := range revoked {
		if found[hop.Node] == nil {
			add(&eventrecorder.NodeBelow{Hop: hop}, "revoked")
		}
	}
	return []model.Argument{{Name: "nodes", Value: model.TableValue(t)}}
}

// routeState returns the state of the route to a node, and since when. It uses the nearest hop that
// is not up, because nothing current is known of those behind it.
func (l *Links) routeState(n *eventrecorder.NodeBelow) (line, since model.Value) {
	hops, _ := l.Hub.FreshnessOf(n.Path, n.Route)
	for i := range hops {
		line = model.String(string(hops[i].State))
		since = model.Value{}
		if hops[i].Since != 0 {
			since = model.Instant(hops[i].Since)
		}
		if hops[i].State != peering.StateUp {
			break
		}
	}
	return line, since
}

// nodeNamed finds a node by ID, ID prefix or name. A complete ID is accepted even if it is not
// among the candidates.
func nodeNamed(text string, candidates []tree.Hop) (tree.Hop, error) {
	whole, err := model.ParseNodeID(text)
	found := map[model.NodeID]tree.Hop{}
	for _, hop := range candidates {
		byID := err == nil && hop.Node == whole
		byPrefix := len(text) >= 6 && strings.HasPrefix(hop.Node.String(), text)
		if byID || byPrefix || hop.Name == text {
			found[hop.Node] = hop
		}
	}
	if err == nil && len(found) == 0 {
		return tree.Hop{Node: whole}, nil
	}
	switch len(found) {
	case 1:
		for _, hop := range found {
			return hop, nil
		}
	case 0:
		return tree.Hop{}, &model.Error{Kind: model.KindNotFound, Detail: "no node has that name or ID", Remedy: "`banyan nodes` lists them; for a node that is not listed, give its full ID"}
	}
	return tree.Hop{}, &model.Error{Kind: model.KindInvalid, Detail: "several nodes match that name or prefix", Remedy: "give the ID"}
}

// RevokeNode rejects a node on every route from now on.
func (l *Links) RevokeNode(ctx context.Context, g controller.Arguments) ([]model.Argument, error) {
	var below []tree.Hop
	for _, n := range eventrecorder.NodesBelow(l.Tree) {
		below = append(below, n.Hop)
	}
	node, err := nodeNamed(g.Text("node", ""), below)
	if err != nil {
		return nil, err
	}
	if node.Node == l.Self.Node {
		return nil, &model.Error{Kind: model.KindInvalid, Detail: "that is this node", Remedy: "name one below it"}
	}
	return l.setRevoked(ctx, func(list []tree.Hop) ([]tree.Hop, tree.Hop, error) {
		return append(slices.DeleteFunc(list, func(r tree.Hop) bool { return r.Node == node.Node }), node), node, nil
	})
}

// AdmitNode accepts a revoked node again.
func (l *Links) AdmitNode(ctx context.Context, g controller.Arguments) ([]model.Argument, error) {
	return l.setRevoked(ctx, func(list []tree.Hop) ([]tree.Hop, tree.Hop, error) {
		node, err := nodeNamed(g.Text("node", ""), list)
		return slices.DeleteFunc(list, func(r tree.Hop) bool { return r.Node == node.Node }), node, err
	})
}

// setRevoked updates the list of revoked nodes atomically, so that concurrent calls do not undo
// each other.
func (l *Links) setRevoked(ctx context.Context, change func([]tree.Hop) ([]tree.Hop, tree.Hop, error)) ([]model.Argument, error) {
	defer l.HoldJoins()()
	at, exists := l.Tree.Lookup(controller.LinksPath)
	if !exists {
		return nil, model.Errorf(model.KindNotFound, "there are no links")
	}
	if err := l.checkRevokedList(); err != nil {
		return nil, err // a change would replace the list by one without its earlier entries
	}
	list, node, err := change(l.revokedNodes())
	if err != nil {
		return nil, err
	}
	texts := make([]string, len(list))
	for i := range list {
		texts[i] = strings.TrimSpace(list[i].Node.String() + " " + list[i].Name)
	}
	set := store.Set{Target: store.ByID(at.ID), Expected: at.Version, Settings: []store.Setting{{Name: SettingRevokedIDs, Value: model.String(strings.Join(texts, ","))}}}
	if err := CheckRevokedIDs(set.Settings[0].Value.Text()); err != nil {
		return nil, err
	}
	_, err = l.Commits.Do(ctx, store.Commit{Changes: []store.Change{set}})
	return []model.Argument{{Name: "id", Value: model.String(node.Node.String())}}, err
}

// HoldJoins keeps any other node from joining, until release is called.
func (l *Links) HoldJoins() (release func()) {
	l.redeeming.Lock()
	return l.redeeming.Unlock
}
