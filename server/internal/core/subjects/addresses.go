package subjects

import (
	"strings"

	"banyan/access"
	"banyan/model"
)

// FieldStray marks the transitions of an alert about a stray: a context that holds addresses, and lies outside
// the folders that such kinds usually have. Alerts can outlast it, or be exported without it, so their records
// and quotes have the same mark.
const FieldStray = "stray"

// maxStrays bounds the paths that are remembered for their marks, which other nodes write.
const maxStrays = 10_000

var _ access.AddressIndex = (*Index)(nil)

// MayHoldAddresses reports whether the context that is or was at path says where a node sends something.
func (x *Index) MayHoldAddresses(path model.Path) bool {
	return x == nil || x.isInAddressFolder(path) || x.IsStray(path)
}

func (x *Index) isInAddressFolder(path model.Path) bool {
	return x.kinds.IsAddressFolder(path.Parent().Base()) && !strings.Contains(path.String(), "/devices/")
}

// IsStray reports whether a stray is at a path, or is known to have been there.
func (x *Index) IsStray(path model.Path) bool {
	if x == nil {
		return false
	}
	x.mu.RLock()
	defer x.mu.RUnlock()
	_, wasMarked := x.marked.Load(path)
	return x.addressed[path] || wasMarked
}

// noteStray remembers a path whose alert, transition or quote has the mark.
func (x *Index) noteStray(path model.Path) {
	if x.marks.Load() >= maxStrays {
		return
	}
	if _, known := x.marked.LoadOrStore(path, true); !known {
		x.marks.Add(1)
	}
}
