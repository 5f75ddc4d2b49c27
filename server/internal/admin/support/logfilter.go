package support

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/logging"
	"banyan/model"
	"banyan/server/internal/core/isolation"
)

// sharedComponents may be read over a link, with their subcomponents. A new component is withheld until it
// is listed here. The empty one is the node itself.
var sharedComponents = []string{
	"", "alerts", "backup", "broker", "checks", "cluster", "commits", "device-alarms", "devices", "events", "fleet", "history", "memory",
	"models", "notify", "processors", "profiles", "queues", "reports", "rules", "sinks", "store", "targets", "tasks", "topology", "upgrades",
}

// linkComponents log about peers. A peer may read the lines about its own link.
var linkComponents = []string{"links", "peering"}

// withheldKeys name a user, a tenant or another node, in whichever component.
var withheldKeys = []string{"author", "by", "mount", "node", "tenant", "user", "who"}

// logFilterFor returns a filter for the log lines that a caller may read.
func (s *Service) logFilterFor(who access.Principal) func(*logging.Line) bool {
	if who.Link == "" {
		return func(*logging.Line) bool { return true }
	}
	return func(line *logging.Line) bool {
		ofOwnLink := false
		for _, field := range line.Fields {
			key, value := field[0], field[1]
			ofOwnLink = ofOwnLink || key == "link" && value == who.Link
			ofOtherLink := key == "link" && value != who.Link
			if ofOtherLink || slices.Contains(withheldKeys, key) || s.isOfTenant(value) {
				return false
			}
		}
		component, _, _ := strings.Cut(line.Component, ".")
		return slices.Contains(sharedComponents, component) || ofOwnLink && slices.Contains(linkComponents, component)
	}
}

// isOfTenant reports whether a text names a path in a tenant, which may have been removed since.
func (s *Service) isOfTenant(text string) bool {
	if strings.Contains(text, "/tenants/") {
		return true
	}
	path, _ := model.ParsePath(text) // the root if it is none
	_, inside := isolation.Above(s.Tree, path)
	return inside
}
