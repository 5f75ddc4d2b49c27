package history

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

// maxUnitBytes bounds the unit that a provider names for a removed series.
const maxUnitBytes = 256

// askRemoved asks a provider for the removed series below a path of its mount. An older provider
// reports none. For unlisted, see History.Unlisted.
func (h *History) askRemoved(ctx context.Context, point router.MountPoint, below model.Path) (found []Removed, partial bool, unlisted []model.Path, err error) {
	link, peer, known := h.cfg.Links().Provider(point.Link)
	if !known {
		return nil, true, nil, nil
	}
	provider := tree.Hop{Node: peer, Name: link.SettingNamed(links.SettingPeerName).Text()}
	relative, _ := point.Path.Below(below)
	q := &linkv1.RemovedRequest{Below: relative.String()}
	for count := 0; count <= maxRemoved; count += MaxAddresses {
		page, cancel := context.WithTimeout(ctx, listTimeout)
		answer, err := h.exchange(page, nodeItself, point, &linkv1.HistoryRequest{Removed: q, Limit: 1})
		cancel()
		if model.KindOf(err) == model.KindUnsupported {
			return nil, false, nil, nil
		} else if err != nil {
			return nil, true, nil, err
		}
		for _, wire := range answer.GetRemoved().GetSeries() {
			e, route, err := decodeRemoved(wire, point.Path, provider)
			if err != nil || !below.Contains(e.Key.Path) {
				return nil, true, nil, errBadAnswer
			}
			q.After = wire.GetAddress()
			if !slices.ContainsFunc(route, func(hop tree.Hop) bool { return hop.Node == h.cfg.ID }) {
				found = appendRemoved(found, e, route)
				takeDescription(&found[len(found)-1], point.Path, wire)
			}
		}
		for _, text := range answer.GetRemoved().GetUnlisted() {
			at, err := addressFrom(point.Path, text)
			if err != nil || !below.Contains(at.Path) {
				return nil, true, nil, errBadAnswer
			}
			partial = true
			if len(unlisted) < MaxAddresses && !slices.Contains(unlisted, at.Path) {
				unlisted = append(unlisted, at.Path)
			}
		}
		partial = partial || answer.GetRemoved().GetPartial()
		if !answer.GetRemoved().GetMore() {
			return found, partial, unlisted, nil
		}
	}
	return found, true, unlisted, nil
}

func decodeRemoved(wire *linkv1.RemovedSeries, root model.Path, provider tree.Hop) (e archive.Ended, route tree.Route, err error) {
	e = archive.Ended{Key: archive.Key{Kind: wire.GetKind(), Type: model.Type(wire.GetType())}, Unit: wire.GetUnit(), From: wire.GetFrom(), Until: wire.GetUntil()}
	if e.Key.Address, err = addressFrom(root, wire.GetAddress()); err == nil && wire.GetContext() != "" {
		e.Key.Context, err = model.ParseContextID(wire.GetContext())
	}
	names := wire.GetRouteNames()
	validKey := e.Key.Name != "" && len(e.Key.Kind) <= maxUnitBytes && archive.Recordable(e.Key.Type)
	validSeries := validKey && len(e.Unit) <= maxUnitBytes
	if err != nil || !validSeries || len(names) != len(wire.GetRouteIds()) {
		return e, nil, errBadAnswer
	}
	route = tree.Route{provider}
	for i, text := range wire.GetRouteIds() {
		node, err := model.ParseNodeID(text)
		if err != nil || model.CheckSegment(names[i]) != nil {
			return e, nil, errBadAnswer
		}
		route = append(route, tree.Hop{Node: node, Name: names[i]})
	}
	return e, route, nil
}

func (h *History) serveRemoved(ctx context.Context, who access.Principal, root model.Path, q *linkv1.RemovedRequest) (*linkv1.HistoryResponse, error) {
	below, err := model.ParsePath(q.GetBelow())
	if err == nil {
		below, err = root.Join(below)
	}
	var after model.Address
	if err == nil && q.GetAfter() != "" {
		after, err = addressFrom(root, q.GetAfter())
	}
	if err != nil {
		return nil, err
	}

	found, partial, err := h.AllRemoved(ctx, who, below, func(r *Removed) bool { return below.Contains(r.Context.Path) && compareAddress(*r, after) > 0 })
	if err != nil {
		return nil, err
	}
	answer := &linkv1.RemovedResponse{More: len(found) > MaxAddresses, Partial: partial}
	for _, path := range h.unlisted(partial) {
		if path.Contains(below) {
			path = below
		}
		if below.Contains(path) && len(answer.Unlisted) < MaxAddresses && h.seesAnyOf(who, path) {
			answer.Unlisted = append(answer.Unlisted, addressBelow(root, model.Address{Path: path}))
		}
	}

	for _, r := range found[:min(len(found), MaxAddresses)] {
		wire := &linkv1.RemovedSeries{
			Address: addressBelow(root, r.Address()), Kind: r.Context.Schema.Kind, Type: uint32(r.Variable.Type), Unit: r.Variable.Unit, From: r.From, Until: r.Until,
		}
		if !r.Context.ID.IsZero() {
			wire.Context = r.Context.ID.String()
		}
		for _, hop := range r.Context.Route {
			wire.RouteIds = append(wire.RouteIds, hop.Node.String())
			wire.RouteNames = append(wire.RouteNames, hop.Name)
		}
		answer.Series = append(answer.Series, wire)
	}
	h.addDescriptions(who, root, answer, found)
	for n := len(answer.Series); answer.More && n > 1 && found[n].Address() == found[n-1].Address(); n-- { // the next page begins after an address
		answer.Series = answer.Series[:n-1]
	}
	return &linkv1.HistoryResponse{Revision: linkRevision, Removed: answer}, nil
}

// seesAnyOf reports whether a principal may see a context at or below a path.
func (h *History) seesAnyOf(who access.Principal, path model.Path) (sees bool) {
	decider := h.cfg.Router.Decider()
	h.cfg.Tree.Walk(path, func(p model.Path) bool { return decider.MayMatchBelow(who, p) }, func(c *tree.Context) bool {
		sees = sees || h.cfg.Router.Decide(who, access.Entity{Path: c.Path, Kind: c.Schema.Kind}, model.RightView, false).Allowed
		return !sees
	})
	return sees
}
