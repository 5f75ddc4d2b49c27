package upgrades

import (
	"fmt"

	"banyan/internal/release"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/federation/fleet"
	"banyan/server/internal/federation/links"
)

// An upgrade through a link goes one release at a time, and leaves no linked node more than one
// release behind. A site checks that against its own links. The node that runs the roll-out checks it
// too, against the versions in its tree, for the sites whose release does not.

// skipProblem says why a node cannot go from one version to another in one step, or returns "".
func skipProblem(from, to string) string {
	if release.Distance(from, to) <= 1 {
		return ""
	}
	return fmt.Sprintf("%s is more than one release after its version %s: upgrade it one release at a time", to, from)
}

func leftBehind(node, its, offered string) string {
	return fmt.Sprintf("it is linked with %s, which runs %s and would not work fully with %s: upgrade that node first", node, its, offered)
}

// ownStepProblem says why this node must not upgrade to a version, or returns "".
func (s *Service) ownStepProblem(offered string) string {
	if problem := skipProblem(s.Version, offered); problem != "" || release.Distance(s.Version, offered) < 1 {
		return problem
	}

	for _, c := range controller.DirectlyBelow(s.Tree, controller.LinksPath) {
		status, _ := s.Links.Hub.Status(c.Path.Base())
		behind := release.Distance(status.Release.Number, releases.Current.String()) > 0
		if behind && !c.SettingNamed(links.SettingRevoked).Bool() {
			return leftBehind("another node", status.Release.String(), offered) // the caller may not see that link
		}
	}
	return ""
}

// stepProblem says why a site must not upgrade to a version, or returns "".
func (s *Service) stepProblem(offered string, target *fleet.Site, all []fleet.Site, versionOf func(*fleet.Site) string) string {
	current := versionOf(target)
	if problem := skipProblem(current, offered); problem != "" || release.Distance(current, offered) < 1 {
		return problem
	}

	if len(target.System.Route) == 1 && release.Distance(s.Version, offered) > 1 {
		return leftBehind(s.Name, s.Version, offered)
	}
	for i := range all {
		other := &all[i]
		if !mounts(target, other) && !mounts(other, target) {
			continue
		}
		if its := versionOf(other); release.Distance(its, offered) > 1 {
			return leftBehind(other.Name, its, offered)
		}
	}
	return ""
}

// mounts reports whether one site is the consumer of another.
func mounts(consumer, provider *fleet.Site) bool {
	route := provider.System.Route
	return len(route) > 1 && route[len(route)-2].Node == consumer.Node
}
