package tags

import (
	"maps"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// The settings of a mount with which a node tags the site below it.
const (
	SettingSiteTags   = "site_tags"
	SettingIgnoreTags = "ignore_own_tags"
)

// MountSettings declares them.
var MountSettings = []model.Setting{
	model.TextOption(SettingSiteTags, model.Plain, "Tags that this node gives the site, one KEY=VALUE per line. They override the tags of the site's /system.").ForAdministrators(),
	model.Option(SettingIgnoreTags, model.Plain, model.Bool(false),
		"Whether all fleet assignments ignore the tags that the site gives itself. Those tags never select an assignment that has secrets.").ForAdministrators(),
}

// ForAssignments is At for the root of a site, but ignores the tags from behind a mount that has
// SettingIgnoreTags. A probe could otherwise tag itself to get the settings of other sites.
func (r *Reader) ForAssignments(root model.Path) model.Tags { return r.unlessIgnored(r.At(root), root) }

// GivenTo is ForAssignments without the tags that the site gives itself, whatever its mount says.
func (r *Reader) GivenTo(root model.Path) model.Tags { return r.unlessIgnored(r.fromAbove(root), root) }

// unlessIgnored returns all, or the tags from above the mount on the way that has SettingIgnoreTags.
func (r *Reader) unlessIgnored(all model.Tags, root model.Path) model.Tags {
	for point := root; !point.IsRoot(); point = point.Parent() { // the outermost mount decides
		if mount, there := r.MountAt(point); there && mount.SettingNamed(SettingIgnoreTags).Equal(model.Bool(true)) {
			all = r.fromAbove(point)
		}
	}
	return all
}

// fromAbove returns the tags that a mount point inherits, with those of its mount.
func (r *Reader) fromAbove(point model.Path) model.Tags {
	return r.addSiteTags(r.passedDown(level{point.Parent(), -1}), point).tags
}

// addSiteTags adds the tags that the mount at a point gives its site.
func (r *Reader) addSiteTags(above resolved, point model.Path) resolved {
	mount, there := r.MountAt(point)
	if !there {
		return above
	}
	given, _ := model.ParseTags(mount.SettingNamed(SettingSiteTags).Text()) // its owner has checked them
	maps.DeleteFunc(given, func(_, value string) bool { return value == "" })
	return above.with(given, point)
}

// MountAt returns the mount of a mount point: this node's own, or that of a node below which
// exports its /mounts.
func (r *Reader) MountAt(point model.Path) (tree.Context, bool) {
	if point.IsRoot() {
		return tree.Context{}, false
	}
	root, hops := r.nodeAbove(point)
	folder, _ := root.Join(controller.MountsPath) // it is as long as the node's /system
	own, _ := root.Below(point)
	pointOf := func(c *tree.Context) string {
		if c.Schema.Kind != controller.KindMount || len(c.Route) != hops {
			return ""
		}
		return c.SettingNamed(controller.SettingPath).Text()
	}

	// Most mounts are named after their mount point, which saves reading a thousand others.
	usual, _ := folder.Child(point.Base())
	if mount, there := r.tree.Lookup(usual); there && pointOf(&mount) == own.String() {
		return mount, true
	}

	if r.mounts == nil {
		r.mounts = map[model.Path]map[string]model.Path{}
	}
	if r.mounts[root] == nil {
		r.mounts[root] = map[string]model.Path{}
		r.tree.Walk(folder, nil, func(c *tree.Context) bool {
			r.mounts[root][pointOf(c)] = c.Path
			return true
		})
	}
	path, there := r.mounts[root][own.String()]
	if !there {
		return tree.Context{}, false
	}
	return r.tree.Lookup(path)
}

// nodeAbove returns the root of the nearest node above a path, and how many hops away that is.
func (r *Reader) nodeAbove(path model.Path) (root model.Path, hops int) {
	for root = path.Parent(); !root.IsRoot(); root = root.Parent() {
		if system, there := r.systemAt(root); there {
			return root, len(system.Route)
		}
	}
	return model.Root, 0
}
