package links

import (
	"context"
	"slices"

	"banyan/model"
	"banyan/peering"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

// Quotas enforces the quotas of tenants on their probes. point is a mount point inside a tenant.
type Quotas interface {
	// AdmitMirrored checks the contexts that a probe adds, allowing for those that the same change
	// removes.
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
			// Events and history are looked up by ID, so a foreign ID would expose another tenant's data.
			if coming[i].ID.Node != peer {
				return model.Errorf(model.KindDenied, "the probe sent %s with the ID of another node", coming[i].Path)
			}
		}
		return l.Config.Quotas().AdmitMirrored(point, coming, going)
	}
}

// viaOf returns the nodes that a response has passed through. A probe is named after its link, as
// it is in routes.
func (l *Links) viaOf(p *router.MountPoint, answer *linkv1.ExecuteResponse) []string {
	if l.InTenant(p.Path) && len(answer.GetVia()) > 0 {
		return []string{p.Link}
	}
	return answer.GetVia()
}

// probePermission returns the enrolment policy for a probe. It accepts no nodes behind the probe,
// and reveals nothing about other nodes.
func (l *Links) probePermission() *peering.Permission {
	permit := peering.Permit{Revoked: l.RevokedIDs()}
	return &peering.Permission{Permit: permit, Told: &linkv1.Permit{By: l.Self.Name}}
}

// otherWorkers returns the nodes from which a tenant may have moved to the provider of a link.
func (l *Links) otherWorkers(link string) (workers []model.NodeID) {
	l.mu.RLock()
	var names []string
	for point, p := range l.points {
		if point.Parent() == isolation.Workers {
			names = append(names, p.Link)
		}
	}
	l.mu.RUnlock()

	for i := 0; i < len(names) && slices.Contains(names, link); i++ {
		if _, id, joined := l.Provider(names[i]); joined && names[i] != link {
			workers = append(workers, id)
		}
	}
	return workers
}
