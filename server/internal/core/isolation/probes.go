package isolation

import (
	"fmt"
	"regexp"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// A tenant's probe is an ordinary link whose only mount, of the same name, is at
// /tenants/TENANT/sites/NAME. The mount decides which tenant a link belongs to. Tenants see neither
// links nor mounts, so /tenants/TENANT/probes/NAME shows the link's state and has its functions.

// KindProbe is the kind of the context that represents a probe's link.
const KindProbe = "tenant-probe"

// Folders of a tenant.
const (
	FolderProbes = "probes"
	FolderSites  = "sites"
)

// ValidName matches the names of tenants and probes. They have no dot, which separates the tenant
// from the rest in the names of users and links.
var ValidName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,39}$`)

// Probe is a mount inside a tenant.
type Probe struct {
	Link  string     // the name of the link, and of the mount
	Point model.Path // the mount point
}

// Context returns the path of the context that stands for the probe.
func (p Probe) Context() model.Path { return sibling(p.Point, FolderProbes) }

// PointOf returns the mount point that belongs to the context of a probe.
func PointOf(probe model.Path) model.Path { return sibling(probe, FolderSites) }

// sibling returns the path with the same name in another folder of its tenant.
func sibling(path model.Path, folder string) model.Path {
	parent, _ := path.Parent().Parent().Child(folder) // four short segments always fit
	path, _ = parent.Child(path.Base())
	return path
}

// Probes returns the probes of all own tenants, by tenant. It includes those that have not joined.
func Probes(in controller.View) map[model.Path][]Probe {
	all := map[model.Path][]Probe{}
	for _, mount := range controller.DirectlyBelow(in, controller.MountsPath) {
		if probe, is := ProbeOfMount(in, &mount); is {
			tenant, _ := PlaceOf(probe.Point)
			all[tenant] = append(all[tenant], probe)
		}
	}
	return all
}

// ProbeOfMount returns the probe that an own mount is, if it is inside a tenant.
func ProbeOfMount(in controller.View, mount *tree.Context) (Probe, bool) {
	point, _ := model.ParsePath(mount.SettingNamed(controller.SettingPath).Text()) // the root if it is none
	_, inside := Above(in, point)
	return Probe{Link: mount.SettingNamed(controller.SettingLink).Text(), Point: point}, inside
}

// ProbeOfLink returns the probe that an own link leads to, if it is a tenant's.
func ProbeOfLink(in controller.View, link string) (Probe, bool) {
	path, _ := controller.MountsPath.Child(link) // an invalid name finds no mount
	mount, there := in.Lookup(path)
	if !there {
		return Probe{}, false
	}
	probe, is := ProbeOfMount(in, &mount)
	return probe, is && probe.Link == link
}

// AdmitMountPoint refuses a mount point inside a tenant that is not the place of a probe, or exceeds
// the quota. mount is the path of the mount's context, which may exist.
func AdmitMountPoint(in controller.View, tenant *tree.Context, point, mount model.Path) error {
	if Elsewhere(tenant) != nil {
		return &model.Error{
			Kind: model.KindInvalid, Detail: "the tenant is placed on a worker, which its probes connect to",
			Remedy: "use banyan tenants probes invite " + tenant.Path.Base() + " NAME",
		}
	}
	if err := CheckProbePath(point, FolderSites); err != nil {
		return err
	}

	context := Probe{Point: point}.Context()
	for path, kind := range map[model.Path]string{context: KindProbe, context.Parent(): controller.KindFolder, point.Parent(): controller.KindFolder} {
		if c, there := in.Lookup(path); there && c.Schema.Kind != kind {
			return &model.Error{Kind: model.KindExists, Detail: "a probe needs the path " + path.String() + ", which is taken", Remedy: "move or remove what is there"}
		}
	}

	if _, exists := in.Lookup(mount); exists {
		return nil
	}
	return AdmitProbe(in, tenant)
}

// CheckProbePath refuses a path inside a tenant that is not a valid name directly below the folder.
func CheckProbePath(path model.Path, folder string) error {
	tenant, _ := PlaceOf(path)
	if parent, _ := tenant.Child(folder); path.Parent() != parent {
		return &model.Error{Kind: model.KindInvalid, Detail: "this is not the place of a tenant's probe", Remedy: "use " + parent.String() + "/NAME"}
	}
	if !ValidName.MatchString(path.Base()) {
		return model.Errorf(model.KindInvalid, "a probe's name has up to 40 lower-case letters, digits and hyphens, and does not start with a hyphen")
	}
	return nil
}

// AdmitProbe refuses a further probe of a tenant that is at its quota.
func AdmitProbe(in controller.View, tenant *tree.Context) error {
	if limit := tenant.SettingNamed(SettingMaxProbes).Int64(); int64(len(Probes(in)[tenant.Path])) >= limit {
		return Exceeded(limit, "probes", SettingMaxProbes)
	}
	return nil
}

// AdmitMount keeps a probe's link inside its tenant, and other links outside. A tenant can remove
// its probes, so it must not gain control of a link that also serves others.
func AdmitMount(p *controller.Proposal) error {
	link := p.After(controller.SettingLink).Text()
	point, _ := model.ParsePath(p.After(controller.SettingPath).Text()) // the mount's own check refuses an invalid one
	_, inside := Above(p.Tree, point)
	_, ofProbe := ProbeOfLink(p.Tree, link)
	if !inside && !ofProbe {
		return nil
	}

	if !ofProbe || p.Op == controller.OpCreate || link != p.Path.Base() {
		return &model.Error{
			Kind: model.KindUnsupported, Detail: "a mount inside a tenant is the only one of its link, and is made with it",
			Remedy: "use banyan tenants probes invite TENANT NAME",
		}
	}
	before, _ := ProbeOfMount(p.Tree, p.At)
	return AdmitMove(p.Tree, before.Point, point)
}

// RenameProbe returns the change that moves a probe's context along with its mount point. It
// returns none if the mount is not a probe's.
func RenameProbe(in controller.View, from, to model.Path) ([]store.Change, error) {
	if _, inside := Above(in, from); !inside {
		return nil, nil
	}

	path := Probe{Point: to}.Context()
	if _, taken := in.Lookup(path); taken {
		return nil, &model.Error{Kind: model.KindExists, Detail: "the tenant already has a probe " + to.Base(), Remedy: "remove that one, or choose another name"}
	}
	c, there := in.Lookup(Probe{Point: from}.Context())
	if !there {
		return nil, nil
	}
	return []store.Change{store.Move{Target: store.ByID(c.ID), Path: path}}, nil
}

// Exceeded returns the error for an exceeded quota.
func Exceeded(limit int64, what, setting string) error {
	return &model.Error{
		Kind: model.KindExhausted, Detail: fmt.Sprintf("this would exceed the tenant's quota of %s, which is %d", what, limit),
		Remedy: "the provider can raise " + setting,
	}
}
