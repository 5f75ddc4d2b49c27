package uptake

import (
	"cmp"
	"slices"
	"strings"

	"banyan/peering"
)

// peerFacts is what this node knows about one peer's use of the announced addresses.
type peerFacts struct {
	peering.Uptake
	joined    bool // a node has joined the link
	dialled   bool // this node dials the peer
	provider  bool // the peer is the provider
	linkState peering.State
}

// verdict is one row of /links:announced.
type verdict struct {
	ready         bool
	state, detail string
}

// lacking returns the wanted addresses that are not in have, as text.
func lacking(wanted, have []string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(wanted), func(address string) bool { return slices.Contains(have, address) }), ", ")
}

func (p *peerFacts) connected() bool {
	return !slices.Contains([]peering.State{"", peering.StateConnecting, peering.StateStale, peering.StateRefused, peering.StateDisabled}, p.linkState)
}

// assess says whether the peer would find this node at the announced addresses alone. With check,
// the peer must also have reached all of them.
func (p *peerFacts) assess(announced []string, check bool) verdict {
	const byHand = "set the link's addresses there"
	missing := lacking(announced, p.Known)
	switch {
	case !p.joined:
		return verdict{false, "invited", "an invitation from before the announcement lacks the addresses; let it join first, or invite it again"}
	case p.dialled:
		return verdict{true, "not-needed", "this node dials"}
	case missing == "":
		return p.assessReachability(announced, check)
	case p.Reports && !p.Follows:
		return verdict{false, "opted-out", "its link has follow_members false; change that, or " + byHand}
	case !p.connected():
		return verdict{false, "offline", "the link is " + cmp.Or(string(p.linkState), "not running") + "; it must connect once at an address that it knows"}
	case slices.ContainsFunc(announced, peering.IsLocalAddress):
		return verdict{false, "pending", "it has not stored " + missing + "; a peer on another machine ignores loopback and link-local addresses"}
	}
	return verdict{false, "pending", "it has not stored " + missing + "; if that lasts, see its log"}
}

// assessReachability is assess for a peer that knows all addresses.
func (p *peerFacts) assessReachability(announced []string, check bool) verdict {
	unreached := lacking(announced, p.Reached)
	switch {
	case !check:
		return verdict{true, "learned", ""}
	case p.Checked && unreached == "":
		return verdict{true, "reachable", ""}
	case p.Checked:
		return verdict{false, "unreachable", "it does not reach this node at " + unreached + "; check DNS, firewalls and its proxy"}
	case !p.connected():
		return verdict{false, "unchecked", "it has learned the addresses, but is not connected"}
	case !p.provider:
		return verdict{false, "unchecked", "it has learned the addresses, but a consumer cannot be asked to try them"}
	}
	return verdict{false, "unchecked", "it has learned the addresses, but has not answered in time"}
}
