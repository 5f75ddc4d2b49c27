package links

import (
	"context"

	"banyan/access"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// PointOf returns the mount that contains a path.
func (l *Links) PointOf(path model.Path) (router.MountPoint, bool) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for ; !path.IsRoot(); path = path.Parent() {
		if p, exists := l.points[path]; exists {
			return p, true
		}
	}
	return router.MountPoint{}, false
}

// Mounted reports whether a path is a mount point or lies below one.
func (l *Links) Mounted(path model.Path) bool {
	_, mounted := l.PointOf(path)
	return mounted
}

// MountPoint returns the path of the mount that contains a path.
func (l *Links) MountPoint(path model.Path) (model.Path, bool) {
	p, mounted := l.PointOf(path)
	return p.Path, mounted
}

// Forward sends a request to the peer that provides its path.
func (l *Links) Forward(ctx context.Context, who access.Principal, q router.Request) (router.Response, error) {
	p, mounted := l.PointOf(q.Path)
	if !mounted {
		return router.Response{}, model.Errorf(model.KindUnavailable, "there is no link to the owner")
	}
	if err := l.withholdSecrets(p.Link, &q); err != nil {
		return router.Response{}, err
	}
	if l.InTenant(p.Path) && !q.Look {
		if err := l.Config.Quotas().AdmitForwarded(p.Path, &q); err != nil {
			return router.Response{}, err
		}
	}
	outward := func(v model.Value) model.Value {
		return router.Relocate(v, func(path model.Path) (model.Path, bool) { return p.Path.Below(path) })
	}
	request, err := router.RequestWire(&q, p.Path, outward)
	if err != nil {
		return router.Response{}, err
	}
	request.Principal = l.PrincipalOf(who)
	request.Export = p.Export
	if !q.OfNode {
		provider := l.providerOf(p.Link)
		request.Principal.Restricted = l.isRestricted(who, &q, provider.Mounts)
		if request.Principal.Restriction, err = l.Config.Authors.Restrict(who, provider); err != nil {
			return router.Response{}, err
		}
	}
	if q.MaySave() {
		defer l.renewals.relistSoon(p.Link)
	}

	if q.Until != 0 {
		return l.forwardDurable(ctx, p, &q, request)
	}
	answer, err := l.Hub.Ask(ctx, p.Link, request)
	if err != nil {
		return router.Response{}, err
	}
	return l.decodeResponse(&p, answer)
}

// decodeResponse converts a peer's response to the router's form.
func (l *Links) decodeResponse(p *router.MountPoint, answer *linkv1.ExecuteResponse) (router.Response, error) {
	if err := proto.ToError(answer.GetError()); err != nil {
		return router.Response{}, err
	}
	results, err := proto.ToArguments(answer.GetResults())
	if err != nil {
		return router.Response{}, err
	}
	created, err := router.ToCreated(answer.GetCreated())
	if err != nil {
		return router.Response{}, err
	}
	return router.Response{
		Revision: proto.ToPosition(answer.GetRevision()), ID: created, Results: router.RelocateAll(results, p.Inward), Via: l.viaOf(p, answer),
		Command: router.PeerReport(answer.GetCommand()), Extra: answer.ProtoReflect().GetUnknown(),
	}, nil
}

// PrincipalOf returns the caller's identity for the next node: the user, the node where they logged
// in, and the nodes that relayed the request before this one.
func (l *Links) PrincipalOf(who access.Principal) *linkv1.Principal {
	p := &linkv1.Principal{Person: who.Chain.Person.Name, Node: who.Chain.Person.Node}
	if who.Link == "" {
		p.Node = l.Self.Name
		return p
	}
	for _, hop := range who.Chain.Hops {
		p.Relays = append(p.Relays, hop.Node)
	}
	return p
}

// Serve runs a request from a link's peer.
func (l *Links) Serve(ctx context.Context, link string, request *linkv1.ExecuteRequest) (*linkv1.ExecuteResponse, error) {
	if call := l.nodeCallOf(request); call != nil {
		return serveNodeCall(ctx, call, link, request)
	}
	return l.serve(ctx, link, request, false)
}

