package links

import (
	"context"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/pki"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/proto/modelv1"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

const (
	// explainTime is the total timeout for all nodes on the route; the deadline travels with the
	// request.
	explainTime = 5 * time.Second
	// maxExplained limits the length of text from another node.
	maxExplained = 600
)

// Explain asks the nodes on the route to a mounted context for their access decisions. The peer
// forwards the request. Nodes that cannot be asked are listed as such.
func (l *Links) Explain(ctx context.Context, who access.Principal, at model.Address, need model.Right, route tree.Route) []router.ExplainedHop {
	ctx, cancel := context.WithTimeout(ctx, explainTime)
	defer cancel()
	hops, err := l.askWhy(ctx, who, at, need)
	if err == nil {
		return hops
	}
	for _, hop := range route {
		hops = append(hops, router.ExplainedHop{Node: hop.Name, Need: need, Text: hop.Name + " cannot be asked: " + err.Error()})
	}
	return hops
}

func (l *Links) askWhy(ctx context.Context, who access.Principal, at model.Address, need model.Right) ([]router.ExplainedHop, error) {
	p, mounted := l.PointOf(at.Path)
	if !mounted {
		return nil, model.Errorf(model.KindUnavailable, "there is no link to it")
	}
	below, _ := p.Path.Below(at.Path)
	principal := l.PrincipalOf(who)
	if need == model.RightAdminister { // what a link allows of that depends on the user's rights to the whole site
		var err error
		if principal.Restriction, err = l.Config.Authors.Restrict(who, l.providerOf(p.Link)); err != nil {
			return nil, err
		}
	}
	answer, err := l.Hub.AskWhy(ctx, p.Link, &linkv1.ExplainRequest{
		Principal: principal, Export: p.Export, Path: below.String(), Name: at.Name, Right: modelv1.Right(need),
	})
	if err != nil {
		return nil, err
	}
	if err := proto.ToError(answer.GetError()); err != nil {
		return nil, err
	}
	var hops []router.ExplainedHop
	for _, h := range answer.GetHops()[:min(len(answer.GetHops()), access.MaxHops)] {
		hops = append(hops, router.ExplainedHop{
			Node: pki.Printable(h.GetNode(), maxExplained), Known: h.GetKnown(), Allowed: h.GetAllowed(), Rule: int(h.GetRule()),
			Origin: pki.Printable(h.GetOrigin(), maxExplained), Has: model.Right(h.GetHas()), Need: model.Right(h.GetNeed()), Text: pki.Printable(h.GetText(), maxExplained),
			Code: model.ErrorCode(pki.Printable(h.GetCode(), maxExplained)), Subject: pki.Printable(h.GetSubject(), maxExplained),
		})
	}
	return hops, nil
}

// ExplainTo answers a consumer's Explain request. Hidden and nonexistent contexts get the same
// answer.
func (l *Links) ExplainTo(ctx context.Context, link string, request *linkv1.ExplainRequest) (*linkv1.ExplainResponse, error) {
	who, root, err := l.ConsumerOf(link, request.GetExport(), request.GetPrincipal())
	if err != nil {
		return nil, err
	}
	below, err := model.ParsePath(request.GetPath())
	if err != nil {
		return nil, err
	}
	at := model.Address{Name: request.GetName()}
	if at.Path, err = root.Join(below); err != nil {
		return nil, err
	}
	if at.Name != "" {
		if err := model.CheckName(at.Name); err != nil {
			return nil, err
		}
	}
	need := model.Right(min(max(0, request.GetRight()), modelv1.Right(model.RightAdminister)))
	c, exists := l.Tree.Lookup(at.Path)
	if !exists || !l.Config.Router.Decide(who, access.Entity{Path: at.Path, Kind: c.Schema.Kind}, model.RightView, false).Allowed {
		return &linkv1.ExplainResponse{Hops: []*linkv1.ExplainedHop{{
			Node: l.Self.Name, Known: true, Need: modelv1.Right(max(need, model.RightView)), Text: "denied by " + l.Self.Name + ": nothing at this path is visible over this link",
		}}}, nil
	}
	answer := &linkv1.ExplainResponse{}
	for _, h := range l.Config.Router.Explain(ctx, who, who, at, need) {
		answer.Hops = append(answer.Hops, &linkv1.ExplainedHop{
			Node: h.Node, Known: h.Known, Allowed: h.Allowed, Rule: int32(h.Rule), Origin: h.Origin, Has: modelv1.Right(h.Has), Need: modelv1.Right(h.Need), Text: h.Text,
			Code: string(h.Code), Subject: h.Subject,
		})
	}
	return answer, nil
}
