package query

import (
	"hash/maphash"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

// disambiguate adds a label to series that would otherwise have equal labels.
//
// Normally that is banyan_source, the path of each device or receiver. But a device is one instance, so
// that label would keep a query from combining the instances of a site. For such a query all series get
// the label of their node instead, like an external label in Prometheus, and banyan_source is used only
// for clashes within a node.
func (n *naming) disambiguate(selected [][]variable) {
	n.clashes = findClashes(selected, false)
	if len(n.clashes) == 0 || n.all || !n.spansSources(selected) {
		return
	}

	n.clashes = findClashes(selected, true)
	if name := n.siteLabel(selected); name != "" {
		n.mentioned[name] = true
	}
}

// spansSources reports whether the query combines a clashing scraped series with those of another
// device, receiver or recording rule of its node.
func (n *naming) spansSources(selected [][]variable) bool {
	scraped, shared := false, false
	sources := map[scope]model.Path{}
	for _, list := range selected {
		for _, v := range list {
			if v.metric == nil || !n.clashes[v.metric.target()] {
				continue
			}
			at := scopeOf(&v, true)
			source, known := sources[at]
			sources[at] = v.metric.source
			shared = shared || known && source != v.metric.source
			scraped = scraped || v.kind != archive.KindReceived
		}
	}
	collides := n.dropsTarget || n.matchesAll && shared
	return scraped && collides
}

// siteLabel returns the label that distinguishes the owners of the metrics, or "" if there is only one.
func (n *naming) siteLabel(selected [][]variable) string {
	owners, names := map[tree.Hop]bool{}, map[string]bool{}
	taken := n.owned[labelNode]
	for _, list := range selected {
		for _, v := range list {
			if v.metric != nil {
				owners[v.owner] = true
				names[v.owner.Name] = true
				taken = taken || v.metric.own[labelNode] != ""
			}
		}
	}

	switch {
	case len(owners) < 2:
		return ""
	case taken, len(names) < len(owners):
		return labelNodeID
	}
	return labelNode
}

// scope is the set of series within which labels must be unique.
type scope struct {
	target
	owner model.NodeID // zero for all nodes
}

func scopeOf(v *variable, byOwner bool) scope {
	if byOwner {
		return scope{v.metric.target(), v.owner.Node}
	}
	return scope{target: v.metric.target()}
}

// findClashes returns the targets with series that differ only in their source, such as those of
// localhost:9100 at two sites. With byOwner, the series of different nodes do not clash.
func findClashes(selected [][]variable, byOwner bool) map[target]bool {
	clashes := map[target]bool{}
	for _, list := range selected {
		// Labels need to be compared only for a target that two sources share, which is rare.
		shared := sharedScopes(list, byOwner)
		seen := map[uint64]model.Path{}
		for i := 0; i < len(list) && len(shared) > 0; i++ {
			m := list[i].metric
			if m == nil || !shared[scopeOf(&list[i], byOwner)] {
				continue
			}

			sum := m.hash() + maphash.Comparable(clashSeed, scopeOf(&list[i], byOwner))
			if source, known := seen[sum]; known && source != m.source {
				clashes[m.target()] = true
			}
			seen[sum] = m.source
		}
	}
	return clashes
}

// sharedScopes returns the scopes that have series from more than one source.
func sharedScopes(list []variable, byOwner bool) map[scope]bool {
	first := slices.IndexFunc(list, func(v variable) bool { return v.metric != nil })
	if first < 0 || !slices.ContainsFunc(list, func(v variable) bool { return v.metric != nil && v.metric.source != list[first].metric.source }) {
		return nil
	}

	sources, shared := map[scope]model.Path{}, map[scope]bool{}
	for i := range list {
		if m := list[i].metric; m != nil {
			at := scopeOf(&list[i], byOwner)
			if source, known := sources[at]; !known {
				sources[at] = m.source
			} else if source != m.source {
				shared[at] = true
			}
		}
	}
	return shared
}

var clashSeed = maphash.MakeSeed()

// hash returns a hash of the metric's name and own labels that does not depend on their order.
func (m *metric) hash() uint64 {
	sum := maphash.String(clashSeed, m.name)
	if m.step != "" {
		sum += maphash.Comparable(clashSeed, [2]string{m.step, m.bound})
	}
	for name, value := range m.own {
		sum += maphash.Comparable(clashSeed, [2]string{name, value})
	}
	return sum
}
