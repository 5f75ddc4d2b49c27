package devices

import (
	"slices"
	"strings"
	"sync"

	"banyan/devices/profiles"
	"banyan/model"
)

// Trial is the result of a test poll of a device that has no context; see Manager.Inspect.
type Trial struct {
	Good     int                    // the number of good values, including those of its parts
	Values   map[string]model.Value // its own variables that have a value
	Profiles []string               // the detected profiles, the best fit first
	Checks   []string               // the names of the checks that have something to watch, sorted
}

// Detector is a device that detects its profile itself, but has no profiles_used variable to report it.
type Detector interface {
	Device

	// DetectedProfile returns the profile's name, or "". It must not be called during a poll.
	DetectedProfile() string
}

// inspector is a Publisher that stores a device's own readings, and counts the good values of each
// table separately.
type inspector struct {
	counter

	mu     sync.Mutex // guards the rest
	own    map[int]Update
	tables map[string]*counter
}

func (p *inspector) Publish(batch []Update) {
	p.counter.Publish(batch)
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, u := range batch {
		p.own[u.Variable] = u
	}
}

func (p *inspector) Child(segment, _ string, _ *model.Schema) (Publisher, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.tables[segment] == nil {
		p.tables[segment] = &counter{}
	}
	return p.tables[segment], nil
}

// trial summarizes a poll. shape is nil if the device has not determined its shape.
func (p *inspector) trial(device Device, shape *model.Schema) Trial {
	p.mu.Lock()
	defer p.mu.Unlock()
	t := Trial{Good: int(p.good.Load()), Values: map[string]model.Value{}}
	for _, table := range p.tables {
		t.Good += int(table.good.Load())
	}
	if shape == nil {
		return t
	}

	for i := range shape.Variables {
		if v := p.own[i].Value; !v.IsNone() {
			t.Values[shape.Variables[i].Name] = v
		}
	}

	used := t.Values["profiles_used"].Text()
	if detector, is := device.(Detector); is {
		used = detector.DetectedProfile()
	}
	t.Profiles = strings.Fields(strings.ReplaceAll(used, ",", " "))

	if checked, is := device.(Checked); is {
		checks, _ := checked.Checks()
		for i := range checks {
			if c := &checks[i]; p.watches(c, shape) && !slices.Contains(t.Checks, c.Name) {
				t.Checks = append(t.Checks, c.Name)
			}
		}
		slices.Sort(t.Checks)
	}
	return t
}

// watches reports whether the device has the variable or table that a check evaluates. A rate counts,
// although it has no value before the second poll. The caller holds mu.
func (p *inspector) watches(c *profiles.DeviceCheck, shape *model.Schema) bool {
	if c.Disabled {
		return false
	}
	if folder, _, _ := strings.Cut(c.Table, "/"); folder != "" {
		return p.tables[folder] != nil && p.tables[folder].good.Load() > 0
	}
	u := p.own[shape.VariableIndex(c.Variable)]
	return !u.Value.IsNone() || u.Quality == model.QualityNotRead
}
