package profiles

import "banyan/model"

// storable parses a profile that is not a file, and refuses one that only the site may supply.
func (r *Registry) storable(name string, source []byte) (*Profile, error) {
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
	_, err := r.storable(name, source)
	return err
}

// Store adds a profile that is not a file, or removes it if source is nil. It goes before a shipped
// profile of the same name, and after a file. Run does not report the change: by then, devices
// may have started with the new version. The caller restarts those that have the old one.
func (r *Registry) Store(name string, source []byte) (err error) {
	var p *Profile
	if source != nil {
		p, err = r.storable(name, source)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.keepSource(name, source)
	if r.stored[name] = p; p == nil {
		delete(r.stored, name)
	}
	return err
}
