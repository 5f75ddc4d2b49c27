package cabling

import (
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/collection/cabling/graph"
)

const (
	// slowPollInterval is the poll interval above which the polls that an alert waits for may come
	// too late.
	slowPollInterval = 30 * time.Second
	// minPromptInterval is the minimum time between polls of such a device while an alert waits.
	minPromptInterval = graph.Settle + model.Time(time.Second)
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

// needPolls records that an alert waits for the next polls of a node and of some others.
func (t *Topology) needPolls(n *network, node int, others []int) {
	t.needed.Store(n.Devices[node].Path, true)
	for _, other := range others {
		if other < len(n.Devices) {
			t.needed.Store(n.Devices[other].Path, true)
		}
	}
}

// promptPolls requests early polls of the rarely polled devices that alerts wait for.
func (t *Topology) promptPolls() {
	r, now := reader{tree: t.Tree}, model.TimeOf(t.Now())
	t.needed.Range(func(key, _ any) bool {
		t.needed.Delete(key)
		path, _ := key.(model.Path)
		c, exists := t.Tree.Lookup(path)
		if !exists || c.SettingNamed(devices.SettingPollInterval).Duration() <= slowPollInterval {
			return true
		}
		if s := r.status(path); (s.State == graph.Alive || s.State == graph.Dead) && now-s.Polled >= minPromptInterval {
			t.Prompt(c.ID)
		}
		return true
	})
}
