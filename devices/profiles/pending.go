package profiles

import "maps"

// pendingProfile is a stored profile that is not committed yet.
type pendingProfile struct {
	source  string
	profile *Profile // nil if it is invalid
}

// AsIf returns the registry as it would be if sources, keyed by name, were its stored profiles. If
// they already are, it returns r. Otherwise it returns a snapshot, which is used to validate changes
// that are committed together with those profiles.
func (r *Registry) AsIf(sources map[string]string) *Registry {
	r.mu.RLock()
	if maps.EqualFunc(sources, r.sources, func(a string, b []byte) bool { return a == string(b) }) {
		r.mu.RUnlock()
		return r
	}

	snapshot := &Registry{config: r.config, shipped: r.shipped, files: map[string]*file{}, stored: map[string]*Profile{}, problems: maps.Clone(r.problems)}
	for name, f := range r.files {
		snapshot.files[name] = &file{profile: f.profile}
	}
	pending := map[string]pendingProfile{}
	for name, source := range sources {
		if source == string(r.sources[name]) {
			snapshot.stored[name] = r.stored[name]
		} else {
			pending[name] = r.pending[name]
		}
	}
	r.mu.RUnlock()

	for name, p := range pending {
		if p.source != sources[name] {
			p = pendingProfile{source: sources[name]}
			if parsed, err := r.parseStored(name, []byte(p.source)); err == nil { // Check reports the error
				p.profile = parsed
			}
		}
		pending[name], snapshot.stored[name] = p, p.profile
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.pending = pending
	return snapshot
}
