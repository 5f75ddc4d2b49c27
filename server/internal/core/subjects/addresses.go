package subjects

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
)

var _ access.AddressIndex = (*Index)(nil)

// addressFolders are the usual folders of the kinds that hold addresses.
var addressFolders = strings.Fields("channels routes desks sinks history queues reports fleet")

// MayHoldAddresses reports whether the context at path says where a node sends something. Its alerts
// can outlast it, or be exported without it, so its folder counts too, unless that is part of a device.
func (x *Index) MayHoldAddresses(path model.Path) bool {
	if slices.Contains(addressFolders, path.Parent().Base()) && !strings.Contains(path.String(), "/devices/") {
		return true
	}
	if x == nil {
		return false
	}
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.addressed[path]
}
