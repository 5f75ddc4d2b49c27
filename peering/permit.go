package peering

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/tree"
)

// Unlimited is the value of a Permit limit that does not restrict anything.
const Unlimited = 1<<31 - 1

// Permit is an enrolment policy: which nodes behind its provider a consumer accepts. The zero
// Permit accepts none. The provider's own contexts are always accepted unless it is revoked itself.
type Permit struct {
	Nodes    int             // maximum number of nodes behind the provider
	Hops     int             // maximum nodes between the provider and a context's owner
	Patterns []model.Pattern // where other nodes may be mounted, below the mirror's root; empty for anywhere
	Closed   bool            // accept no new nodes
	Revoked  []model.NodeID  // rejected on every route
}

// Free returns the unrestricted permit.
func Free() Permit { return Permit{Nodes: Unlimited, Hops: Unlimited} }

// freePermit is the wire form of Free. It is read-only.
var freePermit = &linkv1.Permit{Nodes: Unlimited, Hops: Unlimited}

func (p *Permit) equal(other *Permit) bool {
	sameLimits := p.Nodes == other.Nodes && p.Hops == other.Hops && p.Closed == other.Closed
	return sameLimits && slices.Equal(p.Revoked, other.Revoked) &&
		slices.EqualFunc(p.Patterns, other.Patterns, model.Pattern.Equal)
}

// mayAdmitMore reports whether p can accept a node that an earlier permit rejected.
func (p *Permit) mayAdmitMore(than *Permit) bool {
	higherLimits := p.Nodes > than.Nodes || p.Hops > than.Hops
	reopened := than.Closed && !p.Closed
	otherPaths := len(than.Patterns) > 0 && !slices.EqualFunc(p.Patterns, than.Patterns, model.Pattern.Equal)
	admitted := slices.ContainsFunc(than.Revoked, func(id model.NodeID) bool { return !slices.Contains(p.Revoked, id) })
	moreRoom := higherLimits || reopened
	return moreRoom || otherPaths || admitted
}

// maxRefusedNodes limits how many rejected nodes are listed.
const maxRefusedNodes = 32

// enrolment tracks the nodes behind the provider that a mirror has accepted, in arrival order.
type enrolment struct {
	permit          Permit
	nodes           []model.NodeID
	refused         map[string]string // reason, by the owner's name and ID
	added           []model.NodeID    // the entries of nodes that the current delta added
	counted         bool              // recount has run for this delta
	forceComparison bool              // the next session must do a full comparison
	rechecking      bool              // rechecking existing contexts, which Closed does not reject
}

// Permission is a mirror's permit together with the form sent to the provider. It is read-only.
type Permission struct {
	Permit Permit
	Told   *linkv1.Permit // policy to send to the provider; nil to send nothing
}

// Allow sets the enrolment policy. It is safe for concurrent use. The session applies it at its
// next tick and sends it to the provider.
func (m *Mirror) Allow(p *Permission) {
	if m.allowed.Swap(p) != p {
		m.wake()
	}
}

// applyPolicy applies the latest policy and removes from the tree what it no longer permits. wider
// reports that previously rejected contexts may now be permitted; fetching them needs a comparison.
func (m *Mirror) applyPolicy() (permit *linkv1.Permit, changed, wider bool) {
	allowed := m.allowed.Load()
	if allowed == nil || allowed == m.admitted {
		return nil, false, false
	}
	before, first := m.enrol.permit, m.admitted == nil
	m.admitted = allowed
	if first || !before.equal(&allowed.Permit) {
		wider = len(m.enrol.refused) > 0 || !first && allowed.Permit.mayAdmitMore(&before) // a restart forgets what was refused
		m.enrol.permit, m.enrol.refused = allowed.Permit, nil
		m.evict()
	}
	return allowed.Told, true, wider
}

// forgetChain forces a comparison in the next session.
func (m *Mirror) forgetChain() { m.place.Chain, m.enrol.forceComparison = nil, true }

// resetIfForced resets the position after forgetChain. Evicted contexts have lost their bindings,
// and the provider would not otherwise resend them.
func (m *Mirror) resetIfForced() {
	if m.enrol.forceComparison {
		m.unbindAll()
		m.place.Chain = nil
		m.place.Bindings = 0
		m.place.Samples = 0
		m.exact = false
		m.enrol.forceComparison = false
	}
}

