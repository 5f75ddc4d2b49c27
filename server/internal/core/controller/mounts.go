package controller

import (
	"banyan/model"
	"banyan/tree"
)

// Mounts is a set of mount points.
type Mounts map[model.Path]bool

// MountPoints returns the configured mount points. Unlike those of the running links, they are
// known as soon as the tree is loaded.
func MountPoints(t View) Mounts {
	points := Mounts{}
	for _, mount := range DirectlyBelow(t, MountsPath) {
		if point, err := model.ParsePath(mount.SettingNamed(SettingPath).Text()); err == nil {
			points[point] = true
		}
	}
	return points
}

// At returns the mount point that a path is, or lies below.
func (m Mounts) At(path model.Path) (model.Path, bool) {
	for ; !path.IsRoot(); path = path.Parent() {
		if m[path] {
			return path, true
		}
	}
	return model.Root, false
}

// Free reports whether there is no context and no configured mount point at or below a path.
func Free(t *tree.Tree, path model.Path) bool {
	_, taken := t.Lookup(path)
	below, _ := t.Children(path, "", 1)
	for point := range MountPoints(t) {
		taken = taken || path.Contains(point)
	}
	return !taken && len(below) == 0
}
