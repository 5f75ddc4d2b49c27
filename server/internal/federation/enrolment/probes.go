package enrolment

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
)

// ProbeFunctions are the enrolment functions that a consumer may call over a link. None of their
// parameters can make this node export or dial anything.
var ProbeFunctions = []model.Function{
	{Name: access.FunctionInviteProbe, Right: model.RightAdminister,
		Description: "Invites a probe that connects to this node and is mounted here. It also works over a link whose export grants administer.",
		Parameters: append([]model.Field{
			{Name: "name", Type: model.TypeString, Description: "The link's name."},
			{Name: "mount", Type: model.TypeString, Description: "Where to mount the probe's tree, as a path of this node."},
			{Name: "expires", Type: model.TypeDuration, Optional: true, Description: "How long the invitation is valid, by default 15m."},
			{Name: "addresses", Type: model.TypeString, Optional: true, Description: "Addresses at which the probe can reach this node, as host:port or https://host, separated by commas. By default its own."},
		}, mountTermParameters()...),
		Results: []model.Field{
			{Name: "token", Type: model.TypeString, Secret: true, Description: "To be pasted at the probe. It is shown once."},
			{Name: "expires", Type: model.TypeTime, Description: "When the token expires."},
			{Name: "addresses", Type: model.TypeString, Description: "The addresses that the probe will try."},
		}},
	{Name: access.FunctionWithdrawProbe, Right: model.RightAdminister, Idempotent: true,
		Description: "Cancels the invitation of a probe that has not joined, and removes its link and mount. It also works over a link whose export grants administer.",
		Parameters:  []model.Field{{Name: "name", Type: model.TypeString, Description: "The link's name."}}},
}

// InviteProbe implements /links:invite_probe.
func (l *Enrolment) InviteProbe(ctx context.Context, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	args := controller.ArgumentsOf(arguments)
	point, err := model.ParsePath(args.Text("mount", ""))
	if err != nil {
		return nil, model.Errorf(model.KindInvalid, "mount: %w", err)
	}
	if err := l.mayMountAt(by, point); err != nil {
		return nil, err
	}

	role := model.Argument{Name: "role", Value: model.String(links.RoleConsumer)}
	results, err := l.Invite(ctx, append(slices.Clip(arguments), role), by.Chain.String())
	if err != nil {
		return nil, err
	}
	return append(results, model.Argument{Name: "addresses", Value: model.String(args.Text("addresses", l.ReachedAt()))}), nil
}

// WithdrawProbe implements /links:withdraw_probe.
func (l *Enrolment) WithdrawProbe(ctx context.Context, args controller.Arguments, by access.Principal) error {
	defer l.HoldJoins()()
	c, exists := l.LinkNamed(args.Text("name", ""))
	if !exists || !controller.Sees(l.Config.Router.Decider(), by, &c) {
		return &model.Error{Kind: model.KindNotFound, Detail: "there is no link of that name"}
	}
	if c.SettingNamed(links.SettingPeer).Text() != "" {
		return &model.Error{Kind: model.KindUnsupported, Detail: "a node has joined that link", Remedy: "end it at " + l.Self.Name + " with `banyan links revoke " + c.Path.Base() + "`"}
	}
	if c.SettingNamed(links.SettingRole).Text() != links.RoleConsumer {
		return &model.Error{Kind: model.KindUnsupported, Detail: "that invitation is not for a probe", Remedy: "revoke it at " + l.Self.Name}
	}

	for _, mount := range links.MountsOf(l.Tree, c.Path.Base()) {
		point, _ := model.ParsePath(mount.SettingNamed(controller.SettingPath).Text()) // it was checked when it was set
		if err := l.mayMountAt(by, point); err != nil {
			return err
		}
	}
	return l.endInvitation(ctx, &c)
}

// mayMountAt restricts a caller on another node to mount points that it may configure.
func (l *Enrolment) mayMountAt(by access.Principal, point model.Path) error {
	if by.Link == "" {
		return nil
	}
	if !l.Config.Router.Decide(by, access.Entity{Path: point, Kind: controller.KindFolder}, model.RightConfigure, true).Allowed {
		return &model.Error{
			Kind: model.KindDenied, Detail: "you may not configure the probe's mount point at " + l.Self.Name,
			Remedy: "use a path that its export and your rules include",
		}
	}
	if l.InTenant(point) {
		return errProbeDials
	}
	return nil
}
