package links

import (
	"context"

	"banyan/model"
	"banyan/peering"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

// Quotas holds the probes of tenants to their quotas. point is a mount point inside a tenant.
type Quotas interface {
	// AdmitMirrored refuses contexts that a probe sends, given those that go in the same change.
	AdmitMirrored(point model.Path, coming, going []peering.Row) error
	// AdmitForwarded refuses a request that would create too much at a probe.
	AdmitForwarded(point model.Path, q *router.Request) error
	// AwaitEventQuota waits until events may be copied, and returns how many.
	AwaitEventQuota(ctx context.Context, point model.Path) (uint64, error)
	// CountCopied counts copied events, whether or not they fit.
	CountCopied(point model.Path, events []model.KeptEvent)
}

// The default memory limit of a probe's mount is a base, and a share for each context of the quota.
const (
	probeMemory           = 16 << 20
	probeMemoryPerContext = 8 << 10
)

// InTenant reports whether a mount point is that of a tenant's probe.
func (l *Links) InTenant(point model.Path) bool {
	_, inside := isolation.Above(l.Tree, point)
	return inside
}

// memoryOf returns the memory limit of the mount at a point.
func (l *Links) memoryOf(mount *tree.Context, point model.Path) int64 {
	set := mount.SettingNamed(SettingMemory)
	tenant, inside := isolation.Above(l.Tree, point)
	if !inside || !set.IsNone() {
		return mountMemory(set)
	}
	contexts := min(tenant.SettingNamed(isolation.SettingMaxContexts).Int64(), maxMountMemory)
	return min(mountMemory(set), probeMemory+contexts*probeMemoryPerContext)
}

// admitterOf returns the peering.MirrorConfig.Admit of a mount, which is nil outside tenants.
func (l *Links) admitterOf(point model.Path, peer model.NodeID) func(coming, going []peering.Row) error {
	if !l.InTenant(point) {
		return nil
	}
	return func(coming, going []peering.Row) error {
		for i := range coming {
			// Events and history go by ID, so the ID of another tenant's context would show them here.
			if coming[i].ID.Node != peer {
				return model.Errorf(model.KindDenied, "the probe sent %s with the ID of another node", coming[i].Path)
			}
		}
		return l.Config.Quotas().AdmitMirrored(point, coming, going)
	}
}

// viaOf returns the nodes that a response has passed. A probe has its link's name, as in routes.
func (l *Links) viaOf(p *router.MountPoint, answer *linkv1.ExecuteResponse) []string {
	if l.InTenant(p.Path) && len(answer.GetVia()) > 0 {
		return []string{p.Link}
	}
	return answer.GetVia()
}

// probePermission accepts no nodes behind a probe, and tells it nothing of other nodes.
func (l *Links) probePermission() *peering.Permission {
	permit := peering.Permit{Revoked: l.RevokedIDs()}
	return &peering.Permission{Permit: permit, Told: &linkv1.Permit{By: l.Self.Name}}
}
