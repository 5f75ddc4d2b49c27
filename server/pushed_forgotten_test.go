package server

import (
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

func TestForgottenSeriesKeepsItsHistory(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s, hq := startOTLPSite(t, "stale_after=10s", "forget_after=1h"), startNode(t)
	send := func(second, value int, host string) {
		s.export(second, "service.name=shop", otlpScope("lib@1", otlpGauge("queue.wait", "s", value, "host="+host)))
	}
	send(1, 10, "a")
	send(1, 20, "b")
	const byHost = `sum by (host) (queue_wait_seconds{job="shop"})`
	queries := []string{byHost, "queue_wait_seconds", `queue_wait{host="b"}`, "sum(sum_over_time(queue_wait_seconds[1m]))"}
	var before []string
	for _, text := range queries {
		before = append(before, text, promResult(t, s.Node, text, s.second(5)))
	}
	s.gives(5, "sum(queue_wait_seconds)", "{} 30")

	site := &linkedNode{Node: s.Node, t: t}
	site.set("/metrics/default", "forget_after", model.Duration(10*time.Second))
	waittest.Until(t, "the series are forgotten, and their labels are stored", func() bool {
		stored := 0
		err := s.env().Store.Records(t.Context(), "history-removed", "", func(string, []byte) error { stored++; return nil })
		return err == nil && stored >= 2
	})
	s.gives(5, before...)
	s.restart()
	s.gives(5, before...)

	linkUp(&linkedNode{Node: s.Node, t: t}, &linkedNode{Node: hq.Node, t: t}, "site", "/site", "view")
	waittest.Until(t, "the consumer has the same past", func() bool { return promResult(t, hq.Node, byHost, s.second(5)) == before[1] })

	send(59, 1, "a") // it returns
	s.gives(5, before...)
}
