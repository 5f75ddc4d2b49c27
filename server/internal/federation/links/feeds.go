package links

import (
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// ExportsOf returns the exports of a link.
func ExportsOf(in controller.View, link string) (found []tree.Context) {
	for _, c := range controller.DirectlyBelow(in, controller.ExportsPath) {
		if c.Schema.Kind == controller.KindExport && slices.Contains(controller.ExportedTo(c.SettingNamed), link) {
			found = append(found, c)
		}
	}
	return found
}

// ExportFor resolves an export name from a link's peer.
func ExportFor(in controller.View, link, name string) (tree.Context, bool) {
	exports := ExportsOf(in, link)
	names := make([]string, len(exports))
	for i := range exports {
		names[i] = exports[i].Path.Base()
	}
	at, found := peering.ExportFor(link, name, names)
	if !found {
		return tree.Context{}, false
	}
	return exports[at], true
}

// MountsOf returns the mounts of a link.
func MountsOf(in controller.View, link string) (found []tree.Context) {
	for _, c := range controller.DirectlyBelow(in, controller.MountsPath) {
		if c.Schema.Kind == controller.KindMount && c.SettingNamed(controller.SettingLink).Text() == link {
			found = append(found, c)
		}
	}
	return found
}

// mountsByLink returns all mounts, by link name.
func mountsByLink(in controller.View) map[string][]tree.Context {
	found := make(map[string][]tree.Context)
	for _, c := range controller.DirectlyBelow(in, controller.MountsPath) {
		if c.Schema.Kind == controller.KindMount {
			link := c.SettingNamed(controller.SettingLink).Text()
			found[link] = append(found[link], c)
		}
	}
	return found
}

// CheckExported refuses an export whose link is missing, has the wrong role, or is at its limit of
// exports.
func CheckExported(p *controller.Proposal) error {
	if _, given := p.Given(controller.SettingLinks); !given && p.Op == controller.OpSet {
		return nil
	}
	for _, name := range controller.ExportedTo(p.After) {
		if err := checkLink(p.Tree, controller.SettingLinks, name, RoleProvider); err != nil {
			return err
		}
		others := slices.DeleteFunc(ExportsOf(p.Tree, name), func(c tree.Context) bool { return c.Path == p.Path })
		if len(others) >= access.MaxExports {
			return model.Errorf(model.KindExhausted, "link %s already has the maximum of %d exports", name, len(others))
		}
	}
	return nil
}

// CheckMounted refuses a mount whose link is missing, has the wrong role or is at its limit, or
// whose export is already mounted.
func CheckMounted(p *controller.Proposal) error {
	name := p.After(controller.SettingLink).Text()
	export := p.After(SettingExport).Text()
	if err := checkLink(p.Tree, controller.SettingLink, name, RoleConsumer); err != nil {
		return err
	}
	if export != "" {
		if err := model.CheckSegment(export); err != nil {
			return model.Errorf(model.KindInvalid, "setting export: %w", err)
		}
	}
	others := slices.DeleteFunc(MountsOf(p.Tree, name), func(c tree.Context) bool { return c.Path == p.Path })
	if len(others) >= access.MaxExports {
		return model.Errorf(model.KindExhausted, "link %s already has the maximum of %d mounts", name, len(others))
	}
	for _, other := range others {
		if other.SettingNamed(SettingExport).Text() == export {
			return &model.Error{
				Kind: model.KindExists, Detail: "that is mounted by " + other.Path.String() + " already",
				Remedy: "name another export of the other node, or change that mount",
			}
		}
	}
	return nil
}

// checkLink refuses a link that does not exist, or on which this node has the other role.
func checkLink(in controller.View, setting, name, role string) error {
	at, err := controller.LinksPath.Child(name)
	if err != nil {
		return model.Errorf(model.KindInvalid, "setting %s: %w", setting, err)
	}
	c, exists := in.Lookup(at)
	if !exists || c.Schema.Kind != controller.KindLink {
		return &model.Error{Kind: model.KindInvalid, Name: setting, Detail: "there is no link called " + name, Remedy: "invite the other node or join it first"}
	}
	if c.SettingNamed(SettingRole).Text() != role {
		return model.Errorf(model.KindInvalid, "on link %s this node is the %s", name, c.SettingNamed(SettingRole).Text())
	}
	return nil
}
