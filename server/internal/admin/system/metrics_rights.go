package system

import (
	"net/http"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"
)

// nameContexts is a total of /system. Whoever may read it gets all metrics.
const nameContexts = "contexts"

// ownMetrics begin the names of the metrics that describe the process and its host. Any other may count
// devices, alerts, events or links.
var ownMetrics = strings.Fields(`go_ process_ banyan_acme_ banyan_api_ banyan_build_ banyan_cluster_ banyan_commit banyan_disk_ banyan_door_
	banyan_frames_ banyan_healthy banyan_http_ banyan_limit banyan_memory_ banyan_rpc_ banyan_sessions banyan_store_ banyan_streams`)

// seesTotals reports whether nothing is hidden from a caller.
func (n *System) seesTotals(by access.Principal) bool {
	totals := access.Entity{Path: controller.SystemPath, Kind: controller.KindNode, Sort: model.EntryVariable, Name: nameContexts}
	return n.Router.Decider().Decide(access.Question{Principal: by, Entity: totals, Need: model.RightView}).Allowed
}

// serveMetrics leaves out the totals for a caller from whom anything is hidden.
func (n *System) serveMetrics() http.Handler {
	options := promhttp.HandlerOpts{MaxRequestsInFlight: 4}
	all := promhttp.HandlerFor(n.registry, options)
	own := promhttp.HandlerFor(prometheus.GathererFunc(n.gatherOwn), options)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if n.seesTotals(auth.CallerOf(r.Context()).Principal) {
			all.ServeHTTP(w, r)
		} else {
			own.ServeHTTP(w, r)
		}
	})
}

func (n *System) gatherOwn() ([]*dto.MetricFamily, error) {
	families, err := n.registry.Gather()
	return slices.DeleteFunc(families, func(f *dto.MetricFamily) bool {
		return !slices.ContainsFunc(ownMetrics, func(prefix string) bool { return strings.HasPrefix(f.GetName(), prefix) })
	}), err
}
