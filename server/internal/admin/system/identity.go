package system

import (
	"context"
	"fmt"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/store"
)

const (
	functionIdentity   = "identity"
	FunctionRotateRoot = "rotate_root"
)

var identityFunctions = []model.Function{{
	Name: functionIdentity, Right: model.RightAdminister, Idempotent: true,
	Description: "Shows the node's identity: its ID, root CA and certificates.",
	Results: []model.Field{
		{Name: "id", Type: model.TypeString, Description: "The node's permanent ID: the fingerprint of its first root CA."},
		{Name: "root", Type: model.TypeString, Description: "Fingerprint of the current root CA."},
		{Name: "from", Type: model.TypeTime, Description: "When the current root CA became valid."},
		{Name: "until", Type: model.TypeTime, Description: "When the current root CA expires."},
		{Name: "due", Type: model.TypeTime, Description: "When the node is due to rotate its root CA automatically."},
		{Name: "successions", Type: model.TypeInt64, Description: "Number of known earlier root CAs of this node."},
		{Name: "links_until", Type: model.TypeTime, Description: "When the node's certificate for links expires. It is renewed after two thirds of its lifetime."},
		{Name: "problem", Type: model.TypeString, Description: "Problem with the node's identity; empty if there is none."},
	},
}, {
	Name: FunctionRotateRoot, Right: model.RightAdminister, Local: true,
	Description: "Rotates the root CA: creates a new one, signed by the current one, and offers it to the peers. The node's ID stays the same. A stolen key needs new invitations instead.",
	Results: []model.Field{
		{Name: "root", Type: model.TypeString, Description: "Fingerprint of the new root CA."},
		{Name: "until", Type: model.TypeTime, Description: "When the new root CA expires."},
	},
}}

// rootCheckInterval is the longest interval between checks whether the root CA is due for rotation.
const rootCheckInterval = time.Minute

// IdentityKept is the evidence that the node's clock is right. The node rotates its root CA
// automatically only if a peer's clock agreed with its own, and the clock has not been set since.
// All peers would refuse a root dated in the future, and the previous one would be gone.
type IdentityKept struct {
	Agreed    time.Time // when a linked node's clock last agreed, by the node's clock
	AgreedRun time.Time // the same moment by the monotonic clock
}

