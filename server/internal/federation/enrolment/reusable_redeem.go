package enrolment

import (
	"context"
	"fmt"
	"slices"

	"banyan/model"
	"banyan/pki"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/federation/links"
	"banyan/store"
	"banyan/tree"
)

// copyRemedy is the hint for a cloned machine that has another's identity. Revoking the link would
// disconnect the original.
const copyRemedy = "if this machine is a copy of another, as from an image, leave that link alone and give the copy its own identity with `banyan identity reset`"

// reusableFor returns the name of the reusable invitation that has a secret, or "".
func (l *Enrolment) reusableFor(ctx context.Context, secret []byte) (string, error) {
	all, err := l.reusables(ctx)
	for name := range all {
		if all[name].Hash.Matches(secret) {
			return name, nil
		}
	}
	return "", err
}

// redeemReusable gives a probe a new link, on which this node is the consumer. It never changes an
// existing link, and creates no export.
func (l *Enrolment) redeemReusable(ctx context.Context, candidate pki.Peer, request *linkv1.RedeemRequest, invitation string) (*linkv1.RedeemResponse, error) {
	link, err := l.admitProbe(ctx, candidate, request, invitation)
	if err != nil {
		return nil, err
	}
	l.Settle(ctx)
	return &linkv1.RedeemResponse{Link: link, Name: l.Self.Name, Roots: [][]byte{l.Config.Authority.Root().Raw}}, nil
}

// admitProbe checks a probe, creates its link, and returns the link's name.
func (l *Enrolment) admitProbe(ctx context.Context, candidate pki.Peer, request *linkv1.RedeemRequest, invitation string) (string, error) {
	defer l.HoldJoins()()
	all, err := l.reusables(ctx)
	if err != nil {
		return "", err
	}
	r := all[invitation]
	r.Revoked = r.Revoked || l.isAbandoned(&r)
	isCandidate := func(c tree.Context) bool { return c.SettingNamed(links.SettingPeer).Text() == candidate.Node.String() }
	rows := controller.DirectlyBelow(l.Tree, controller.LinksPath)
	at := slices.IndexFunc(rows, isCandidate)
	if r.Revoked && at < 0 || !r.Hash.Matches(request.GetSecret()) {
		return "", pki.RefusedBy(pki.InvitationForeign, "the invitation was revoked")
	}
	if err := l.checkKnown(candidate); err != nil {
		return "", err
	}
	if err := l.CheckRevoked(candidate.Node); err != nil {
		return "", err
	}
	if at >= 0 {
		return rows[at].Path.Base(), l.checkRepeat(&rows[at], invitation)
	}

	if err := l.checkOpen(&r); err != nil {
		return "", err
	}
	if r.ContextID == "" && l.autoApproves(&r) {
		if err := l.checkFolder(r.Folder); err != nil {
			return "", err
		}
	}
	point, err := l.freePoint(ctx, r.Folder, request.GetName())
	if err != nil {
		return "", err
	}
	link, changes, err := l.probeChanges(&r, candidate, point)
	if err != nil {
		return "", err
	}

	row := joinRow(candidate, request, audit.OutcomeDone)
	row.Path = controller.LinksPath.String() + "/" + link
	row.What = audit.Text(row.What + ", with the invitation " + r.Name)
	r.Used++
	if err := l.saveReusable(ctx, &r, append(changes, row)...); err != nil {
		return "", err
	}
	l.Log.Info("a probe joined", "invitation", r.Name, "link", link, "node", candidate.Node.Short(), "address", candidate.Address)
	return link, nil
}

// checkRepeat refuses a node that already has a link, unless it is retrying the request that
// created the link.
func (l *Enrolment) checkRepeat(link *tree.Context, invitation string) error {
	switch {
	case link.SettingNamed(links.SettingRevoked).Bool():
		return pki.RefusedBy(pki.Revoked, "the link of this node was revoked, and a reusable invitation cannot replace it")
	case link.SettingNamed(links.SettingJoinedWith).Text() == invitation && !l.hasSentData(link):
		return nil // it has never connected, so the response may have been lost
	}
	return &model.Error{
		Kind: model.KindExists, Node: l.Self.Name, Detail: "a node with this identity already has the link " + link.Path.Base(), Remedy: copyRemedy,
	}
}

func (l *Enrolment) hasSentData(link *tree.Context) bool {
	return slices.ContainsFunc(l.AllMounts(), func(m *links.Mount) bool { return m.Link == link.Path.Base() && l.hasContexts(m.Path) })
}

// checkOpen returns an error if an invitation cannot admit another probe.
func (l *Enrolment) checkOpen(r *reusable) error {
	switch r.state(l.Config.Reached()) {
	case invitationUsed:
		return pki.RefusedBy(pki.InvitationUsed, fmt.Sprintf("the invitation has no uses left, of %d", r.Uses))
	case invitationExpired:
		return pki.RefusedBy(pki.InvitationExpired, "the invitation expired at "+model.TimeOf(r.Until).String())
	}
	if int64(len(l.waiting(r.Name))) >= r.MaxWaiting {
		return &model.Error{
			Kind: model.KindExhausted, Node: l.Self.Name, Detail: fmt.Sprintf("the invitation has reached its limit of waiting probes, which is %d", r.MaxWaiting),
			Remedy: "approve or reject some with `banyan probes` at " + l.Self.Name + ", then try again",
		}
	}
	return l.checkClusterVersion()
}

// probeChanges creates a probe's link, whose name it returns, and its mount unless it has to wait.
func (l *Enrolment) probeChanges(r *reusable, candidate pki.Peer, point model.Path) (string, []store.Change, error) {
	name := point.Base()
	if tenant, inside := isolation.Above(l.Tree, point); inside {
		name = l.FreeName(tenant.Path.Base() + "." + name)
	}
	path, _ := controller.LinksPath.Child(name) // it is a valid segment
	settings := []store.Setting{
		{Name: links.SettingRole, Value: model.String(links.RoleConsumer)}, {Name: links.SettingDials, Value: model.Bool(false)},
		{Name: links.SettingPeer, Value: model.String(candidate.Node.String())}, {Name: links.SettingPeerName, Value: model.String(name)},
		{Name: links.SettingRoots, Value: model.Bytes(candidate.Root.Raw)}, {Name: links.SettingJoinedWith, Value: model.String(r.Name)},
		{Name: links.SettingJoinedFrom, Value: model.String(candidate.Address)},
		{Name: links.SettingJoinedAt, Value: model.Instant(model.TimeOf(l.Config.Now()))},
	}
	if l.autoApproves(r) {
		settings = append(settings, store.Setting{Name: links.SettingApproval, Value: model.String(links.ApprovalAutomatic)})
	} else {
		settings = append(settings,
			store.Setting{Name: links.SettingApproval, Value: model.String(links.ApprovalWaiting)},
			store.Setting{Name: auth.SettingEnabled, Value: model.Bool(false)}, // older releases understand this too
		)
	}

	switch {
	case l.InTenant(point):
		settings = append(settings, keepProbeBackups)
	case !l.autoApproves(r):
		return name, l.linkCommit(path, append(settings, store.Setting{Name: links.SettingPendingMount, Value: model.String(point.String())})).Changes, nil
	}
	commit := l.linkCommit(path, settings)
	err := l.addProbeMount(&commit, name, point, r.Tags)
	return name, commit.Changes, err
}
