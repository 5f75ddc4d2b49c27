package mqtt

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
)

// SettingIgnore is the setting that Mapping.WithIgnored reads.
const SettingIgnore = "ignore_topics"

// DefaultIgnored is the default of SettingIgnore. These topics describe devices, and would become
// hundreds of variables that never change.
const DefaultIgnored = "homeassistant/+/+/config, homeassistant/+/+/+/config, zigbee2mqtt/bridge/info, zigbee2mqtt/bridge/definitions"

// fullFor is how long Full keeps reporting a device that max_devices rejected. It is longer than the
// reporting interval of most devices.
const fullFor = time.Hour

// WithIgnored returns the mapping with a comma-separated list of filters whose topics are not discovered.
func (m *Mapping) WithIgnored(list string) (*Mapping, error) {
	with := *m
	with.ignored = nil
	entries, err := entriesOf(SettingIgnore, list)
	for _, filter := range entries {
		if err := checkFilter(filter); err != nil {
			return nil, devices.BadSetting(SettingIgnore, "%v", err)
		}
		with.ignored = append(with.ignored, strings.Split(filter, "/"))
	}
	return &with, err
}

// rejectedDevice is the latest device that max_devices rejected.
type rejectedDevice struct {
	topic string
	at    time.Time
}

// Full says which device was refused lately because of max_devices, or is empty.
func (g *Gateway) Full() string {
	last := g.lastRejected.Load()
	if last == nil || time.Since(last.at) > fullFor {
		return ""
	}
	return fmt.Sprintf("max_devices is reached, so %.200q was refused", last.topic)
}

// Forget removes the contexts that have had no message since the gateway was made.
func (g *Gateway) Forget() error {
	g.endOutages(g.outages.find("", func(o *outage) bool { return o.by == nil && len(o.members) == 0 }))
	g.treeMu.Lock()
	defer g.treeMu.Unlock()
	_, err := g.prune(&g.root, "")
	return err
}

// prune removes the contexts below a branch that lead to no device, and reports whether the branch
// itself leads to one. If it does not, the caller removes it.
func (g *Gateway) prune(b *branch, key string) (used bool, err error) {
	m := g.lookup(key)
	if m != nil {
		if _, hasOnlyTopicsBelow := m.view.(*discovered); !hasOnlyTopicsBelow {
			m.mu.Lock()
			defer m.mu.Unlock()
			return true, m.view.forget(m.to)
		}
	}

	for segment, next := range b.below {
		nextKey := strings.TrimPrefix(key+"/"+segment, "/")
		used, failed := g.prune(next, nextKey)
		err = errors.Join(err, failed)
		if !used {
			delete(b.below, segment)
			delete(g.unsettled, nextKey)
		}
	}
	clear(b.stored)
	b.removeUnlisted()
	return m != nil || len(b.below) > 0, err
}

// removeUnlisted removes the child contexts that the branch no longer lists.
func (b *branch) removeUnlisted() {
	segments := slices.AppendSeq([]string{devices.SegmentAvailability}, maps.Keys(b.below))
	b.to.Keep(slices.AppendSeq(segments, maps.Keys(b.stored)))
}

// ForgetTopic removes a topic and all below it, whether or not they have had a message. It also
// forgets the locks there; LearnLocks brings back those that are still listed.
func (g *Gateway) ForgetTopic(topic string) error {
	topic = strings.TrimSuffix(topic, "/#")
	place, err := g.cfg.Mapping.Place(topic)
	if err != nil {
		return err
	}
	names := slices.Concat([]string{topicsFolder}, strings.Split(topic, "/"))
	if place.rule != nil && len(place.Segments) < len(names) {
		return model.Errorf(model.KindInvalid, "%.80q is a part of a device with a profile; give the device's prefix", topic)
	}
	top := keyOf(names)
	inside := func(key string) bool { return key == top || strings.HasPrefix(key, top+"/") }
	hadLock := g.targets.forget(topic)
	if !g.removeBranch(names, inside) && !hadLock {
		return model.Errorf(model.KindInvalid, "there is no context for the topic %.80q", topic)
	}

	g.dropOutages(inside)
	g.lastRejected.Store(nil)
	return nil
}

// dropOutages ends outages without a recovery.
func (g *Gateway) dropOutages(inside func(key string) bool) {
	for _, o := range g.outages.find("", func(o *outage) bool { return inside(o.key) }) {
		g.outages.remove(o)
	}
}

// removeBranch removes a context with its devices, and reports whether there was one.
func (g *Gateway) removeBranch(names []string, inside func(key string) bool) bool {
	g.treeMu.Lock()
	defer g.treeMu.Unlock()
	if g.existing(names) == nil {
		return false
	}
	last := len(names) - 1
	above := g.existing(names[:last])
	delete(above.below, segmentOf(names[last]))
	above.removeUnlisted()
	g.dropMembers(inside)
	return true
}

// dropMembers forgets devices, but leaves their contexts in place. The caller holds g.treeMu.
func (g *Gateway) dropMembers(inside func(key string) bool) {
	maps.DeleteFunc(g.unsettled, func(key string, _ *branch) bool { return inside(key) })

	g.mu.Lock()
	defer g.mu.Unlock()
	clear(g.scopes)
	g.configs = 0
	for key, m := range g.members {
		if inside(key) {
			m.removed.Store(true)
			delete(g.members, key)
		} else {
			g.index(m)
		}
	}
}