// evict removes the contexts that the permit does not cover. Nodes keep their arrival order, so a
// lower limit drops the newest. On the first run they are ordered by path.
func (m *Mirror) evict() {
	type found struct {
		id model.ContextID
		c  *mirrored
		at tree.Context
	}
	var all []found
	m.each(func(id model.ContextID, c *mirrored) {
		if path, err := m.cfg.Mount.Join(c.path); err == nil {
			if at, exists := m.cfg.Tree.Lookup(path); exists && at.ID == id {
				all = append(all, found{id, c, at})
			}
		}
	})
	// Sort the contexts by the latest arrival among the nodes on their route.
	rank := make(map[model.NodeID]int)
	for i, node := range m.enrol.nodes {
		rank[node] = i - len(m.enrol.nodes)
	}
	order := func(f *found) int {
		last := -Unlimited
		for _, hop := range f.at.Route[min(1, len(f.at.Route)):] {
			last = max(last, rank[hop.Node])
		}
		return last
	}
	slices.SortFunc(all, func(a, b found) int {
		if d := order(&a) - order(&b); d != 0 {
			return d
		}
		return strings.Compare(a.c.path.String(), b.c.path.String())
	})
	// Admit them again in that order.
	m.enrol.nodes, m.enrol.rechecking = nil, true
	r := &decodedDelta{}
	for i := range all {
		if f := &all[i]; m.refusePermit(f.c.path, f.at.Route) {
			m.remove(r, f.id, f.c, true)
		}
	}
	m.enrol.rechecking = false
	if len(r.gone) > 0 {
		m.applyToTree(r)
		m.cfg.Keeper.Keep(r.gone, nil, m.place)
	}
}

// refusePermit reports whether the permit rejects a context, and records the node and the reason.
// An accepted node counts towards the limit from then on.
func (m *Mirror) refusePermit(path model.Path, route tree.Route) bool {
	if m.admitted == nil {
		return false
	}
	p := &m.enrol.permit
	for _, hop := range route {
		if slices.Contains(p.Revoked, hop.Node) {
			return m.refuseNode(hop, "it is revoked here")
		}
	}
	if len(route) < 2 {
		return false
	}
	owner := route[len(route)-1]
	var fresh []model.NodeID
	for _, hop := range route[1:] {
		if !slices.Contains(m.enrol.nodes, hop.Node) && !slices.Contains(fresh, hop.Node) {
			fresh = append(fresh, hop.Node)
		}
	}
	switch {
	case p.Nodes == 0:
		return m.refuseNode(owner, "no nodes behind the provider are accepted")
	case len(route)-2 > p.Hops:
		return m.refuseNode(owner, fmt.Sprintf("there are %d nodes between, and %d are permitted", len(route)-2, p.Hops))
	case len(p.Patterns) > 0 && !underPattern(p.Patterns, path):
		return m.refuseNode(owner, "it is mounted outside the permitted paths")
	case len(fresh) == 0:
		return false
	case p.Closed && !m.enrol.rechecking:
		return m.refuseNode(owner, "it joined after enrolment had closed")
	case len(m.enrol.nodes)+len(fresh) > p.Nodes:
		m.recount()
		if len(m.enrol.nodes)+len(fresh) > p.Nodes {
			return m.refuseNode(owner, fmt.Sprintf("the limit of %d nodes has been reached", len(m.enrol.nodes)))
		}
	}
	m.enrol.nodes = append(m.enrol.nodes, fresh...)
	m.enrol.added = append(m.enrol.added, fresh...)
	return false
}

// underPattern reports whether path or one of its ancestors matches a pattern.
func underPattern(patterns []model.Pattern, path model.Path) bool {
	for at := path; ; at = at.Parent() {
		if slices.ContainsFunc(patterns, func(p model.Pattern) bool { return p.Matches(at) }) {
			return true
		}
		if at.IsRoot() {
			return false
		}
	}
}

// recount forgets nodes that no longer have any contexts here. It runs at most once per delta.
func (m *Mirror) recount() {
	if m.enrol.counted {
		return
	}
	m.enrol.counted = true
	counts := m.Nodes()
	m.enrol.nodes = slices.DeleteFunc(m.enrol.nodes, func(n model.NodeID) bool { return counts[n] == 0 && !slices.Contains(m.enrol.added, n) })
}

