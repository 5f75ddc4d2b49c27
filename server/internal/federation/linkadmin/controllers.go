package linkadmin

import (
	"context"

	"banyan/access"
	"banyan/internal/condition"
	"banyan/internal/net/tunnel"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/federation/enrolment"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/federation/links/uptake"
	"banyan/server/internal/federation/offsite"
	"banyan/server/internal/federation/replication"
	"banyan/tree"
)

// linksController is the controller of /links.
type linksController struct{ *Federation }

// Check validates the announced addresses and the list of revoked nodes.
func (m linksController) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op != controller.OpSet {
		return nil
	}
	if v, given := p.Given(links.SettingAnnounce); given {
		if err := m.CheckAnnounce(v.Text()); err != nil {
			return err
		}
	}
	return links.CheckRevokedIDs(p.After(links.SettingRevokedIDs).Text())
}

// Write refuses, since no variable is writable.
func (linksController) Write(ctx context.Context, at *tree.Context, name string, v model.Value) error {
	return controller.Passive{}.Write(ctx, at, name, v)
}

// Call runs a function of /links.
func (m linksController) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	switch function {
	case links.FunctionInvite:
		return m.Invite(ctx, arguments, by.Chain.String())
	case access.FunctionInviteProbe:
		return m.InviteProbe(ctx, arguments, by)
	case access.FunctionWithdrawProbe:
		return nil, m.WithdrawProbe(ctx, controller.ArgumentsOf(arguments), by)
	case links.FunctionJoin:
		return m.Join(ctx, arguments)
	case enrolment.FunctionInvitations:
		return m.ListInvitations(ctx)
	case enrolment.FunctionWithdraw:
		return nil, m.Withdraw(ctx, controller.ArgumentsOf(arguments))
	case enrolment.FunctionInviteMany:
		return m.InviteMany(ctx, controller.ArgumentsOf(arguments), by.Chain.String())
	case enrolment.FunctionProbes:
		return m.ListProbes(), nil
	case enrolment.FunctionApprove:
		return m.Approve(ctx, controller.ArgumentsOf(arguments), by.Chain.String())
	case enrolment.FunctionReject:
		return m.Reject(ctx, controller.ArgumentsOf(arguments), by.Chain.String())
	case enrolment.FunctionContinueSite:
		return nil, m.ContinueSite(ctx, controller.ArgumentsOf(arguments))
	case enrolment.FunctionTagSite:
		return nil, m.TagSite(ctx, controller.ArgumentsOf(arguments), by)
	case uptake.FunctionName:
		return m.uptake.List(ctx, controller.ArgumentsOf(arguments)["check"].Bool()), nil
	case FunctionMoveSite, FunctionPreviewMove, FunctionCancelMove, FunctionMoves:
		return m.MoveSite(ctx, function, controller.ArgumentsOf(arguments), by)
	case links.FunctionListening:
		return m.Listening(), nil
	case links.FunctionNodes:
		return m.ListNodes(), nil
	case links.FunctionRevokeNode:
		return m.RevokeNode(ctx, controller.ArgumentsOf(arguments))
	case links.FunctionAdmitNode:
		return m.AdmitNode(ctx, controller.ArgumentsOf(arguments))
	}
	return nil, model.Errorf(model.KindInternal, "/links has no function %s", function)
}

// linkController is the controller of links.
type linkController struct{ *Federation }

// Check validates changes to a link. Links are created only by inviting or joining.
func (k linkController) Check(ctx context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpCreate {
		return &model.Error{Kind: model.KindUnsupported, Detail: "a link is made by inviting another node or by joining it", Remedy: "call /links:invite or /links:join"}
	}
	if p.Op == controller.OpRemove {
		if err := k.MayForget(p.At); err != nil {
			return err
		}
		return k.purges.GuardPurge(ctx, p)
	}
	if p.Op == controller.OpSet {
		for _, fixed := range []string{links.SettingPeer, links.SettingRole, links.SettingRoots, links.SettingInvitation, links.SettingInvitedTill, links.SettingInvitedBy, links.SettingAttempt} {
			if _, given := p.Given(fixed); given {
				return model.Errorf(model.KindUnsupported, "%s is fixed when the link is created", fixed)
			}
		}
		for _, noted := range []string{links.SettingPeerEpoch, links.SettingPeerRestores, links.SettingPeerLeft} {
			if _, given := p.Given(noted); given {
				return &model.Error{Kind: model.KindUnsupported, Detail: noted + " is set by the node", Remedy: "call " + links.FunctionReadmit + " of the link"}
			}
		}
		if _, given := p.Given(links.SettingPeerMembers); given {
			return &model.Error{Kind: model.KindUnsupported, Detail: links.SettingPeerMembers + " is set by the node", Remedy: "set addresses, or follow_members to false"}
		}
		if err := links.CheckApproval(p); err != nil {
			return err
		}
		if err := offsite.CheckKeep(p); err != nil {
			return err
		}
		if err := links.CheckBeatSetting(p); err != nil {
			return err
		}
		if !p.After(links.SettingRevoked).Bool() && p.At.SettingNamed(links.SettingRevoked).Bool() {
			return &model.Error{Kind: model.KindUnsupported, Detail: "a revoked link cannot be reinstated", Remedy: "remove it and invite the other node again"}
		}
		if v, given := p.Given(links.SettingPeerName); given {
			if err := model.CheckName(v.Text()); err != nil {
				return err
			}
		}
		if v, given := p.Given(links.SettingAddresses); given {
			if err := links.CheckAddresses(v.Text()); err != nil {
				return err
			}
		}
		return links.CheckProxy(p.After(links.SettingProxy).Text(), p.After(links.SettingProxyUser).Text())
	}
	return nil
}

