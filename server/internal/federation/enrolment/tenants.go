package enrolment

import (
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/federation/offsite"
	"banyan/store"
	"banyan/tree"
)

// errProbeDials stops a tenant from making this node dial an address outside its allow-list.
var errProbeDials = &model.Error{
	Kind: model.KindInvalid, Detail: "a tenant's probe is invited here, and opens the connections", Remedy: "use banyan tenants probes invite TENANT NAME",
}

// keepProbeBackups bounds what a tenant can store in the backups of its probes, together with max_probes.
var keepProbeBackups = store.Setting{Name: offsite.SettingKeepBackups, Value: model.Int64(16 << 20)}

// mountsInTenant reports whether the arguments of a link have a mount point inside a tenant.
func (l *Enrolment) mountsInTenant(args controller.Arguments) bool {
	point, _ := model.ParsePath(args.Text("mount", "")) // addSide refuses an invalid one
	return l.InTenant(point)
}

// probeSettings returns the additional settings of an invited link, if it is for a tenant's probe.
func (l *Enrolment) probeSettings(args controller.Arguments, joinerDials bool) ([]store.Setting, error) {
	switch {
	case !l.mountsInTenant(args):
		return nil, nil
	case !joinerDials:
		return nil, errProbeDials
	}
	return []store.Setting{keepProbeBackups}, nil
}

// peerName returns the name for the node that joins a link. A tenant's probe gets the link's name,
// so that it cannot impersonate another node in alerts, events and labels.
func (l *Enrolment) peerName(link, claimed string) string {
	if _, ok := isolation.ProbeOfLink(l.Tree, link); ok {
		return link
	}
	return claimed
}

// DropBackups deletes the backups that this node stores for the peer of a link.
func (l *Enrolment) DropBackups(link *tree.Context) error {
	peer, _ := model.ParseNodeID(link.SettingNamed(links.SettingPeer).Text()) // zero if nobody has joined
	if peer.IsZero() {
		return nil
	}
	return l.shelf.Drop(peer)
}
