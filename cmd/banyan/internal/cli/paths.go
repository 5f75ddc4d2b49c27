package cli

import (
	"regexp"

	"banyan/model"
)

// SystemPath is the context of the node itself.
var SystemPath = model.MustPath("/system")

// The folders of links, exports and mounts.
var (
	LinksPath   = model.MustPath("/links")
	ExportsPath = model.MustPath("/exports")
	MountsPath  = model.MustPath("/mounts")
)

// TenantRoot matches a tenant on this node, and ProbeRoot the mount point of a tenant's probe on any.
var (
	TenantRoot = regexp.MustCompile(`^/tenants/[^/]+$`)
	ProbeRoot  = regexp.MustCompile(`^.*?/tenants/[^/]+/sites/[^/]+`)
)
