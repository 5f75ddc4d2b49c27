package links

import (
	"slices"

	"banyan/access"
	"banyan/internal/release"
	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

// A node works fully with its own release and the one before. An older peer is outdated: it stays
// linked, raises an alert, and is sent no request or search of a restricted user. Each node applies
// this to its own links, so it holds on any tier.

// The variables about the peer's release.
const (
	VariableRelease        = "peer_release"
	VariableReleaseProblem = "release_problem"
)

// ReleaseVariables are a link's variables about its peer's release.
var ReleaseVariables = []model.Variable{
	{Name: VariableRelease, Type: model.TypeString, Description: "The other node's release when it last connected. It ends in \"or earlier\" if the node does not name it."},
	{Name: VariableReleaseProblem, Type: model.TypeString, Description: "Set while the other node is more than one release behind this one. It raises the alert peer-outdated."},
}

func isOutdated(peer string) bool { return release.Distance(peer, releases.Current.String()) > 1 }

// addRelease adds a link's ReleaseVariables to values, once its peer has connected.
func (l *Links) addRelease(values map[string]model.Value, c *tree.Context, peer peering.Release) {
	if peer.Number == "" {
		return
	}
	problem := ""
	if peer.Outdated && !c.SettingNamed(SettingRevoked).Bool() && !l.hasOppositeLink(c) {
		problem = "it runs release " + peer.String() + ", more than one behind " + releases.Current.String()
	}
	values[VariableRelease] = model.String(peer.String())
	values[VariableReleaseProblem] = model.String(problem)
}

// hasOppositeLink reports whether the consumer of a link is a provider too. It then raises its one
// alert on that link.
func (l *Links) hasOppositeLink(c *tree.Context) bool {
	if RoleOf(c) == pki.RoleConsumer {
		return false
	}
	return slices.ContainsFunc(controller.DirectlyBelow(l.Tree, controller.LinksPath), func(other tree.Context) bool {
		samePeer := other.SettingNamed(SettingPeer).Equal(c.SettingNamed(SettingPeer))
		if !samePeer || RoleOf(&other) != pki.RoleConsumer {
			return false
		}
		return !other.SettingNamed(SettingRevoked).Bool()
	})
}

// isRestricted reports whether a caller lacks the right that a request needs on any part of what a
// link mounts.
func (l *Links) isRestricted(who access.Principal, q *router.Request, mounts []access.Mount) bool {
	decider, need := l.Config.Policies.Decider(), l.rightOf(q)
	return len(mounts) == 0 || slices.ContainsFunc(mounts, func(m access.Mount) bool { return !decider.CoversBelow(who, m.Path, need) })
}

// rightOf returns the right that a request needs. Any change of settings counts as configure, which
// is the most that an export grants.
func (l *Links) rightOf(q *router.Request) model.Right {
	c, exists := l.Tree.Lookup(q.Path)
	if !exists {
		return model.RightConfigure
	}

	need := model.RightConfigure
	if i := c.Schema.FunctionIndex(q.Name); i >= 0 && q.Op == controller.OpCall {
		need = c.Schema.Functions[i].Right
	}
	if i := c.Schema.VariableIndex(q.Name); i >= 0 && q.Op == controller.OpSet {
		need = c.Schema.Variables[i].Right
	}
	return min(max(need, model.RightView), model.RightConfigure)
}
