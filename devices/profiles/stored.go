package profiles

import "banyan/model"

// parseStored parses a stored profile. It refuses one that may only be supplied as a local file.
func (r *Registry) parseStored(name string, source []byte) (*Profile, error) {
	p, err := Parse(name+".yaml", name, source, r.config.Checks)
	if err == nil && p.SiteOnly != "" {
		return nil, &model.Error{
			Kind: model.KindDenied, Detail: "the profile " + name + " cannot be stored, because " + p.SiteOnly,
			Remedy: "put it into the folder profiles of the node's directory",
		}
	}
	return p, err
}

// Check parses a profile as this registry would, without adding it.
func (r *Registry) Check(name string, source []byte) error {
	_, err := r.parseStored(name, source)
	return err
}

// Store adds a stored profile, or removes it if source is nil. A stored profile overrides a shipped
// one of the same name, and a file overrides both. Run does not report the change, because devices
// may by then have started with the new version. The caller restarts those that have the old one.
func (r *Registry) Store(name string, source []byte) (err error) {
	var p *Profile
	if source != nil {
		p, err = r.parseStored(name, source)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.keepSource(name, source)
	r.stored[name] = p
	if p == nil {
		delete(r.stored, name)
	}
	return err
}
