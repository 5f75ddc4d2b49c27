package opcua

import (
	"maps"

	"banyan/devices"
)

const (
	noteFormer = "former names"
	// maxFormerNames is how many removed objects and variables of a device keep their paths reserved.
	maxFormerNames = 10_000
)

// formerNames remembers which nodes had the names that have left the tree, so that no other node
// continues their history.
type formerNames struct {
	owners  map[string]map[string]string // by the object's path, and by separator and name
	count   int
	unsaved bool
}

func readFormerNames(notes devices.Publisher) *formerNames {
	f := &formerNames{}
	devices.ReadNote(notes, noteFormer, &f.owners)
	for _, names := range f.owners {
		f.count += len(names)
	}
	return f
}

func (f *formerNames) add(path, name, owner string) {
	if owner == "" || f.count >= maxFormerNames || f.owners[path][name] != "" {
		return
	}
	if f.owners == nil {
		f.owners = map[string]map[string]string{}
	}
	if f.owners[path] == nil {
		f.owners[path] = map[string]string{}
	}
	f.owners[path][name] = owner
	f.count++
	f.unsaved = true
}

// reserve adds the former names of an object to those that it has in the tree, and forgets the ones that
// are back there.
func (f *formerNames) reserve(path string, inTree map[string]string) {
	maps.DeleteFunc(f.owners[path], func(name, _ string) bool {
		_, isBack := inTree[name]
		if isBack {
			f.count--
			f.unsaved = true
		}
		return isBack
	})
	maps.Copy(inTree, f.owners[path])
}

func (f *formerNames) save(notes devices.Publisher) {
	if f.unsaved {
		devices.WriteNote(notes, noteFormer, f.owners)
		f.unsaved = false
	}
}
