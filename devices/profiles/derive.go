package profiles

import "github.com/hashicorp/go-hclog"

// Derive returns an independent registry for the profile folder dir, with r's checks and shipped
// profiles. Parsing those takes about 40 ms, which a process with several nodes need spend only once.
func (r *Registry) Derive(dir string, log hclog.Logger) *Registry {
	derived := &Registry{config: r.config, shipped: r.shipped, files: map[string]*file{}, stored: map[string]*Profile{}, problems: map[string]error{}}
	derived.config.Dir, derived.config.Log = dir, log
	derived.rescan()
	return derived
}
