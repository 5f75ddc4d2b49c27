package subjects

import (
	"regexp"

	"banyan/model"
)

var probeOnWorker = regexp.MustCompile(`^/workers/[^/]+/tenants/[^/]+/sites/[^/]+`)

// Confined returns the subtree in which the owner of a mounted context may name subjects. That is
// the mount point, except for a tenant's probe behind a worker, which must not reach the other
// tenants. hops is the length of the context's route, or 0 if it is unknown.
func Confined(point, path model.Path, hops int) model.Path {
	if hops == 1 || point.Depth() != 2 {
		return point
	}
	probe, err := model.ParsePath(probeOnWorker.FindString(path.String()))
	if err != nil || !point.Contains(probe) {
		return point
	}
	return probe
}