// Write refuses, since no variable is writable.
func (linkController) Write(ctx context.Context, at *tree.Context, name string, v model.Value) error {
	return controller.Passive{}.Write(ctx, at, name, v)
}

// Call runs a function of a link.
func (k linkController) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	switch function {
	case links.FunctionRevoke:
		return nil, k.Revoke(ctx, at)
	case links.FunctionPurge:
		return k.purges.Purge(ctx, at, controller.ArgumentsOf(arguments), by)
	case FunctionExplainLink:
		return k.explainLink(ctx, at), nil
	case links.FunctionRehearse:
		return k.Rehearsed.Start(at, controller.ArgumentsOf(arguments), by)
	case links.FunctionKeepRehearsing:
		return k.Rehearsed.Extend(at.Path.Base(), controller.ArgumentsOf(arguments).Text("id", ""))
	case links.FunctionEndRehearsal:
		k.Rehearsed.End(ctx, at.Path.Base(), links.ErrEndedEarly)
		return nil, nil
	case enrolment.FunctionRecover:
		return k.RecoverToken(at, controller.ArgumentsOf(arguments))
	case enrolment.FunctionInviteAgain:
		return k.InviteAgain(ctx, at, controller.ArgumentsOf(arguments), by.Chain.String())
	case links.FunctionChoose:
		return nil, k.Choose(ctx, at, int(controller.ArgumentsOf(arguments)[links.ParameterMachine].Int64()))
	case links.FunctionReadmit:
		return nil, k.Readmit(ctx, at)
	}
	return nil, model.Errorf(model.KindInternal, "a link has no function %s", function)
}

// exportController is the controller of exports.
type exportController struct{ *Federation }

// Check refuses an export with invalid settings or unsuitable links.
func (k exportController) Check(ctx context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if err := links.CheckExported(p); err != nil {
		return err
	}
	if _, _, err := links.ReadExport(p.Path.Base(), p.After); err != nil {
		return err
	}
	if _, err := tunnel.ParseList(p.After(tunnel.SettingAllow).Text()); err != nil {
		return err
	}
	return k.purges.GuardPurge(ctx, p)
}

// Write refuses, since no variable is writable.
func (exportController) Write(ctx context.Context, at *tree.Context, name string, v model.Value) error {
	return controller.Passive{}.Write(ctx, at, name, v)
}

// Call runs the preview function.
func (k exportController) Call(ctx context.Context, at *tree.Context, f string, a []model.Argument, by access.Principal) ([]model.Argument, error) {
	if f == links.FunctionPreview {
		return k.Preview(at, controller.ArgumentsOf(a), by)
	}
	return controller.Passive{}.Call(ctx, at, f, a, by)
}

// mountController is the controller of mounts.
type mountController struct{ *Federation }

// Check validates a mount, and keeps it from overlapping other mounts or local contexts.
func (k mountController) Check(ctx context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if err := links.CheckMounted(p); err != nil {
		return err
	}
	if err := isolation.AdmitMount(p); err != nil {
		return err
	}
	if err := enrolment.CheckSiteTags(p); err != nil {
		return err
	}
	if err := links.CheckPaceSettings(p); err != nil {
		return err
	}
	if err := links.CheckPermit(p.After); err != nil {
		return err
	}
	if err := links.CheckMountMemory(p.After(links.SettingMemory)); err != nil {
		return err
	}
	if _, _, err := replication.CopiedFrom(p.After(replication.SettingCopyEvents)); err != nil {
		return err
	}
	if _, err := condition.Optional(p.After(replication.SettingCopyWhere).Text()); err != nil {
		return err
	}
	if _, given := p.Given(controller.SettingPath); !given && p.Op == controller.OpSet {
		return nil
	}
	if err := links.CheckMount(p.Tree, p.After(controller.SettingPath).Text(), p.Path); err != nil {
		return err
	}
	path, err := model.ParsePath(p.After(controller.SettingPath).Text())
	if err != nil {
		return err
	}
	if stays := p.At != nil && p.At.SettingNamed(controller.SettingPath).Text() == path.String(); !stays {
		if err := k.CheckSuccessor(ctx, path); err != nil {
			return err
		}
	}
	return k.CheckEnrol(path)
}

// Write refuses, since no variable is writable.
func (mountController) Write(ctx context.Context, at *tree.Context, name string, v model.Value) error {
	return controller.Passive{}.Write(ctx, at, name, v)
}

// Call refuses, since a mount has no functions.
func (mountController) Call(ctx context.Context, at *tree.Context, f string, a []model.Argument, by access.Principal) ([]model.Argument, error) {
	return controller.Passive{}.Call(ctx, at, f, a, by)
}
