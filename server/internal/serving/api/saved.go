package api

import (
	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/search"
	"banyan/tree"

	protobuf "google.golang.org/protobuf/proto"
)

// applySavedSearch fills in a request from the saved search that it names. A hidden one is reported
// as missing.
func (a *API) applySavedSearch(who access.Principal, q *apiv1.SearchRequest) (*apiv1.SearchRequest, error) {
	if q.GetSaved() == "" {
		return q, nil
	}
	path, err := controller.SearchesPath.Child(q.GetSaved())
	if err != nil {
		return nil, err
	}
	c, there := a.node.Tree.Lookup(path)
	if !there || c.Schema.Kind != search.KindSearch || !controller.Sees(a.Router.Decider(), who, &c) {
		return nil, access.NotFound("search events", model.Address{Path: path})
	}
	merged := search.SearchOf(c.SettingNamed)
	merged.From = a.sinceOf(&c)
	protobuf.Merge(merged, q) // overrides only the fields that are set
	return merged, nil
}

// sinceOf returns the start of a saved search's time range as of now; empty if it has none.
func (a *API) sinceOf(c *tree.Context) string {
	since := c.SettingNamed(search.SettingSince).Duration()
	if since <= 0 {
		return ""
	}
	return model.TimeOf(a.node.Now().Add(-since)).String()
}
