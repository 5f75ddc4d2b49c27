package server

import (
	"fmt"
	"net/url"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/server/internal/alerting/alerts"
)

const lagPattern = `{__name__=~".+_lag"}`

func TestPatternFindsTheNameWithoutUnit(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s := startOTLPSite(t)
	s.export(1, "service.name=shop", otlpScope("", otlpGauge("orders.lag", "s", 99, ""), otlpGauge("mail.lag", "s", 2, ""), otlpHistogram("wait", "s", 2)))
	byName := func(matchers string) string { return "sum by (__name__) ({" + matchers + `,job="shop"})` }
	s.gives(1,
		"max("+lagPattern+")", `{} 99`,
		byName(`__name__=~".+_lag"`), `{__name__=mail_lag} 2; {__name__=orders_lag} 99`,
		byName(`__name__=~".+_lag",path=~"/metrics/.*"`), `{__name__=mail_lag} 2; {__name__=orders_lag} 99`,
		byName(`__name__=~"orders_.*"`), `{__name__=orders_lag_seconds} 99`,
		byName(`__name__=~"orders.+g|.+s_lag_seconds"`), `{__name__=orders_lag_seconds} 99`,
		byName(`__name__=~".+_lag",__name__!="mail_lag"`), `{__name__=orders_lag} 99`,
		`sum(histogram_quantile(0.5, {__name__=~".*wait_bucket"}))`, `{} 1`,

		// A negative matcher goes by the standard name.
		byName(`__name__!~".+_seconds.*|target_info"`), ``,
		byName(`__name__=~"orders.*",__name__!="orders_lag_seconds"`), ``,
		byName(`__name__=~"orders.*",__name__!="orders_lag"`), `{__name__=orders_lag_seconds} 99`,
	)

	match := "?match[]=" + url.QueryEscape(lagPattern)
	s.lists("series"+match, `"__name__":"orders_lag"`)
	s.lists("label/job/values"+match, `["shop"]`)
	s.lists("label/__name__/values"+match, `"data":[]`)
	s.lists("label/__name__/values?match[]="+url.QueryEscape(`{__name__=~".+_lag.*",job="shop"}`), `["mail_lag_seconds","orders_lag_seconds"]`)

	hq := makeNode(t, "hq")
	linkUp(&linkedNode{Node: s.Node, t: t}, hq, "berlin", "/sites/berlin", "view")
	awaitResults(t, hq.Node, "sum("+lagPattern+")", `{} 101`, `count({__name__=~"orders.+g"})`, `{} 1`, `max(max_over_time({__name__=~"orders.+g"}[1h]))`, `{} 99`)
	createFromText(t, hq.Node, "/alerts/late", "alert", fmt.Sprintf("query=%s > 50", lagPattern), "every=1s")
	hq.alertOf("late", "the query raises an alert", func(a *alerts.Alert) bool { return a.Active })
}

func TestPatternCountsASwitchedSeriesOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s := startOTLPSite(t, "standard_names=false")
	for i, on := range []bool{false, true, false, true} {
		s.standardNames(on)
		s.export(2*i, "service.name=shop", otlpScope("a", otlpGauge("orders.lag", "s", 5, "")))
	}
	for at := range 8 {
		s.gives(at, "sum("+lagPattern+")", `{} 5`, "sum(avg_over_time("+lagPattern+"[1m]))", `{} 5`)
	}
}
