package links

import (
	"context"
	"crypto/x509"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// ClockTolerance is the maximum skew at which a peer's clock confirms this node's. It equals how
// far certificates are backdated.
const ClockTolerance = 5 * time.Minute

// pinRotatedRoot pins a peer's rotated root CA in place of the old one, which is then rejected on
// all links with that node.
func (l *Links) pinRotatedRoot(ctx context.Context, who pki.Peer) error {
	l.pinning.Lock()
	defer l.pinning.Unlock()
	if l.Pinned(who.Node, who.Root) && !l.Pinned(who.Node, who.Succeeds) {
		return nil // another connection has already pinned the new root CA
	}
	if !l.Pinned(who.Node, who.Succeeds) {
		return pki.Refuse(pki.WrongFingerprint, "the root CA that it replaces is no longer pinned")
	}
	row := store.Audit{
		Who: audit.Text("node " + who.Node.Short()), From: audit.Text(who.Address), Operation: "succeed",
		What:    "its root " + pki.Fingerprint(who.Root).Short() + " in place of " + pki.Fingerprint(who.Succeeds).Short() + ", which signed for it",
		Outcome: audit.OutcomeDone,
	}
	if err := l.Pin(ctx, row, who.Node, who.Root); err != nil {
		return err
	}
	l.Log.Info("a peer's root CA was rotated", "node", who.Node.Short(), "root", pki.Fingerprint(who.Root).Short(), "before", pki.Fingerprint(who.Succeeds).Short())
	return nil
}

// Pin makes root the only pinned root CA of a node on all links with it. That includes disabled and
// revoked links, since a pin on any link counts for the node.
func (l *Links) Pin(ctx context.Context, row store.Audit, node model.NodeID, root *x509.Certificate, more ...store.Change) error {
	commit := store.Commit{Changes: append([]store.Change{row}, more...)}
	for _, c := range controller.DirectlyBelow(l.Tree, controller.LinksPath) {
		if c.Schema.Kind != controller.KindLink || c.SettingNamed(SettingPeer).Text() != node.String() {
			continue
		}
		if row.Path == "" {
			row.Path = c.Path.String()
			commit.Changes[0] = row
		}
		commit.Changes = append(commit.Changes, store.Set{
			Target: store.ByID(c.ID), Settings: []store.Setting{{Name: SettingRoots, Value: model.Bytes(root.Raw)}},
		})
	}
	if _, err := l.Commits.Do(ctx, commit); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.PinnedRoots[node] = []*x509.Certificate{root} // the next connection may arrive before the next reconcile
	return nil
}

// PinAndReadmit pins a root CA for the peer of a link, and accepts whichever epoch of it connects next.
func (l *Links) PinAndReadmit(ctx context.Context, row store.Audit, link *tree.Context, peer pki.Peer, more store.Change) error {
	l.pinning.Lock()
	defer l.pinning.Unlock()
	if err := l.Pin(ctx, row, peer.Node, peer.Root, more); err != nil {
		return err
	}
	l.acceptAnyEpoch(link)
	return nil
}

// HasPinnedRoot reports whether any root CA is pinned for a node.
func (l *Links) HasPinnedRoot(node model.NodeID) bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return len(l.PinnedRoots[node]) > 0
}

// Pinned reports whether root is a pinned root CA of the node.
func (l *Links) Pinned(node model.NodeID, root *x509.Certificate) bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for _, known := range l.PinnedRoots[node] {
		if known.Equal(root) {
			return true
		}
	}
	return false
}

// Renewed issues a link certificate under the current root CA, and reconnects so that peers see it
// at once.
func (l *Links) Renewed() error {
	err := l.Leaf.Renew()
	l.Hub.Reconnect()
	return err
}

// ClocksAgree reports whether the node has links, and whether any peer's clock agrees with its own.
func (l *Links) ClocksAgree() (linked, agree bool) {
	for _, c := range controller.DirectlyBelow(l.Tree, controller.LinksPath) {
		if c.Schema.Kind != controller.KindLink || c.SettingNamed(SettingPeer).Text() == "" || c.SettingNamed(SettingRevoked).Bool() {
			continue
		}
		linked = true
		status, exists := l.Hub.Status(c.Path.Base())
		if exists && status.State == peering.StateUp && status.Skew.Abs() < ClockTolerance {
			agree = true
		}
	}
	return linked, agree
}

// LeafUntil returns when the link certificate expires.
func (l *Links) LeafUntil() time.Time { return l.Leaf.Current().Leaf.NotAfter }
