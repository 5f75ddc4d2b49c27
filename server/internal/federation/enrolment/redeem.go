package enrolment

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"strings"

	"banyan/internal/fault"
	"banyan/model"
	"banyan/pki"
	"banyan/proto/linkv1"
	"banyan/proto/modelv1"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/store"
	"banyan/tree"
)

// Joining returns nil if join attempts are accepted. They are while a recovery token is open or any
// invitation exists, even an ended one, so that its holder can learn why it is refused.
func (l *Enrolment) Joining() error {
	if l.recoveries.anyOpen(l.Config.Reached()) {
		return nil
	}
	for _, c := range controller.DirectlyBelow(l.Tree, controller.LinksPath) {
		if c.SettingNamed(links.SettingInvitedTill).Time() != 0 {
			return nil
		}
	}
	if all, err := l.reusables(context.Background()); err != nil || len(all) > 0 {
		return err
	}
	return pki.Refuse(pki.InvitationForeign, "there is no open invitation")
}

// redeemTries is how many attempts a redemption makes if the link changes concurrently.
const redeemTries = 3

// Redeem lets a node join with an invitation, and audits refusals.
func (l *Enrolment) Redeem(ctx context.Context, candidate pki.Peer, request *linkv1.RedeemRequest) (*linkv1.RedeemResponse, error) {
	response, err := l.redeemOnce(ctx, candidate, request)
	if err != nil {
		l.Log.Warn("an invitation was not redeemed", "node", candidate.Node.Short(), "address", candidate.Address, "error", err)
		l.Config.Audit.Refused(ctx, joinRow(candidate, request, audit.FailedText(err)))
	}
	return response, err
}

// redeemOnce redeems an invitation at most once. The same node may repeat the same attempt, in case
// the response was lost.
func (l *Enrolment) redeemOnce(ctx context.Context, candidate pki.Peer, request *linkv1.RedeemRequest) (*linkv1.RedeemResponse, error) {
	if err := model.CheckSegment(request.GetName()); err != nil {
		return nil, model.Errorf(model.KindInvalid, "name of the joining node: %w", err)
	}
	if len(request.GetAttempt()) != sha256.Size {
		return nil, model.Errorf(model.KindInvalid, "an attempt ID must have %d bytes", sha256.Size)
	}
	if err := links.CheckAddresses(strings.Join(request.GetAddresses(), ",")); err != nil {
		return nil, err
	}
	switch invitation, err := l.reusableFor(ctx, request.GetSecret()); {
	case err != nil:
		return nil, err
	case invitation != "":
		return l.redeemReusable(ctx, candidate, request, invitation)
	}
	for range redeemTries {
		c, err := l.invited(ctx, request.GetSecret())
		if err != nil {
			return nil, err
		}
		peer := c.SettingNamed(links.SettingPeer).Text()
		used, err := l.isRedeemed(ctx, &c)
		if err != nil {
			return nil, err
		}
		if used && !fault.Planted(fault.InvitationTwice) {
			return l.redeemedBefore(ctx, &c, peer, candidate, request)
		}
		if l.Config.Reached().After(c.SettingNamed(links.SettingInvitedTill).Time().Std()) {
			return nil, pki.Refuse(pki.InvitationExpired, "the invitation expired at "+c.SettingNamed(links.SettingInvitedTill).Time().String())
		}
		if peer != "" && !used {
			err = l.redeemAgain(ctx, &c, candidate, request)
		} else {
			err = l.redeemLink(ctx, &c, candidate, request)
		}
		if model.KindOf(err) == model.KindConflict {
			continue
		}
		if err != nil {
			return nil, err
		}
		l.Settle(ctx)
		l.Log.Info("a node joined", "link", c.Path.Base(), "node", candidate.Node.Short(), "name", request.GetName(), "address", candidate.Address)
		return l.redeemResponse(&c), nil
	}
	return nil, pki.Refuse(pki.InvitationUsed, "the invitation was used already")
}

// redeemLink serialises redemptions, so that a node with two invitations gets only one link.
func (l *Enrolment) redeemLink(ctx context.Context, c *tree.Context, candidate pki.Peer, request *linkv1.RedeemRequest) error {
	defer l.HoldJoins()()
	if err := l.checkDuplicate(candidate.Node, c.SettingNamed(links.SettingRole).Text(), c.Path); err != nil {
		return err
	}
	if err := l.checkKnown(candidate); err != nil {
		return err
	}
	if links.RoleOf(c) == pki.RoleConsumer {
		if err := l.CheckRevoked(candidate.Node); err != nil {
			return err
		}
	}
	return l.commitRedeemed(ctx, c, candidate, request)
}

func (l *Enrolment) commitRedeemed(ctx context.Context, c *tree.Context, candidate pki.Peer, request *linkv1.RedeemRequest) error {
	settings := []store.Setting{
		{Name: links.SettingPeer, Value: model.String(candidate.Node.String())}, {Name: links.SettingPeerName, Value: model.String(l.peerName(c.Path.Base(), request.GetName()))},
		{Name: links.SettingRoots, Value: model.Bytes(candidate.Root.Raw)}, {Name: links.SettingAttempt, Value: model.Bytes(request.GetAttempt())},
		{Name: links.SettingAddresses, Value: model.String(strings.Join(request.GetAddresses(), ","))},
	}
	set := store.Set{Target: store.ByID(c.ID), Settings: settings, Expected: c.Version}
	if fault.Planted(fault.InvitationTwice) {
		set.Expected = model.Revision{}
	}
	row := joinRow(candidate, request, audit.OutcomeDone)
	row.Path = c.Path.String()
	_, err := l.Commits.Do(ctx, store.Commit{Changes: []store.Change{row, set}})
	return err
}

// joinRow returns the audit record of a node that presents an invitation. The name is only its
// claim.
func joinRow(candidate pki.Peer, request *linkv1.RedeemRequest, outcome string) store.Audit {
	return store.Audit{
		Who: audit.Text("node " + candidate.Node.Short()), From: audit.Text(candidate.Address), Operation: "join",
		What: audit.Text("calls itself " + controller.Clip(request.GetName(), audit.MostShown)), Outcome: audit.Text(outcome),
	}
}

// redeemedBefore repeats the response for the same node and attempt, and refuses everyone else.
func (l *Enrolment) redeemedBefore(ctx context.Context, c *tree.Context, peer string, candidate pki.Peer, request *linkv1.RedeemRequest) (*linkv1.RedeemResponse, error) {
	attempt, err := l.Store.Secret(ctx, c.ID, links.SettingAttempt)
	if err != nil {
		return nil, err
	}
	if peer == candidate.Node.String() && subtle.ConstantTimeCompare(attempt.Bytes(), request.GetAttempt()) == 1 {
		return l.redeemResponse(c), nil
	}
	return nil, pki.Refuse(pki.InvitationUsed, "the invitation was used already")
}

// redeemResponse builds the response for a joined link, with the terms of its export if it has one.
func (l *Enrolment) redeemResponse(c *tree.Context) *linkv1.RedeemResponse {
	response := &linkv1.RedeemResponse{Link: c.Path.Base(), Name: l.Self.Name, Roots: [][]byte{l.Config.Authority.Root().Raw}}
	if e, exists := links.ExportFor(l.Tree, c.Path.Base(), ""); exists {
		if export, root, err := links.ReadExport(e.Path.Base(), e.SettingNamed); err == nil {
			response.Terms = &linkv1.ExportTerms{Right: modelv1.Right(export.Right), Root: root.String()}
			for _, p := range export.Paths {
				response.Terms.Patterns = append(response.Terms.Patterns, p.String())
			}
		}
	}
	return response
}
