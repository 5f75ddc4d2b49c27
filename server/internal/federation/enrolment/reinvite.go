package enrolment

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"strings"

	"banyan/model"
	"banyan/pki"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/store"
	"banyan/tree"
)

const FunctionInviteAgain = "invite_again"

// InviteAgainFunction restores trust with a peer whose root CA has expired, or that has pinned an
// outdated root CA of this node.
var InviteAgainFunction = model.Function{
	Name: FunctionInviteAgain, Right: model.RightAdminister, Local: true,
	Description: "Creates an invitation for this link's existing peer. When it joins, both nodes pin each other's current root CA, and the one that dials gains the other's addresses.",
	Parameters: []model.Field{
		{Name: "expires", Type: model.TypeDuration, Optional: true, Description: "How long the invitation is valid, by default 15m."},
		{Name: "addresses", Type: model.TypeString, Optional: true, Description: "Addresses at which the other node can reach this one, as host:port or https://host, separated by commas. The default is the listen address or, if that is a wildcard, the machine's names and addresses."},
	},
	Results: []model.Field{
		{Name: "token", Type: model.TypeString, Secret: true, Description: "The invitation to enter on the other node. It is shown only once."},
		{Name: "expires", Type: model.TypeTime, Description: "When the invitation expires."},
	},
}

// InviteAgain creates an invitation to an existing link. It replaces any unused earlier one.
func (l *Enrolment) InviteAgain(ctx context.Context, at *tree.Context, args controller.Arguments, by string) ([]model.Argument, error) {
	switch {
	case at.SettingNamed(links.SettingPeer).Text() == "":
		return nil, &model.Error{Kind: model.KindUnsupported, Detail: "nobody has joined this link yet", Remedy: "remove it, and invite the other node again"}
	case at.SettingNamed(links.SettingRevoked).Bool():
		return nil, &model.Error{Kind: model.KindUnsupported, Detail: "the link was revoked", Remedy: "remove it, and invite the other node again"}
	}
	addresses, err := l.ownAddresses(args)
	if err != nil {
		return nil, err
	}
	now := l.Config.Reached()
	token := pki.Token{
		Addresses: addresses, Node: l.Self.Node, JoinDials: !at.SettingNamed(links.SettingDials).Bool(), Inviter: links.RoleOf(at), Again: true,
	}
	if token.Expires, err = expiresOf(args, now); err != nil {
		return nil, err
	}
	if token, err = pki.NewToken(token, now); err != nil {
		return nil, err
	}
	hash := token.Secret.Hash()
	if _, err := l.Commits.Do(ctx, store.Commit{Changes: []store.Change{store.Set{Target: store.ByID(at.ID), Settings: []store.Setting{
		{Name: links.SettingInvitation, Value: model.Bytes(hash[:])}, {Name: links.SettingInvitedTill, Value: model.Instant(model.TimeOf(token.Expires))},
		{Name: links.SettingInvitedBy, Value: model.String(by)}, {Name: links.SettingAttempt, Value: model.Value{}},
	}}}}); err != nil {
		return nil, err
	}
	return []model.Argument{
		{Name: "token", Value: model.String(token.Reveal())}, {Name: "expires", Value: model.Instant(model.TimeOf(token.Expires))},
	}, nil
}

// isRedeemed reports whether a link's invitation was redeemed.
func (l *Enrolment) isRedeemed(ctx context.Context, c *tree.Context) (bool, error) {
	attempt, err := l.Store.Secret(ctx, c.ID, links.SettingAttempt)
	return len(attempt.Bytes()) > 0, err
}

// redeemAgain pins a new root CA for a link's peer. The secret authorizes the change, and the ID
// check ensures that it is the same node.
func (l *Enrolment) redeemAgain(ctx context.Context, c *tree.Context, candidate pki.Peer, request *linkv1.RedeemRequest) error {
	defer l.HoldJoins()()
	if c.SettingNamed(links.SettingPeer).Text() != candidate.Node.String() {
		return pki.Refuse(pki.InvitationForeign, "the invitation is only for the peer of link "+c.Path.Base()+", which is a different node")
	}
	row := joinRow(candidate, request, audit.OutcomeDone)
	row.Path = c.Path.String()
	settings := []store.Setting{{Name: links.SettingAttempt, Value: model.Bytes(request.GetAttempt())}}
	if c.SettingNamed(links.SettingDials).Bool() {
		settings = append(settings, links.AddAddresses(c, "", request.GetAddresses()))
	}
	return l.repin(ctx, row, c, candidate, settings, c.Version)
}

