package isolation

import (
	"regexp"
	"strings"

	"banyan/model"
	"banyan/tree"
)

// VariableMovingTo names the worker to which a tenant is moving, and is empty otherwise. Its contexts leave
// the tree during a move, and come back below another worker with new IDs. Every tier can read it, and
// so tell that from a removal.
const VariableMovingTo = "moving_to"

// inHome splits a path into the root of a front node, the tenant's path there, and the rest.
var inHome = regexp.MustCompile(`^(.*?)/workers/[^/]+(/tenants/[^/]+)(/.*)?$`)

// Moving reports whether a path lies in a home of a tenant that is moving, of this node or of one below.
// It also returns the same path in the home that the tenant has now, or else the path itself.
func Moving(t *tree.Tree, path model.Path) (now model.Path, moving bool) {
	if !strings.Contains(path.String(), "/workers/") {
		return path, false
	}
	parts := inHome.FindStringSubmatch(path.String())
	if parts == nil {
		return path, false
	}

	at := model.MustPath(parts[1] + parts[2])
	tenant, there := t.Lookup(at)
	target, _ := t.Read(model.Address{Path: at, Name: VariableMovingTo})
	if !there || tenant.Schema.Kind != Kind || target.Sample.Value.Text() == "" {
		return path, false
	}
	now, err := model.ParsePath(parts[1] + "/workers/" + tenant.SettingNamed(SettingWorker).Text() + parts[2] + parts[3])
	if err != nil {
		return path, false
	}
	return now, true
}

// IsMoving is Moving without the path.
func IsMoving(t *tree.Tree, path model.Path) bool {
	_, moving := Moving(t, path)
	return moving
}

// ReasonMoving says why the state of something in such a home is not known.
const ReasonMoving = "its tenant is moving to another worker"

// WithoutWorker returns the text of a path without the worker, if it lies in the home of a tenant. A move
// does not change it.
func WithoutWorker(path model.Path) string { return inHome.ReplaceAllString(path.String(), "$1$2$3") }