// serve implements Serve. With lookupOnly, it only looks up the outcome of a queued request.
func (l *Links) serve(ctx context.Context, link string, request *linkv1.ExecuteRequest, lookupOnly bool) (*linkv1.ExecuteResponse, error) {
	who, root, err := l.ConsumerOf(link, request.GetExport(), request.GetPrincipal())
	if err != nil {
		return nil, err
	}
	inward := func(v model.Value) model.Value {
		return router.Relocate(v, func(path model.Path) (model.Path, bool) {
			joined, err := root.Join(path)
			return joined, err == nil
		})
	}
	q, err := router.ReadRequest(request, root, inward)
	if err != nil {
		return nil, err
	}
	q.Until = model.Time(request.GetUntil())
	q.Owner = proto.ToPosition(request.GetOwner())
	q.Attempt = request.GetAttempt()
	q.Look = lookupOnly
	if lookupOnly && q.Until == 0 {
		return nil, model.Errorf(model.KindInvalid, "only queued requests, which have a deadline, can be looked up")
	}
	q.Direct = true
	response, err := l.Config.Router.Execute(ctx, who, q)
	if err != nil && q.Until == 0 {
		return nil, err
	}
	outward := func(v model.Value) model.Value { return router.Relocate(l.Config.Router.Shown(who, v), root.Below) }
	answer := &linkv1.ExecuteResponse{
		Revision: proto.FromPosition(response.Revision), Results: proto.FromArguments(router.RelocateAll(response.Results, outward)),
		Via: append([]string{l.Self.Name}, response.Via...), Change: response.Change, Created: router.FromCreated(response.ID),
		Command: response.Command,
	}
	if q.Until != 0 {
		answer.Error = proto.FromError(err)
		answer.Fate = linkv1.Fate(response.Fate)
		answer.Owner = proto.FromPosition(response.Owner)
	}
	answer.ProtoReflect().SetUnknown(response.Extra)
	return answer, nil
}

// ConsumerOf returns the principal of a request that arrived over a provider's link, and the local
// root of the named export. Its rights come from all exports of the link.
func (l *Links) ConsumerOf(link, name string, p *linkv1.Principal) (access.Principal, model.Path, error) {
	at, err := controller.LinksPath.Child(link)
	if err != nil {
		return access.Principal{}, model.Root, err
	}
	c, exists := l.Tree.Lookup(at)
	export, exported := ExportFor(l.Tree, link, name)
	if !exists || !exported {
		return access.Principal{}, model.Root, model.Errorf(model.KindDenied, "nothing is provided over this link")
	}
	_, root, err := ReadExport(export.Path.Base(), export.SettingNamed)
	if err != nil {
		return access.Principal{}, model.Root, err
	}
	who, err := peerPrincipal(link, c.SettingNamed(SettingPeerName).Text(), c.SettingNamed(SettingPeer).Text(), p)
	if err == nil {
		err = l.restrict(&who, p.GetRestriction())
	}
	return who, root, err
}

// peerPrincipal builds the principal of a request that arrived over a link. Only the peer itself is
// authenticated; the names before it are its claims.
func peerPrincipal(link, name, id string, p *linkv1.Principal) (access.Principal, error) {
	node, err := model.ParseNodeID(id)
	if err != nil {
		return access.Principal{}, err
	}
	if len(p.GetRelays()) >= access.MaxHops {
		return access.Principal{}, model.Errorf(model.KindExhausted, "the request has passed %d nodes, at most %d are allowed", len(p.GetRelays()), access.MaxHops)
	}
	who := access.Principal{Link: link, Chain: access.Chain{Person: access.Person{Name: p.GetPerson(), Node: p.GetNode()}}}
	for _, relay := range p.GetRelays() {
		if err := model.CheckSegment(relay); err != nil {
			return access.Principal{}, err
		}
		who.Chain.Hops = append(who.Chain.Hops, access.Hop{Node: relay})
	}
	who.Chain.Hops = append(who.Chain.Hops, access.Hop{Node: name, ID: node})
	return who, nil
}