// repin pins a root CA for a link's peer on all links with it. It also clears the peer's epoch
// history, because holding the invitation proves that this is the legitimate node.
func (l *Enrolment) repin(ctx context.Context, row store.Audit, c *tree.Context, peer pki.Peer, settings []store.Setting, expected model.Revision) error {
	row.What = audit.Text(strings.TrimPrefix(row.What+", its root "+pki.Fingerprint(peer.Root).Short()+" pinned again", ", "))
	settings = append(settings, store.Setting{Name: links.SettingPeerRestores}, store.Setting{Name: links.SettingPeerLeft}, store.Setting{Name: links.SettingPeerEpoch})
	return l.PinAndReadmit(ctx, row, c, peer, store.Set{Target: store.ByID(c.ID), Settings: settings, Expected: expected})
}

// joinAgain redeems an invitation to an existing link. Besides the trust, it repairs how the nodes
// find each other: who dials, at which addresses, and through which proxy.
func (l *Enrolment) joinAgain(ctx context.Context, token pki.Token, args controller.Arguments) ([]model.Argument, error) {
	for _, other := range []string{"name", "mount", "paths", "right"} {
		if args.Text(other, "") != "" {
			return nil, &model.Error{Kind: model.KindInvalid, Detail: "the invitation renews an existing link, which keeps its " + other, Remedy: "leave it out, and change the setting afterwards if needed"}
		}
	}
	c, exists := l.linkWith(token.Node, token.Inviter.Other())
	if !exists {
		return nil, &model.Error{
			Kind: model.KindNotFound, Detail: "the invitation renews a link, and this node has none with the node " + token.Node.Short(),
			Remedy: "ask for an invitation to a new link, after the other node has removed this one",
		}
	}
	secret := token.Secret.Reveal()
	attempt := sha256.Sum256(append(append([]byte("attempt"), l.Self.Node[:]...), secret...))
	result := []model.Argument{{Name: "link", Value: model.String(c.Path.Base())}, {Name: "peer", Value: c.SettingNamed(links.SettingPeerName)}}
	if stored, err := l.Store.Secret(ctx, c.ID, links.SettingAttempt); err != nil || subtle.ConstantTimeCompare(stored.Bytes(), attempt[:]) == 1 {
		return result, err
	}
	proxy, proxySettings, err := links.ProxyGiven(args)
	if err != nil {
		return nil, err
	}
	addresses, err := l.addressesForInviter(token, args)
	if err != nil {
		return nil, err
	}
	if proxy.URL == "" {
		proxy = l.ProxyOf(ctx, &c)
	}
	response, who, address, err := l.Hub.Join(ctx, token, proxy, &linkv1.RedeemRequest{
		Secret: secret, Name: l.Self.Name, Roots: [][]byte{l.Config.Authority.Root().Raw}, Attempt: attempt[:], Addresses: addresses,
	})
	if err != nil {
		return nil, err
	}
	// The inviter has accepted this node's certificate by its own clock, and has pinned the root.
	if l.Config.Authority.IsProvisional() {
		if err := l.rotateRoot(ctx, "banyan", "joining "+address+" by an invitation"); err != nil {
			return nil, err
		}
	}
	row := store.Audit{
		Who: audit.Text("node " + who.Node.Short()), From: audit.Text(address), Operation: "join", Path: c.Path.String(),
		What: audit.Text("calls itself " + controller.Clip(response.GetName(), audit.MostShown)), Outcome: audit.OutcomeDone,
	}
	settings := []store.Setting{{Name: links.SettingAttempt, Value: model.Bytes(attempt[:])}, {Name: links.SettingDials, Value: model.Bool(token.JoinDials)}}
	if token.JoinDials {
		settings = append(settings, links.AddAddresses(&c, address, token.Addresses))
		settings = append(settings, links.ReplaceProxy(proxySettings)...)
	}
	if err := l.repin(ctx, row, &c, who, settings, model.Revision{}); err != nil {
		return nil, err
	}
	l.Hub.Reconnect()
	return result, nil
}

// linkWith returns the unrevoked link with a node on which this node has the given role.
func (l *Enrolment) linkWith(peer model.NodeID, role pki.Role) (tree.Context, bool) {
	for _, c := range controller.DirectlyBelow(l.Tree, controller.LinksPath) {
		toPeer := c.Schema.Kind == controller.KindLink && c.SettingNamed(links.SettingPeer).Text() == peer.String()
		if toPeer && links.RoleOf(&c) == role && !c.SettingNamed(links.SettingRevoked).Bool() {
			return c, true
		}
	}
	return tree.Context{}, false
}

// checkKnown refuses a candidate whose root CA differs from the one pinned for its ID on another
// link. Otherwise a linked node's old key could get back in through an ordinary invitation.
func (l *Enrolment) checkKnown(candidate pki.Peer) error {
	if !l.HasPinnedRoot(candidate.Node) || l.Pinned(candidate.Node, candidate.Root) {
		return nil
	}
	return pki.Refuse(pki.WrongFingerprint, "a node with that ID is already linked, with a different root CA")
}
