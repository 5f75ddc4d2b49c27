package checks

import (
	"banyan/devices/profiles"
	"banyan/model"
	"banyan/tree"
)

// Names returns the names of the checks of drivers and profile files, and of those devices below a path
// that sees allows. complete is false if a device there has, or may have, a check of another name.
func (s *Service) Names(below model.Path, sees func(*tree.Context) bool) (names map[string]bool, complete bool) {
	names = map[string]bool{}
	add := func(list []profiles.DeviceCheck) {
		for i := range list {
			names[list[i].Name] = true
		}
	}
	for _, list := range s.listed(nothingStored{}) {
		add(list)
	}

	// Rights are decided without the lock, and only for devices that add a name.
	others := map[model.Path][]profiles.DeviceCheck{}
	complete = true
	s.mu.Lock()
	for _, d := range s.devices {
		if below.Contains(d.path) {
			others[d.path] = d.declared
			complete = complete && !s.awaited[d]
		}
	}
	s.mu.Unlock()

	var hidden [][]profiles.DeviceCheck
	for path, list := range others {
		if allNamed(list, names) {
			continue
		}
		if c, there := s.cfg.Tree.Lookup(path); there && sees(&c) {
			add(list)
		} else {
			hidden = append(hidden, list)
		}
	}
	for _, list := range hidden {
		complete = complete && allNamed(list, names)
	}
	return names, complete
}

func allNamed(list []profiles.DeviceCheck, names map[string]bool) bool {
	for i := range list {
		if !names[list[i].Name] {
			return false
		}
	}
	return true
}

// nothingStored is an empty view. It leaves out stored profiles, which not every user may see.
type nothingStored struct{}

func (nothingStored) Lookup(model.Path) (tree.Context, bool) { return tree.Context{}, false }

func (nothingStored) Walk(model.Path, func(model.Path) bool, func(*tree.Context) bool) {}
