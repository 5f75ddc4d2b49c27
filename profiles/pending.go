package profiles

import "maps"

// pendingProfile is a stored profile that is not committed yet.
type pendingProfile struct {
	source  string
	profile *Profile // nil if it is invalid
}

// AsIf returns the registry as it would be if sources, by name, were its stored profiles. That is r
// itself if they are. Otherwise it is a snapshot, for validating what is committed together with them.
func (r *Registry) AsIf(sources map[string]string) *Registry {
	r.mu.RLock()
	if maps.EqualFunc(sources, r.sources, func(a string, b []byte) bool { return a == string(b) }) {
		r.mu.RUnlock()
		return r
	}

	trial := &Registry{config: r.config, shipped: r.shipped, own: map[string]*file{}, stored: map[string]*Profile{}, problems: maps.Clone(r.problems)}
	for name, f := range r.own {
		trial.own[name] = &file{profile: f.profile}
	}
	pending := map[string]pendingProfile{}
	for name, source := range sources {
		if source == string(r.sources[name]) {
			trial.stored[name] = r.stored[name]
		} else {
			pending[name] = r.pending[name]
		}
	}
	r.mu.RUnlock()

	for name, p := range pending {
		if p.source != sources[name] {
			p = pendingProfile{source: sources[name]}
			if parsed, err := r.storable(name, []byte(p.source)); err == nil { // Check reports the error
				p.profile = parsed
			}
		}
		pending[name], trial.stored[name] = p, p.profile
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.pending = pending
	return trial
}
