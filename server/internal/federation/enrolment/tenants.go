package enrolment

import (
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/federation/offsite"
	"banyan/store"
)

// errProbeDials keeps a tenant from choosing an address outside its allow-list for this node to dial.
var errProbeDials = &model.Error{
	Kind: model.KindInvalid, Detail: "a tenant's probe is invited here, and opens the connections", Remedy: "use banyan tenants probes invite TENANT NAME",
}

// mountsInTenant reports whether the arguments of a link have a mount point inside a tenant.
func (l *Enrolment) mountsInTenant(g controller.Arguments) bool {
	point, _ := model.ParsePath(g.Text("mount", "")) // addSide refuses an invalid one
	return l.InTenant(point)
}

// probeSettings returns the further settings of an invited link, if it is for a tenant's probe.
func (l *Enrolment) probeSettings(g controller.Arguments, joinerDials bool) ([]store.Setting, error) {
	switch {
	case !l.mountsInTenant(g):
		return nil, nil
	case !joinerDials:
		return nil, errProbeDials
	case !l.Config.Releases.AllCan(releases.TenantProbes): // an older leader would not confine it
		return nil, &model.Error{Kind: model.KindConflict, Detail: "probes of tenants are newer than the cluster version", Remedy: "upgrade all members first"}
	}
	return []store.Setting{{Name: offsite.SettingKeepBackups, Value: model.Int64(0)}}, nil
}

// peerName returns what to call the node that joins a link. A tenant's probe gets the link's name,
// so that it cannot pass for another node in alerts, events and labels.
func (l *Enrolment) peerName(link, claimed string) string {
	if _, is := isolation.ProbeOfLink(l.Tree, link); is {
		return link
	}
	return claimed
}