// rotateRootWhenDue rotates the root CA when it is due, until ctx ends.
func (n *System) rotateRootWhenDue(ctx context.Context) error {
	var evidence IdentityKept
	ticker := time.NewTicker(max(100*time.Millisecond, min(rootCheckInterval, n.Options.Certificates.Root/20)))
	defer ticker.Stop()
	for {
		if err := n.LookAtRoot(ctx, &evidence); err != nil {
			n.Log.Error("the node's root CA was not rotated", "valid_until", n.Authority.Root().NotAfter, "error", err)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
	}
}

// LookAtRoot rotates the root CA if it is due and the clock can be trusted: either the node has no peers,
// or a peer has confirmed its clock. Failing that, it replaces an expired root CA by a provisional one.
func (n *System) LookAtRoot(ctx context.Context, evidence *IdentityKept) error {
	now := n.Now()
	linked, agree := n.Peers.ClocksAgree()
	if agree {
		evidence.Agreed, evidence.AgreedRun = now, time.Now()
	}
	switch {
	case now.Before(n.Authority.DueAt(n.Options.Certificates.Root)) || n.Authority.IsProvisional():
		return nil
	case !linked || evidence.isClockConfirmed(now):
		return n.SucceedRoot(ctx, "banyan", "the node itself, since it was due")
	case now.After(n.Authority.Root().NotAfter):
		if err := RescueRoot(n.Authority, n.Options, now); err != nil {
			return err
		}
		return n.renewCertificates()
	}
	return nil
}

// isClockConfirmed reports whether the clock has not been set since a peer's agreed with it.
func (k *IdentityKept) isClockConfirmed(now time.Time) bool {
	return !k.Agreed.IsZero() && (now.Sub(k.Agreed)-time.Since(k.AgreedRun)).Abs() < links.ClockTolerance
}

// RescueRoot gives a provisional root CA to a node whose own has expired by its clock, so that
// users can connect and repair it. Peers accept none of its certificates.
func RescueRoot(authority *pki.Authority, cfg *config.Config, now time.Time) error {
	cfg.Logger.Error("this node's root has expired, or its clock is wrong: other nodes reject it", "valid_until", authority.Root().NotAfter,
		"remedy", "check the clock; run `banyan invite --again LINK` at each other node, and `banyan join TOKEN` here")
	return authority.Provisional(now, cfg.Certificates.Root)
}

// SucceedRoot rotates the root CA and announces the new one to peers. The API keeps a certificate
// from the old root until that certificate expires, so that users have time to install the new
// ca.pem.
func (n *System) SucceedRoot(ctx context.Context, who, why string) error {
	row := store.Audit{
		Who: audit.Text(who), From: audit.Text(why), Operation: "succeed", Path: controller.SystemPath.String(), What: "the node's root " + pki.Fingerprint(n.Authority.Root()).Short(), Outcome: "begun",
	}
	if err := n.Audit.Write(ctx, row); err != nil {
		return err
	}
	now := n.Now()
	if api := n.API.OwnLeaf(); api != nil && now.Before(n.Authority.Root().NotAfter) && !n.Authority.IsProvisional() {
		if err := api.Renew(); err != nil {
			n.Log.Warn("the API's certificate could not be renewed before the root CA is rotated", "error", err)
		}
	}
	var err error
	if n.Authority.IsProvisional() {
		err = n.Authority.Confirm()
	} else {
		err = n.Authority.Rotate(now, n.Options.Certificates.Root)
	}
	if err != nil {
		return err
	}
	n.Log.Info("this node's root CA was rotated", "root", pki.Fingerprint(n.Authority.Root()).Short(), "valid_until", n.Authority.Root().NotAfter, "by", who)
	return n.Peers.Renewed()
}

// renewCertificates issues new API and link certificates from the current root.
func (n *System) renewCertificates() error {
	if api := n.API.OwnLeaf(); api != nil {
		if err := api.Renew(); err != nil {
			return err
		}
	}
	return n.Peers.Renewed()
}

// rotateRoot implements the function rotate_root of /system. It requires every right, because the
// root's key identifies the node to all its peers.
func (n *System) rotateRoot(ctx context.Context, by access.Principal, _ controller.Arguments) ([]model.Argument, error) {
	everything := []access.Rule{{Pattern: model.Everything, Right: model.RightAdminister}}
	if err := n.Auth.Policies.Decider().CanGrant(by, everything); err != nil {
		return nil, err
	}
	if n.Authority.Successions() >= pki.MostSuccessions {
		return nil, &model.Error{
			Kind: model.KindExhausted, Detail: fmt.Sprintf("the root CA was rotated %d times, which is the most that a newly linked node can verify", pki.MostSuccessions),
			Remedy: "keep this root CA, or set up a new node with `banyan init`",
		}
	}
	if err := n.SucceedRoot(ctx, by.Chain.String(), "somebody asked for it"); err != nil {
		return nil, err
	}
	root := n.Authority.Root()
	return []model.Argument{
		{Name: "root", Value: model.String(pki.Fingerprint(root).String())}, {Name: "until", Value: model.Instant(model.TimeOf(root.NotAfter))},
	}, nil
}

// identity implements the function identity of /system.
func (n *System) identity(context.Context, access.Principal, controller.Arguments) ([]model.Argument, error) {
	root, now := n.Authority.Root(), n.Now()
	problem := ""
	switch {
	case n.Authority.IsProvisional():
		problem = "its root has expired, or its clock is wrong: it presents a provisional certificate, which other nodes reject"
	case now.After(root.NotAfter), now.Before(root.NotBefore):
		problem = "its root is not valid by this machine's clock"
	case now.After(n.Authority.DueAt(n.Options.Certificates.Root)):
		problem = "its root CA is due for rotation, but no linked node confirms its clock"
	}
	return []model.Argument{
		{Name: "id", Value: model.String(n.ID.String())}, {Name: "root", Value: model.String(pki.Fingerprint(root).String())},
		{Name: "from", Value: model.Instant(model.TimeOf(root.NotBefore))}, {Name: "until", Value: model.Instant(model.TimeOf(root.NotAfter))},
		{Name: "due", Value: model.Instant(model.TimeOf(n.Authority.DueAt(n.Options.Certificates.Root)))},
		{Name: "successions", Value: model.Int64(int64(n.Authority.Successions()))},
		{Name: "links_until", Value: model.Instant(model.TimeOf(n.Peers.LeafUntil()))}, {Name: "problem", Value: model.String(problem)},
	}, nil
}