// Nodes counts the contexts that come through each node behind the provider.
func (m *Mirror) Nodes() map[model.NodeID]int {
	counts := make(map[model.NodeID]int)
	m.cfg.Tree.Walk(m.cfg.Mount, nil, func(c *tree.Context) bool {
		for _, hop := range c.Route[min(1, len(c.Route)):] {
			counts[hop.Node]++
		}
		return true
	})
	return counts
}

func (m *Mirror) refuseNode(hop tree.Hop, why string) bool {
	if m.enrol.refused == nil {
		m.enrol.refused = make(map[string]string)
	}
	if name := hop.Name + " (" + hop.Node.Short() + ")"; len(m.enrol.refused) < maxRefusedNodes || m.enrol.refused[name] != "" {
		m.enrol.refused[name] = why
	}
	return true
}

// Refused lists the rejected nodes behind the provider with reasons, or returns "".
func (m *Mirror) Refused() string {
	if len(m.enrol.refused) == 0 {
		return "" // as at nearly every heartbeat; sorting would allocate
	}

	var list []string
	for _, name := range slices.Sorted(maps.Keys(m.enrol.refused)) {
		list = append(list, name+": "+m.enrol.refused[name])
	}
	return strings.Join(list, "; ")
}

// Permitted is a consumer's enrolment policy, as received by the provider.
type Permitted struct {
	Link, Export string // the link and export on which the policy was received
	Nodes, Hops  int
	Until        model.Time // 0 for no expiry
	Patterns     []model.Pattern
	Revoked      []model.NodeID
	By           string // names of the nodes that restricted it
}

// MostRevoked is the maximum number of revoked nodes in a permit.
const MostRevoked = 10_000

const (
	maxPermitPatterns = 64
	maxByBytes        = 256
)

// readPermit decodes a consumer's permit. One that exceeds the limits ends the session.
func readPermit(wire *linkv1.Permit) (Permitted, error) {
	p := Permitted{
		Nodes: int(min(wire.GetNodes(), Unlimited)), Hops: int(min(wire.GetHops(), Unlimited)), Until: model.Time(wire.GetUntil()), By: cleanText(wire.GetBy()),
	}
	if len(wire.GetPatterns()) > maxPermitPatterns || len(wire.GetRevoked()) > MostRevoked || len(p.By) > maxByBytes {
		return p, model.Errorf(model.KindExhausted, "received an enrolment policy that exceeds the limits")
	}
	for _, text := range wire.GetPatterns() {
		pattern, err := model.ParsePattern(text)
		if err != nil {
			return p, err
		}
		p.Patterns = append(p.Patterns, pattern)
	}
	for _, raw := range wire.GetRevoked() {
		var id model.NodeID
		if copy(id[:], raw) != len(id) || len(raw) != len(id) {
			return p, model.Errorf(model.KindInvalid, "received a node's ID of %d bytes", len(raw))
		}
		p.Revoked = append(p.Revoked, id)
	}
	return p, nil
}

// Hangs reports whether another node may be mounted at a path below the export's root.
func (p *Permitted) Hangs(path model.Path) bool {
	return len(p.Patterns) == 0 || underPattern(p.Patterns, path)
}

// forwardPermit passes a newly received permit to HubConfig.Permitted.
func (s *providerSession) forwardPermit(machine *Provider) {
	p := machine.permit
	if p == nil || s.link.hub.cfg.Permitted == nil {
		return
	}
	machine.permit = nil
	p.Link, p.Export = s.link.cfg.Name, s.export.Name
	s.link.hub.cfg.Permitted(*p)
}

// restartForComparison ends the sessions that need a comparison because the permit has widened.
// Their feeds then reconnect. The caller holds link.mu.
func (l *link) restartForComparison() {
	for _, f := range l.feeds {
		if f.session != nil && f.session.needsRestart() {
			f.session.end(model.Errorf(model.KindUnavailable, "the enrolment policy was widened; resynchronising"))
		}
	}
}

// needsRestart reports whether the session must end, and if so forces a comparison in the next one.
func (s *consumerSession) needsRestart() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended || !s.machine.needsComparison {
		return false
	}
	s.machine.needsComparison = false
	s.machine.mirror.forgetChain()
	return true
}
