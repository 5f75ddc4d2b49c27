package enrolment

import (
	"context"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

// Access rules, routes and copied history go by path, so what is left of a retired site would pass to the
// next one that is mounted there. That takes an administrator's word.

const (
	// spaceRetired has a record for each path at which a site was retired. It is empty, or continued.
	spaceRetired = "retired-sites"
	continued    = "continued"

	FunctionContinueSite = "continue_site"
	parameterMount       = "mount"
)

// ContinueFunction is the declaration of ContinueSite.
var ContinueFunction = model.Function{
	Name: FunctionContinueSite, Right: model.RightAdminister, Local: true, Idempotent: true,
	Description: "Lets the next site at the path of a retired one take over its access rules, routes, other settings and history.",
	Parameters:  []model.Field{{Name: parameterMount, Type: model.TypeString, Description: "Where the next site will be mounted."}},
}

// Retired returns the changes that reserve the mount points of a retired site. A reusable invitation
// never uses them again.
func Retired(points []model.Path) (changes []store.Change) {
	for _, point := range points {
		changes = append(changes, store.PutRecord{Space: spaceRetired, Key: point.String(), Value: []byte{}})
	}
	return changes
}

// reservedAround returns the reserved paths at, above and below a mount point.
func (l *Enrolment) reservedAround(ctx context.Context, point model.Path) (reserved []model.Path, err error) {
	err = l.Store.Records(ctx, spaceRetired, "", func(key string, value []byte) error {
		path, _ := model.ParsePath(key) // Retired has written it
		if overlaps := path.Contains(point) || point.Contains(path); overlaps && string(value) != continued {
			reserved = append(reserved, path)
		}
		return nil
	})
	return reserved, err
}

// CheckSuccessor refuses a mount point at which a site would inherit something of a retired one. A tenant's
// probes are exempt, since they all belong to one customer.
func (l *Enrolment) CheckSuccessor(ctx context.Context, point model.Path) error {
	reserved, err := l.reservedAround(ctx, point)
	if err != nil || l.InTenant(point) {
		return err
	}

	for _, path := range reserved {
		left, err := l.leftOf(ctx, path)
		if err != nil {
			return err
		}
		if left != "" {
			return &model.Error{ // the console looks for "was retired at"
				Kind: model.KindConflict, Detail: "a site was retired at " + path.String() + ", and the next one would inherit " + left,
				Remedy: "choose another path, or remove what `banyan retire " + path.String() + " --dry-run` lists; if it continues that site, run `banyan call /links:" +
					FunctionContinueSite + " mount=" + point.String() + "` at " + l.Self.Name + " first, or invite it with --continues",
			}
		}
	}
	return nil
}

// leftOf describes what would pass from a retired site to the next one, or is empty.
func (l *Enrolment) leftOf(ctx context.Context, site model.Path) (string, error) {
	var left []string
	if l.IsNamed(site) {
		left = append(left, "the settings that name it")
	}
	hasHistory, err := l.HasHistory(ctx, site)
	if hasHistory {
		left = append(left, "its history")
	}
	if len(controller.DirectlyBelow(l.Tree, controller.ExportsPath)) > 0 {
		left = append(left, "whatever the nodes above have of it")
	}
	return strings.Join(left, " and "), err
}

// ContinueSite implements /links:continue_site. It holds until a site is retired there again.
func (l *Enrolment) ContinueSite(ctx context.Context, args controller.Arguments) error {
	point, err := model.ParsePath(args.Text(parameterMount, ""))
	if err != nil || point.IsRoot() {
		return &model.Error{Kind: model.KindInvalid, Name: parameterMount, Detail: "this is no mount point", Remedy: "use a path like /sites/berlin"}
	}
	reserved, err := l.reservedAround(ctx, point)
	if err != nil || len(reserved) == 0 {
		return err
	}

	var changes []store.Change
	for _, path := range reserved {
		changes = append(changes, store.PutRecord{Space: spaceRetired, Key: path.String(), Value: []byte(continued)})
	}
	_, err = l.Commits.Do(ctx, store.Commit{Changes: changes})
	return err
}
