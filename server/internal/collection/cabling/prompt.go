package cabling

import (
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/collection/cabling/graph"
)

const (
	// rareInterval is the poll interval above which the polls that an alert waits for may come too late.
	rareInterval = 30 * time.Second
	// promptAfter is the least time between the polls of such a device while an alert waits for it.
	promptAfter = graph.Settle + model.Time(time.Second)
)

// witnesses returns the other nodes whose polls tell why a device does not answer.
func (n *network) witnesses(node int) []int {
	if n.Cabled(node) {
		return n.Witnesses(n.status, node)
	}
	if host, found := n.ByAddress(n.Devices[node].Host); found {
		return []int{host}
	}
	return nil
}

// need notes that an alert of a node waits for its next poll, or for those of others.
func (t *Topology) need(n *network, node int, others []int) {
	t.needed.Store(n.Devices[node].Path, true)
	for _, other := range others {
		if other < len(n.Devices) {
			t.needed.Store(n.Devices[other].Path, true)
		}
	}
}

// prompt has the rarely polled devices that alerts wait for polled ahead of their time.
func (t *Topology) prompt() {
	r, now := reader{tree: t.Tree}, model.TimeOf(t.Now())
	t.needed.Range(func(key, _ any) bool {
		t.needed.Delete(key)
		path, _ := key.(model.Path)
		c, there := t.Tree.Lookup(path)
		if !there || c.SettingNamed(devices.SettingPollInterval).Duration() <= rareInterval {
			return true
		}
		if s := r.status(path); (s.State == graph.Alive || s.State == graph.Dead) && now-s.Polled >= promptAfter {
			t.Prompt(c.ID)
		}
		return true
	})
}
