package tenants

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/admin/tenants/erasure"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/federation/enrolment"
	"banyan/server/internal/federation/links"
	"banyan/store"
	"banyan/tree"
)

// probeController lets a tenant's administrators manage the links of its probes, without any right
// on /links and /mounts. The path of the probe's context decides all that the link may do.
type probeController struct {
	controller.Passive
	*Service
}

// Check refuses a probe outside its folder, and a removal that would leave its link behind.
func (probeController) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		if _, linked := probeAt(p.Tree, p.Path); linked {
			return &model.Error{Kind: model.KindConflict, Detail: "the probe has a link", Remedy: "use banyan tenants probes remove TENANT " + p.Path.Base()}
		}
		return nil
	}

	tenant, inside := isolation.Above(p.Tree, p.Path)
	if !inside {
		return &model.Error{Kind: model.KindInvalid, Detail: "this kind is for the probes of tenants", Remedy: "use banyan invite"}
	}
	if _, linked := probeAt(p.Tree, p.Path); linked || p.Op != controller.OpCreate {
		return nil
	}
	if err := isolation.CheckProbePath(p.Path, isolation.FolderProbes); err != nil {
		return err
	}
	return isolation.AdmitProbe(p.Tree, &tenant)
}

// probeAt returns the link of the probe whose context is at a path.
func probeAt(in controller.View, path model.Path) (isolation.Probe, bool) {
	tenant, _ := isolation.PlaceOf(path)
	probes := isolation.Probes(in)[tenant]
	at := slices.IndexFunc(probes, func(p isolation.Probe) bool { return p.Context() == path })
	if at < 0 {
		return isolation.Probe{}, false
	}
	return probes[at], true
}

// mayChangeLinks refuses a request over a link, unless this node is a worker.
func (s *Service) mayChangeLinks(by access.Principal) error {
	if by.Link != "" && !isolation.IsWorker(s.Tree, model.Root) {
		return &model.Error{Kind: model.KindDenied, Detail: "the node " + s.Name + " is not marked as a worker", Remedy: isolation.MarkRemedy}
	}
	return nil
}

// Call invites, approves, recovers or deletes a probe.
func (c probeController) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	if err := c.mayChangeLinks(by); err != nil {
		return nil, err
	}

	c.linking.Lock()
	defer c.linking.Unlock()
	if now, there := c.Tree.Lookup(at.Path); !there || now.ID != at.ID {
		return nil, model.Errorf(model.KindConflict, "the probe was removed")
	}
	probe, _ := probeAt(c.Tree, at.Path)
	link, linked := c.Enrolment.LinkNamed(probe.Link)
	switch {
	case function == functionInvite:
		return c.inviteProbe(ctx, at.Path, arguments, by)
	case function == functionDelete:
		if err := c.deleteProbe(ctx, at); err != nil || !linked {
			return nil, err
		}
		return nil, c.Enrolment.DropBackups(&link)
	case !linked || link.SettingNamed(links.SettingPeer).Text() == "":
		return nil, model.Errorf(model.KindConflict, "no node has joined as this probe")
	case function == enrolment.FunctionRecover:
		return c.Enrolment.RecoverToken(&link, controller.ArgumentsOf(arguments))
	}
	_, err := c.Enrolment.Approve(ctx, controller.Arguments{"probes": model.String(probe.Link)}, by.Chain.String())
	return nil, err
}

// inviteProbe creates the link of a probe, replaces an unused invitation, or renews a joined link.
func (s *Service) inviteProbe(ctx context.Context, path model.Path, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	if probe, linked := probeAt(s.Tree, path); linked {
		link, there := s.Enrolment.LinkNamed(probe.Link)
		if there && link.SettingNamed(links.SettingPeer).Text() != "" {
			return s.Enrolment.InviteAgain(ctx, &link, controller.ArgumentsOf(arguments), by.Chain.String())
		}
		if err := s.unlink(ctx, probe); err != nil {
			return nil, err
		}
	}

	defer s.Enrolment.HoldJoins()() // a reusable invitation could take the last place of the quota
	tenant, _ := isolation.PlaceOf(path)
	return s.Enrolment.Invite(ctx, append(slices.Clip(arguments),
		model.Argument{Name: "name", Value: model.String(s.Enrolment.FreeName(tenant.Base() + "." + path.Base()))},
		model.Argument{Name: "role", Value: model.String(links.RoleConsumer)},
		model.Argument{Name: "mount", Value: model.String(isolation.PointOf(path).String())},
	), by.Chain.String())
}

// deleteProbe removes a probe with its link, and returns when its contexts have left the tree.
func (s *Service) deleteProbe(ctx context.Context, at *tree.Context) error {
	own := store.Remove{Target: controller.Target(at), Below: true}
	probe, linked := probeAt(s.Tree, at.Path)
	if !linked {
		_, err := s.Commits.Do(ctx, store.Commit{Changes: []store.Change{own}})
		return err
	}
	return s.unlink(ctx, probe, own)
}

// unlink removes the link and the mount of a probe, in one commit with further changes.
func (s *Service) unlink(ctx context.Context, probe isolation.Probe, changes ...store.Change) error {
	tenant, _ := isolation.At(s.Tree, probe.Point)
	if link, there := s.Enrolment.LinkNamed(probe.Link); there {
		if node, err := model.ParseNodeID(link.SettingNamed(links.SettingPeer).Text()); err == nil {
			changes = append(changes, erasure.NoteProbe(tenant.ID, node))
		}
	}
	for _, folder := range []model.Path{controller.LinksPath, controller.MountsPath} {
		path, _ := folder.Child(probe.Link) // it was checked when the link was made
		if c, there := s.Tree.Lookup(path); there {
			changes = append(changes, store.Remove{Target: store.ByID(c.ID)})
		}
	}
	if _, err := s.Commits.Do(ctx, store.Commit{Changes: changes}); err != nil {
		return err
	}
	s.Enrolment.Settle(ctx)
	return nil
}
