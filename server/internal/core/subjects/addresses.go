package subjects

import (
	"strings"

	"banyan/access"
	"banyan/model"
)

var _ access.AddressIndex = (*Index)(nil)

// MayHoldAddresses reports whether the context at path says where a node sends something. Its alerts
// can outlast it, or be exported without it, so its folder counts too, unless that is part of a device.
func (x *Index) MayHoldAddresses(path model.Path) bool {
	if x == nil || x.kinds.IsAddressFolder(path.Parent().Base()) && !strings.Contains(path.String(), "/devices/") {
		return true
	}
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.addressed[path]
}
