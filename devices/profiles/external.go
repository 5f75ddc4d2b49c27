package profiles

import (
	"maps"
	"time"

	"github.com/hashicorp/go-hclog"
)

// External is a Check that depends on data outside the profile, such as MIB modules.
type External struct {
	Kind  string
	Check Check

	// Changed reports whether that data has changed since the last call. Run then reparses the
	// profiles of this kind, and those that had errors.
	Changed func() bool
}

// DeriveWith is like Derive, with another Check for the profiles of one kind that are not shipped.
func (r *Registry) DeriveWith(dir string, log hclog.Logger, external External) *Registry {
	derived := r.Derive("", log)
	derived.config.Dir, derived.external = dir, external
	derived.config.Checks = maps.Clone(r.config.Checks)
	derived.config.Checks[external.Kind] = external.Check
	derived.rescan()
	return derived
}

// reparseForExternal reparses the stored profiles if their external data has changed, and marks
// files so that the next rescan reparses them. As after an edit, a profile that no longer parses
// keeps its last version. It returns the names of the stored profiles that it replaced.
func (r *Registry) reparseForExternal() (reparsed []string) {
	if r.external.Changed == nil || !r.external.Changed() {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	affected := func(p *Profile) bool { return p == nil || p.Kind == r.external.Kind }
	for _, f := range r.files {
		if affected(f.profile) {
			f.modified = time.Time{}
		}
	}
	for name, source := range r.sources {
		if !affected(r.stored[name]) {
			continue
		}
		if p, err := r.parseStored(name, source); err != nil {
			r.config.Log.Error("a profile cannot be used", "profile", name, "error", err)
		} else {
			r.stored[name] = p
			reparsed = append(reparsed, name)
		}
	}
	return reparsed
}

// keepSource remembers the text of a stored profile, or forgets it for nil. The caller holds mu.
func (r *Registry) keepSource(name string, source []byte) {
	if r.sources == nil {
		r.sources = map[string][]byte{}
	}
	r.sources[name] = source
	if source == nil {
		delete(r.sources, name)
	}
}
