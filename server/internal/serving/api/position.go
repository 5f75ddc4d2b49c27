package api

import (
	"banyan/access"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/tags"
	"banyan/tree"
)

// positionOf returns the nearest visible position at or above a path, or nil. The position of a
// node's /system applies to that node's root, but not to the nodes mounted there: a site without a
// position is not at its headquarters.
func (a *API) positionOf(who access.Principal, path model.Path) *apiv1.GeoPosition {
	subject, isContext := a.node.Tree.Lookup(path)
	for at := path; ; at = at.Parent() {
		if c, there := a.node.Tree.Lookup(at); there {
			if position := a.ownPosition(who, &c); position != nil {
				return position
			}
		}
		system, _ := at.Join(controller.SystemPath) // too long a path gives the root, which is no context
		if c, there := a.node.Tree.Lookup(system); there && c.Schema.Kind == controller.KindNode {
			if at == path || isContext && len(c.Route) == len(subject.Route) {
				if position := a.ownPosition(who, &c); position != nil {
					return position
				}
			}
		}
		if at.IsRoot() {
			return nil
		}
	}
}

func (a *API) ownPosition(who access.Principal, c *tree.Context) *apiv1.GeoPosition {
	l := proto.LocationOf(c.Extra)
	if !l.Known || !controller.Sees(a.Router.Decider(), who, c) {
		return nil
	}
	return &apiv1.GeoPosition{Latitude: l.Latitude, Longitude: l.Longitude, From: c.Path.String()}
}

// locationOf returns an edit's position: nil to leave it, the zero value to clear it.
func locationOf(change *apiv1.PositionChange) (*model.Location, error) {
	if change == nil {
		return nil, nil //nolint:nilnil // no change is not an error
	}
	if (change.Latitude == nil) != (change.Longitude == nil) {
		return nil, &model.Error{Kind: model.KindInvalid, Detail: "the position has only one coordinate", Remedy: "give latitude and longitude, or neither to clear it"}
	}
	l := &model.Location{Latitude: change.GetLatitude(), Longitude: change.GetLongitude(), Known: change.Latitude != nil}
	return l, l.Check()
}

func (a *API) tagReader(who access.Principal) *tags.Reader {
	return tags.NewReader(a.node.Tree, a.Router.Decider(), who)
}
