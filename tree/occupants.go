package tree

import "banyan/model"

// Occupants returns the IDs of the contexts at those paths that have one. It takes the tree's lock
// once, where a Lookup for each path could wait for another writer each time.
func (t *Tree) Occupants(paths []model.Path) map[model.Path]model.ContextID {
	if len(paths) == 0 {
		return nil
	}

	t.mu.RLock()
	defer t.mu.RUnlock()
	found := map[model.Path]model.ContextID{}
	for _, path := range paths {
		if i, exists := t.contexts.lookup(path); exists && t.contexts.records[i].schema != nil {
			found[path] = t.contexts.id(&t.contexts.records[i])
		}
	}
	return found
}
