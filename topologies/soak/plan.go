package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// plan is a network generated from a seed. Each node exports to one or two earlier ones, and the
// first is the top.
type plan struct {
	names []string
	edges []edge
}

// edge is a link. The consumer mounts the provider at /from/PROVIDER.
type edge struct {
	provider, consumer int
	consumerDials      bool
}

const (
	minNodes = 4
	maxNodes = 8
	// twoConsumersChance is the probability that a node has two consumers, which can form a diamond.
	twoConsumersChance = 0.4
)

func newPlan(random *rand.Rand) *plan {
	p := &plan{names: make([]string, minNodes+random.IntN(maxNodes-minNodes+1))}
	for i := range p.names {
		for p.names[i] == "" || slices.Contains(p.names[:i], p.names[i]) {
			p.names[i] = placeName(random)
		}
		if i == 0 {
			continue
		}
		first := random.IntN(i)
		p.edges = append(p.edges, edge{i, first, random.IntN(2) == 0})
		if second := random.IntN(i); second != first && random.Float64() < twoConsumersChance {
			p.edges = append(p.edges, edge{i, second, random.IntN(2) == 0})
		}
	}
	return p
}

func placeName(random *rand.Rand) string {
	syllables := []string{"al", "ber", "dor", "el", "fur", "gen", "hof", "in", "kel", "lin", "mar", "nau", "ost", "ren", "sel", "tal", "ur", "wil"}
	name := ""
	for range 2 + random.IntN(2) {
		name += syllables[random.IntN(len(syllables))]
	}
	return name
}

// view is a place from which a node's tree is visible: the node itself, or a node above it through
// a route of links, starting with the owner's.
type view struct {
	owner, viewer int
	prefix        string
	route         []int // of edges
}

// views returns all views of all nodes.
func (p *plan) views() []view {
	var all []view
	for owner := range p.names {
		frontier := []view{{owner: owner, viewer: owner}}
		for len(frontier) > 0 {
			v := frontier[0]
			frontier = frontier[1:]
			all = append(all, v)
			for i, e := range p.edges {
				if e.provider == v.viewer {
					frontier = append(frontier, view{owner, e.consumer, "/from/" + p.names[e.provider] + v.prefix, append(slices.Clone(v.route), i)})
				}
			}
		}
	}
	return all
}

func (p *plan) String() string {
	var b strings.Builder
	for i, name := range p.names {
		var up []string
		for _, e := range p.edges {
			if e.provider == i {
				up = append(up, p.names[e.consumer])
			}
		}
		if i > 0 {
			b.WriteString("; ")
		}
		b.WriteString(name)
		if len(up) > 0 {
			fmt.Fprintf(&b, " shows itself to %s", strings.Join(up, " and "))
		}
	}
	return b.String()
}

// topology returns the plan's nodes and devices as a topology file. Links are created separately,
// because each goes through a relay.
func (p *plan) topology() string {
	var b strings.Builder
	b.WriteString("network: soak\nnodes:\n")
	for _, name := range p.names {
		fmt.Fprintf(&b, "  %s:\n    devices:\n      %s: {kind: simulator, points: 20, poll_interval: 1s}\n", name, movingDevice)
		fmt.Fprintf(&b, "      %s: {kind: simulator, poll_interval: 1h}\n      %s: {kind: simulator, poll_interval: 1h}\n", setDevice, otherDevice)
	}
	return b.String()
}

// Devices of every node.
const (
	movingDevice  = "/devices/moving"  // its values change
	setDevice     = "/devices/written" // its seed is set to increasing numbers
	otherDevice   = "/devices/other"   // it is hidden and exported again
	counterDevice = "/devices/counter" // its calls are counted outside the node
)
