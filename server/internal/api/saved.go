package api

import (
	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/controller"
	"banyan/server/internal/search"
	"banyan/tree"

	protobuf "google.golang.org/protobuf/proto"
)

// saved fills in what a request leaves out, where it names a search that is kept here. To who may not see that one it is not there.
func (a *API) saved(who access.Principal, q *apiv1.SearchRequest) (*apiv1.SearchRequest, error) {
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
	whole := search.SearchOf(c.SettingNamed)
	whole.From = a.sinceOf(&c)
	protobuf.Merge(whole, q) // only what is given
	return whole, nil
}

// sinceOf is from when on a search looks that is used now; empty for always.
func (a *API) sinceOf(c *tree.Context) string {
	since := c.SettingNamed(search.SettingSince).Duration()
	if since <= 0 {
		return ""
	}
	return model.TimeOf(a.node.Now().Add(-since)).String()
}
