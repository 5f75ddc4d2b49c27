package devices

import (
	"errors"
	"fmt"
	"maps"

	"banyan/model"
)

// Reconcile brings the running devices in line with wanted. It stops devices that are no longer
// listed, starts new ones, and restarts those whose settings changed, once all calls of their
// previous instance have returned. A change of only poll_interval, timeout or the path needs no
// restart. Reconcile does not wait for any of this. Specs that cannot run at all (unknown kind,
// duplicate ID) are listed in the error and do not block the others. A device with invalid settings
// is not an error here: it gets the state misconfigured.
func (m *Manager) Reconcile(wanted []Spec) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.stopped {
		return model.Errorf(model.KindUnavailable, "devices: the manager has stopped")
	}
	var errs []error
	seen := make(map[model.ContextID]bool, len(wanted))
	parents, parentErrs := resolveParents(wanted)
	for _, spec := range wanted {
		k, known := m.kinds[spec.Kind]
		err := unknownKind(spec.Kind)
		if seen[spec.ID] {
			known = false
			err = model.Errorf(model.KindInvalid, "device %s is wanted twice", spec.ID)
		}
		if !known {
			errs = append(errs, &model.Error{Kind: model.KindOf(err), Op: "device", Path: spec.Path, Err: err})
			continue
		}
		seen[spec.ID] = true
		spec.Settings = maps.Clone(spec.Settings)
		m.apply(spec, k, parentErrs[spec.ID])
	}
	for id, l := range m.instances {
		if !seen[id] {
			delete(m.instances, id)
			m.stopInstance(l)
			if _, runs := m.started[l]; runs {
				m.leaving[id] = l
			}
		}
	}
	m.parents = parents
	m.polling.dependencies.arrange(m.instances, parents)
	wake(m.wake)
	return errors.Join(errs...)
}

// Renew restarts the devices for which affected returns true, with unchanged settings. It is for
// changes to something they depend on, such as a profile. It does not wait.
func (m *Manager) Renew(affected func(kind string, settings Settings) bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.stopped {
		return
	}
	for _, old := range m.instances {
		old.mu.Lock()
		spec := old.spec
		old.mu.Unlock()
		if affected(spec.Kind, spec.Settings) {
			k := m.kinds[spec.Kind]
			settings, t, err := k.resolve(spec.Settings)
			if err == nil {
				err = old.parentErr
			}
			m.install(&instance{kind: k, parentErr: old.parentErr, settings: settings, spec: spec, timing: t, openErr: err}, old)
		}
	}
	m.polling.dependencies.arrange(m.instances, m.parents)
	wake(m.wake)
}

// apply keeps the running instance, changes its timing, or replaces it.
func (m *Manager) apply(spec Spec, k kind, parentErr error) {
	settings, t, err := k.resolve(spec.Settings)
	if err == nil {
		err = parentErr
	}
	old := m.instances[spec.ID]
	if old != nil && err == nil && old.canAdopt(spec) {
		old.retime(spec, t)
		return
	}
	if old != nil && old.hasSpec(spec) && fmt.Sprint(old.parentErr) == fmt.Sprint(parentErr) {
		return
	}
	m.install(&instance{kind: k, parentErr: parentErr, settings: settings, spec: spec, timing: t, openErr: err}, old)
}

// install puts a new instance in place of old, which may be nil. It starts when its predecessor
// has ended.
func (m *Manager) install(l, old *instance) {
	l.id = l.spec.ID
	l.sink = m.config.Sink(l.spec.ID)
	l.egress = l.spec.Egress
	l.log = m.config.Log
	l.polling = m.polling
	l.pollGuard = &publishGuard{}
	l.ready = make(chan struct{})
	l.done = make(chan struct{})
	l.wake = make(chan struct{}, 1)
	l.driverCalls = map[*driverCall]struct{}{}
	path := l.spec.Path
	l.path.Store(&path)
	if leaving := m.leaving[l.id]; leaving != nil {
		l.previousDone = leaving.done
		delete(m.leaving, l.id)
	}
	if old != nil {
		if _, runs := m.started[old]; runs {
			l.previousDone = old.done
		} else {
			l.previousDone = old.previousDone
		}
		m.stopInstance(old)
	}
	m.instances[l.id] = l
	m.waiting = append(m.waiting, l)
}

// stopInstance stops a running instance, or discards one that has not started.
func (m *Manager) stopInstance(l *instance) {
	if cancel, runs := m.started[l]; runs {
		cancel()
		return
	}
	for i, w := range m.waiting {
		if w == l {
			m.waiting = append(m.waiting[:i], m.waiting[i+1:]...)
			close(l.done)
			return
		}
	}
}

// hasSpec reports whether spec equals the instance's current one.
func (l *instance) hasSpec(spec Spec) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	sameDevice := l.spec.Kind == spec.Kind && l.spec.Generation == spec.Generation
	return sameDevice && l.spec.Path == spec.Path && equalSettings(l.spec.Settings, spec.Settings)
}

// canAdopt reports whether the instance can adopt spec without a restart: at most the path and
// timing differ, and the device was not refused.
func (l *instance) canAdopt(spec Spec) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	without := func(s Settings) Settings {
		s = maps.Clone(s)
		delete(s, SettingPollInterval)
		delete(s, SettingTimeout)
		return s
	}
	sameDevice := l.spec.Kind == spec.Kind && l.spec.Generation == spec.Generation
	return l.openErr == nil && sameDevice && equalSettings(without(l.spec.Settings), without(spec.Settings))
}
