package links

import (
	"context"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/pki"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/store"
)

// SettingMovedTo marks the link of a probe whose tenant has left. It stays only to redirect the probe.
const SettingMovedTo = "moved_to"

// MovedToSetting declares it.
var MovedToSetting = model.TextOption(SettingMovedTo, model.Plain, "For a probe whose tenant has moved: the worker to which it is redirected. Set by the node.").ForAdministrators()

const (
	callRedirect = "redirect_link"
	// identifyTimeout bounds a probe's attempt to reach a successor.
	identifyTimeout = 20 * time.Second
)

// Successor is the node that takes a consumer's place in a link.
type Successor struct {
	Node      model.NodeID `json:"node"`
	Name      string       `json:"name"`
	Addresses []string     `json:"addresses"`
}

type redirection struct {
	Successor
	OnlyCheck bool `json:"only_check,omitempty"`
}

// CheckRedirect returns an error unless the provider of a link can reach a successor and would follow to it.
func (l *Links) CheckRedirect(ctx context.Context, link string, to Successor) error {
	return l.CallNode(ctx, link, callRedirect, redirection{to, true}, &struct{}{})
}

// Redirect makes the provider of a link connect to a successor from now on. First it passes on the tickets
// of the authors there, so that the successor can keep their rights current.
func (l *Links) Redirect(ctx context.Context, link string, to Successor, heir runas.Heir) error {
	provider := l.providerOf(link)
	held, err := l.Hub.AskAuthors(ctx, link, "", &linkv1.AuthorsRequest{})
	if err != nil {
		return err
	}
	passedOn, err := l.Config.Authors.PassOn(held.GetStored(), provider, heir)
	if err != nil {
		return err
	}
	for updates := range slices.Chunk(passedOn, maxUpdates) {
		if _, err := l.Hub.AskAuthors(ctx, link, "", &linkv1.AuthorsRequest{Updates: updates}); err != nil {
			return err
		}
	}
	return l.CallNode(ctx, link, callRedirect, redirection{Successor: to}, &struct{}{})
}

// serveRedirection replaces the consumer of a link. The link keeps its name and so its exports, and the
// successor gets nothing that the consumer could not have passed on. The consumer learns only whether the
// successor has answered, so it cannot explore this node's network.
func (l *Links) serveRedirection(ctx context.Context, link string, q redirection) (none struct{}, err error) {
	c, there := l.LinkNamed(link)
	addresses := strings.Join(q.Addresses, ",")
	switch {
	case !there || !c.SettingNamed(SettingDials).Bool() || !c.SettingNamed(SettingFollowMembers).Bool():
		return none, model.Errorf(model.KindDenied, "its link does not follow announced addresses: dials or %s is false there", SettingFollowMembers)
	case q.Node == l.Self.Node || l.HasPinnedRoot(q.Node) || slices.Contains(l.RevokedIDs(), q.Node):
		return none, model.Errorf(model.KindConflict, "it has another link with that node, or has revoked it")
	case CheckAddresses(addresses) != nil || model.CheckSegment(q.Name) != nil:
		return none, model.Errorf(model.KindInvalid, "the successor's name or addresses are invalid")
	}

	looking, cancel := context.WithTimeout(ctx, identifyTimeout)
	defer cancel()
	peer, reached := l.Hub.Identify(looking, pki.Token{Node: q.Node, Addresses: SplitAddresses(addresses)}, l.ProxyOf(ctx, &c))
	if !reached {
		return none, model.Errorf(model.KindUnavailable, "it cannot reach %s at %s", q.Name, addresses)
	}
	if q.OnlyCheck {
		return none, nil
	}

	settings := []store.Setting{
		{Name: SettingPeer, Value: model.String(q.Node.String())}, {Name: SettingPeerName, Value: model.String(q.Name)},
		{Name: SettingRoots, Value: model.Bytes(peer.Root.Raw)}, {Name: SettingAddresses, Value: model.String(addresses)},
		{Name: SettingPeerMembers}, {Name: SettingPeerEpoch}, {Name: SettingPeerRestores}, {Name: SettingPeerLeft},
	}
	row := store.Audit{
		Who: audit.Text("node " + controller.Clip(c.SettingNamed(SettingPeer).Text(), 12)), Operation: "redirect", Path: c.Path.String(),
		What: audit.Text("to " + q.Name + " (" + q.Node.Short() + ") at " + addresses), Outcome: audit.OutcomeDone,
	}
	changes := runas.Rehop(l.Tree, link, access.Hop{Node: q.Name, ID: q.Node})
	return none, l.ForgetClones(ctx, &c, append(changes, row, store.Set{Target: store.ByID(c.ID), Settings: settings})...)
}
