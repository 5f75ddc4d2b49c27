// Package meterscope says which contexts a meter-type declaration selects, at its own node and at
// those that mount it. It does not interpret the declaration: package reports does.
package meterscope

import (
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// The kind of a declaration, and the setting that has its patterns.
const (
	Kind         = "meter-type"
	SettingPaths = "paths"
)

// Root returns the root of the node that owns the declaration at a path. Lower tiers do not report
// their mount points, so the root is derived from the path: a declaration must be directly in the
// folder reports or devices of a node or a tenant.
func Root(path model.Path) (root model.Path, valid bool) {
	folder := path.Parent()
	if root = folder.Parent(); root.Parent().Base() == "tenants" {
		root = root.Parent().Parent()
	}
	return root, folder.Base() == "reports" || folder.Base() == "devices"
}

// Patterns returns the patterns of a declaration as this node would write them.
func Patterns(c *tree.Context) (patterns []model.Pattern) {
	root, valid := Root(c.Path)
	if !valid {
		return nil
	}

	for _, text := range controller.SplitList(c.SettingNamed(SettingPaths).Text()) {
		if pattern, err := model.ParsePattern(strings.TrimSuffix(root.String(), "/") + text); err == nil {
			patterns = append(patterns, pattern)
		}
	}
	return patterns
}

// Reaches reports whether a meter belongs to the owner of a context, or is mounted through that
// owner. A node's declarations do not apply to other meters.
func Reaches(c, meter *tree.Context) bool {
	return len(meter.Route) >= len(c.Route) && slices.Equal(meter.Route[:len(c.Route)], c.Route)
}
