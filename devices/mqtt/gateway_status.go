package mqtt

import (
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
)

// SettingSleeping is the setting that Mapping.WithSleeping reads.
const SettingSleeping = "sleeping"

// defaultSleep is assumed for a device that sleeps, and does not say for how long.
const defaultSleep = 24 * time.Hour

// maxSleep bounds what a device or a setting can ask for.
const maxSleep = 365 * 24 * time.Hour

// overdueAfter allows a device that sleeps to miss one report.
func overdueAfter(period time.Duration) time.Duration { return 2*period + time.Minute }

// sleepRule gives the period of the devices whose topics match a filter.
type sleepRule struct {
	filter topicFilter
	period time.Duration
}

// WithSleeping returns the mapping with a comma-separated list of FILTER=PERIOD.
func (m *Mapping) WithSleeping(list string) (*Mapping, error) {
	with := *m
	with.sleepers = nil
	entries, err := entriesOf(SettingSleeping, list)
	for _, entry := range entries {
		filter, text, _ := strings.Cut(entry, "=")
		filter = strings.TrimSpace(filter)
		period, err := model.ParseDuration(strings.TrimSpace(text))
		inRange := period > 0 && period <= maxSleep
		if err != nil || !inRange || checkFilter(filter) != nil {
			return nil, devices.BadSetting(SettingSleeping, "%.80q is not a topic filter with a period of up to 365 days, like garden/#=1h", entry)
		}
		with.sleepers = append(with.sleepers, sleepRule{strings.Split(filter, "/"), period})
	}
	return &with, err
}

// sleepOf returns the period of the first rule that matches a topic, or 0.
func (m *Mapping) sleepOf(topic string) time.Duration {
	for _, rule := range m.sleepers {
		if rule.filter.matches(strings.Split(topic, "/")) {
			return rule.period
		}
	}
	return 0
}

// sleepOf returns how long the device of an outage sleeps by design, or 0.
func (g *Gateway) sleepOf(o *outage) time.Duration {
	if period := g.cfg.Mapping.sleepOf(o.topic); period > 0 {
		return period
	}
	for _, m := range g.membersIn(o.key, false) {
		if period := m.sleeps.Load(); period > 0 && m.family == o.key {
			return time.Duration(period)
		}
	}

	predatesStart := o.by == nil || o.by.Replays
	if isBatteryShelly(o.scope) || predatesStart && g.sleptBefore(o.scope) {
		return defaultSleep
	}
	return 0
}

func (g *Gateway) sleptBefore(scope []string) bool {
	g.treeMu.Lock()
	defer g.treeMu.Unlock()
	b := g.existing(scope)
	return b != nil && b.status.wakeBy != 0
}

// scopeStatus is the combined status of all outages of one scope.
type scopeStatus struct {
	status
	scope []string
}

// advance returns the status of each scope that has an outage, and the sleeping devices that have just
// become overdue. A status without a label is still in its grace period.
func (s *outages) advance(now time.Time) (statuses map[string]scopeStatus, overslept []*member) {
	s.mu.Lock()
	defer s.mu.Unlock()
	statuses = make(map[string]scopeStatus, len(s.byScope))
	for key, list := range s.byScope {
		sum := scopeStatus{scope: list[0].scope}
		for _, o := range list {
			if !o.down && !now.Before(o.due) && !s.isConsequence(o) {
				o.down = true
				if o.sleeps {
					overslept = append(overslept, o.members...)
				}
			}
			if o.down {
				sum.label = o.label
				sum.why = o.why
				sum.steady = o.steady
				sum.left = sum.left || o.left
			}
			if o.sleeps && (o.down || o.by != nil) { // a restart does not show that it has woken
				sum.label = o.label
				sum.wakeBy = model.TimeOf(o.due)
			}
		}
		statuses[key] = sum
	}
	return statuses, overslept
}

// showStatuses updates the status contexts, which the alert device-down watches.
func (g *Gateway) showStatuses(now time.Time) {
	statuses, overslept := g.outages.advance(now)
	for _, m := range overslept {
		m.mu.Lock()
		if g.outages.stateOf(m) != "" {
			m.view.ended(Died, model.TimeOf(now))
		}
		m.mu.Unlock()
	}

	for key, s := range statuses {
		if s.label != "" {
			g.showStatus(key, s)
		}
	}

	g.treeMu.Lock()
	defer g.treeMu.Unlock()
	for key, b := range g.unsettled {
		if _, offline := statuses[key]; !offline && !g.hasVanished(key, b) {
			b.status.why = ""
			b.status.left = false
			if b.show(b.status) == nil {
				delete(g.unsettled, key)
			}
		}
	}
}

// showStatus shows an outage. What cannot be stored now is tried again at the next tick.
func (g *Gateway) showStatus(key string, s scopeStatus) {
	g.treeMu.Lock()
	defer g.treeMu.Unlock()
	b := g.unsettled[key]
	if b == nil {
		b = g.existing(s.scope)
	}
	if b == nil || isRetired(b.schema) {
		return
	}
	if b.status != s.status && b.show(s.status) == nil {
		b.status = s.status
		g.unsettled[key] = b
	}
}

// show publishes a status. If a topic level already uses the segment of the status context, the status
// goes below that topic.
func (b *branch) show(s status) error {
	if !b.hasAvailabilityTopic() {
		return s.show(b.to)
	}
	topic, err := b.child(devices.SegmentAvailability, devices.SegmentAvailability, false)
	if err != nil {
		return err
	}
	return topic.show(s)
}

func (b *branch) hasAvailabilityTopic() bool {
	b.load()
	stored := b.stored[devices.SegmentAvailability]
	return b.below[devices.SegmentAvailability] != nil || stored != nil && stored.Kind != devices.KindAvailability
}
