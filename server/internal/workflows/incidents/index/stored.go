package index

import (
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/workflows/incidents/timeline"
	"banyan/tree"
)

// Stored is an incident at one path of this node's tree. It is immutable.
type Stored struct {
	*timeline.Incident // with the paths of its own node
	ID                 string
	Context            tree.Context
	Root               model.Path // where its node's tree is; never above the mount point
}

// Tier is how many links lie between this node and the incident's.
func (s *Stored) Tier() int { return len(s.Context.Route) }

// Here translates a path of the incident's node into a path of this node.
func (s *Stored) Here(path model.Path) model.Path {
	if joined, err := s.Root.Join(path); err == nil {
		return joined
	}
	return s.Root
}

// Function describes one of the incident's functions for the authorizer.
func (s *Stored) Function(name string) access.Entity {
	return access.Entity{Path: s.Context.Path, Kind: access.KindIncident, Name: name, Sort: model.EntryFunction}
}

// Unreachable returns since when the node that owns a path cannot be reached, or zero.
func Unreachable(t *tree.Tree, path model.Path) model.Time {
	if overlay, stale := t.Staleness(path); stale && overlay.Before == 0 {
		return max(overlay.Since, 1)
	}
	return 0
}

// AlertBelow returns the path of an alert's context within the tree at root, and whether it is there.
// The alert itself may be known by another route.
func AlertBelow(t *tree.Tree, root model.Path, a *alerts.Alert) (model.Path, bool) {
	if path, inside := root.Below(a.Context); inside {
		return path, true
	}

	c, _ := t.Lookup(a.Context)
	for _, other := range t.ByID(c.ID) {
		if path, inside := root.Below(other); inside {
			return path, true
		}
	}
	return model.Root, false
}

// Describe returns an alert as an incident of the node at root records it. It returns nil if that node
// does not have the alert, and so must not learn of it.
func Describe(t *tree.Tree, root model.Path, a *alerts.Alert) *timeline.Alert {
	context, inside := AlertBelow(t, root, a)
	if !inside {
		return nil
	}

	atOwner, _ := a.Root.Below(a.Context)
	ownersRoot, _ := model.ParsePath(strings.TrimSuffix(context.String(), atOwner.String())) // the root if it is empty
	translate := func(path model.Path) model.Path {
		path, _ = a.Root.Below(path)
		path, _ = ownersRoot.Join(path)
		return path
	}
	return &timeline.Alert{
		ID: a.ID, Quote: a.Quote().Mapped(translate), Site: translate(SiteOf(t, a)), Variable: a.Variable, Label: a.Label, Node: a.Node,
		Severity: a.Severity, Message: a.Message, Since: a.Since, Active: a.Active, Quiet: a.AcknowledgedBy != "" || a.Silenced(),
	}
}

// siteMarks are contexts that only the root of a node or of a tenant has below it.
var siteMarks = map[model.Path]string{controller.SystemPath: controller.KindNode, model.MustPath("/alerts/device-down"): access.KindAlert}

// SiteOf returns the root of the node or tenant that an alert is about. For a link that is down, that
// is the site behind it.
func SiteOf(t *tree.Tree, a *alerts.Alert) model.Path {
	if sites := a.Quote().Sites; len(sites) > 0 {
		return sites[0]
	}

	for path := a.Path; path.Depth() > a.Root.Depth(); path = path.Parent() {
		for mark, kind := range siteMarks {
			at, _ := path.Join(mark)
			if c, exists := t.Lookup(at); exists && c.Schema.Kind == kind {
				return path
			}
		}
	}

	if c, exists := t.Lookup(a.Path); exists && a.Root.IsRoot() && !controller.Own(&c) { // its export has only devices
		point, _ := controller.MountPoints(t).At(a.Path)
		return point
	}
	return a.Root
}
