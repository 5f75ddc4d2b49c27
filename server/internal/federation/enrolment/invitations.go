package enrolment

import (
	"context"
	"time"

	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/store"
	"banyan/tree"
)

const (
	FunctionInvitations = "invitations"
	FunctionWithdraw    = "withdraw"

	// keepExpired is how long an unjoined link remains after its invitation has expired.
	keepExpired = 24 * time.Hour
)

var InvitationFunctions = []model.Function{
	{Name: FunctionInvitations, Right: model.RightAdminister, Idempotent: true,
		Description: "Lists this node's invitations: open ones, those that expired within the last day, and the one that each joined link used.",
		Results:     []model.Field{{Name: "invitations", Type: model.TypeTable, Description: "Each invitation with its link, creator, expiry time and state."}}},
	{Name: FunctionWithdraw, Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Cancels an unused invitation. A link that was created with it is removed; an existing link stays.",
		Parameters:  []model.Field{{Name: "name", Type: model.TypeString, Description: "The link's name."}}},
}

// The states of an invitation.
const (
	invitationOpen    = "open"
	invitationUsed    = "used"
	invitationExpired = "expired"
)

// invitation returns the state of a link's invitation, or "" if it has none.
func (l *Enrolment) invitation(ctx context.Context, c *tree.Context) (string, error) {
	until := c.SettingNamed(links.SettingInvitedTill).Time()
	if c.Schema.Kind != controller.KindLink || until == 0 {
		return "", nil
	}
	used, err := l.isRedeemed(ctx, c)
	switch {
	case err != nil:
		return "", err
	case used:
		return invitationUsed, nil
	case model.TimeOf(l.Config.Reached()) > until:
		return invitationExpired, nil
	}
	return invitationOpen, nil
}

// ListInvitations implements /links:invitations.
func (l *Enrolment) ListInvitations(ctx context.Context) ([]model.Argument, error) {
	t := &model.Table{Columns: []model.Column{
		{Name: "link", Type: model.TypeString}, {Name: "role", Type: model.TypeString}, {Name: "by", Type: model.TypeString}, {Name: "until", Type: model.TypeTime},
		{Name: "state", Type: model.TypeString}, {Name: "peer", Type: model.TypeString}, {Name: "again", Type: model.TypeBool},
		{Name: "used", Type: model.TypeInt64}, {Name: "uses", Type: model.TypeInt64}, {Name: "approval", Type: model.TypeString},
	}}
	var err error
	if t.Rows, err = l.reusableRows(ctx); err != nil {
		return nil, err
	}
	for _, c := range controller.DirectlyBelow(l.Tree, controller.LinksPath) {
		state, err := l.invitation(ctx, &c)
		if err != nil {
			return nil, err
		}
		if state == "" {
			continue
		}
		t.Rows = append(t.Rows, []model.Value{
			model.String(c.Path.Base()), c.SettingNamed(links.SettingRole), model.String(c.SettingNamed(links.SettingInvitedBy).Text()), c.SettingNamed(links.SettingInvitedTill),
			model.String(state), model.String(c.SettingNamed(links.SettingPeerName).Text()), model.Bool(state != invitationUsed && c.SettingNamed(links.SettingPeer).Text() != ""),
			{}, {}, {}, // only a reusable invitation has these
		})
	}
	return []model.Argument{{Name: "invitations", Value: model.TableValue(t)}}, nil
}

// Withdraw cancels an unused invitation, or revokes a reusable one.
func (l *Enrolment) Withdraw(ctx context.Context, args controller.Arguments) error {
	if found, err := l.revokeReusable(ctx, args.Text("name", "")); err != nil || found {
		return err
	}
	c, exists := l.LinkNamed(args.Text("name", ""))
	if !exists {
		return &model.Error{Kind: model.KindNotFound, Detail: "there is no link of that name", Remedy: "`banyan invitations` shows those that were made here"}
	}
	defer l.HoldJoins()()
	state, err := l.invitation(ctx, &c)
	switch {
	case err != nil:
		return err
	case state == "":
		return &model.Error{Kind: model.KindNotFound, Detail: "no invitation to link " + c.Path.Base() + " was made here"}
	case state == invitationUsed:
		return &model.Error{Kind: model.KindUnsupported, Detail: "the invitation was used: a node has joined", Remedy: "end the link with `banyan links revoke " + c.Path.Base() + "`"}
	}
	return l.endInvitation(ctx, &c)
}

// endInvitation removes an unjoined link with its export or mount. From a joined link it removes
// only the invitation.
func (l *Enrolment) endInvitation(ctx context.Context, c *tree.Context, more ...store.Change) error {
	if c.SettingNamed(links.SettingPeer).Text() != "" {
		_, err := l.Commits.Do(ctx, store.Commit{Changes: append(more, store.Set{Target: store.ByID(c.ID), Expected: c.Version, Settings: []store.Setting{
			{Name: links.SettingInvitation}, {Name: links.SettingInvitedTill}, {Name: links.SettingInvitedBy},
		}})})
		return err
	}
	changes := append(more, store.Remove{Target: store.ByID(c.ID), Expected: c.Version})
	for _, e := range links.ExportsOf(l.Tree, c.Path.Base()) {
		if to := controller.ExportedTo(e.SettingNamed); len(to) == 1 {
			changes = append(changes, store.Remove{Target: store.ByID(e.ID)})
		}
	}
	for _, m := range links.MountsOf(l.Tree, c.Path.Base()) {
		changes = append(changes, store.Remove{Target: store.ByID(m.ID)})
	}
	_, err := l.Commits.Do(ctx, store.Commit{Changes: changes})
	return err
}

// SweepInvitations removes the unjoined links whose invitations expired over a day ago.
func (l *Enrolment) SweepInvitations(ctx context.Context, rows []tree.Context) {
	if err := l.sweepAbandoned(ctx); err != nil {
		l.Log.Warn("a tenant's revoked invitation was not deleted", "error", err)
	}

	cutoff := l.Config.Cutoff(keepExpired)
	for i := range rows {
		c := &rows[i]
		until := c.SettingNamed(links.SettingInvitedTill).Time()
		unused := c.Schema.Kind == controller.KindLink && until != 0 && c.SettingNamed(links.SettingPeer).Text() == ""
		if !unused || until.Std().After(cutoff) {
			continue
		}
		row := store.Audit{
			Who: "banyan", From: "the node itself", Operation: "remove", Path: c.Path.String(), What: "its invitation expired and nobody joined", Outcome: audit.OutcomeDone,
		}
		release := l.HoldJoins()
		err := l.endInvitation(ctx, c, row)
		release()
		if err != nil {
			l.Log.Warn("an invitation that expired was not removed", "link", c.Path.Base(), "error", err)
		}
	}
}
