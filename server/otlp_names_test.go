package server

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"

	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/prompb"
)

func TestOTLPStandardNames(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s := startOTLPSite(t)
	const shop = "service.name=shop service.instance.id=w process.pid=7"
	s.export(1, shop,
		otlpScope("a", otlpGauge("mem.used", "By", 5, ""), otlpHistogram("wait", "s", 2), otlpGauge("lag", "s", 1, ""), otlpGauge("lag.seconds", "", 2, "")),
		otlpScope("b", otlpGauge("mem.limit", "By", 10, ""), otlpGauge("busy", "1", 1, "a_b=2 a.b=1")))
	s.gives(1,
		`mem_used_bytes`, `{__name__=mem_used_bytes,instance=w,job=shop,otel_scope_name=a,service_instance_id=w,service_name=shop} 5`,
		`target_info`, `{__name__=target_info,instance=w,job=shop,process_pid=7,service_instance_id=w,service_name=shop} 1`,
		`mem_used / mem_limit`, `{instance=w,job=shop,service_instance_id=w,service_name=shop} 0.5`,
		`sum by (__name__) (mem_used)`, `{__name__=mem_used} 5`,
		`sum by (__name__) ({__name__=~"mem_used.*"})`, `{__name__=mem_used_bytes} 5`,
		`sum({__name__=~"mem_used|mem_used_bytes"})`, `{} 5`,
		`sum(histogram_quantile(0.5, wait_bucket) + histogram_quantile(0.5, wait_seconds_bucket))`, `{} 2`,
		`sum by (a_b) (busy_ratio)`, `{a_b=1;2} 1`,
		`sum(lag_seconds)`, `{} 2`,
		`sum by ("service.name") ({"mem.used", "service.instance.id"="w"})`, `{service.name=shop} 5`,
		`sum({"mem.used_bytes"})`, `{} 5`,
		`mem_used{"service.name"!="shop"}`, ``,
	)
	s.lists("label/U__service_2e_name/values", `["shop"]`)
	s.lists("metadata", `"wait_seconds":[{"help":"How long.","type":"histogram","unit":"s"}]`)
	s.lists("metadata?metric=wait", `"type":"histogram"`)

	s.export(2, shop, otlpScope("a", otlpHistogram("wait", "ms", 2)))
	s.gives(2, `count(wait_milliseconds_bucket)`, `{} 2`, `sum(wait_count)`, `{} 4`)

	s.export(1, "service.name=till", otlpScope("a", otlpGauge("cash", "g", 3, "")))
	(&linkedNode{Node: s.Node, t: t}).waits("/metrics/default/cash/till-till-bbe11fc7ebd6cffa:cash", is("3 good")) // the path in 0.4.0
}

func TestOTLPSwitchCountsOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s := startOTLPSite(t, "standard_names=false", "max_series=4")
	for i, on := range []bool{false, true, false, true} {
		s.standardNames(on)
		if i == 3 {
			s.restart()
		}
		s.export(2*i, "service.name=shop",
			otlpScope("a", otlpGauge("used", "By", 5, "")), otlpScope("b", otlpGauge("used", "By", 7, "")), otlpScope("", otlpGauge("free", "By", 1, "")))
		s.gives(2*i, `sum({__name__=~".+_bytes",job="shop"})`, map[bool]string{true: `{} 13`}[on])
	}

	for at := range 8 {
		s.gives(at, `sum(used)`, `{} 12`, `sum(free)`, `{} 1`, `sum({__name__=~"(used|free).*",job="shop"})`, `{} 13`)
	}
	for at := range 8 {
		s.gives(at, `sum(avg_over_time(used[1m]))`, `{} 12`, `sum(sort(max_over_time(used[1m])))`, `{} 12`, `sum(min_over_time(used[20s:1s]))`, `{} 12`)
	}
	s.gives(0, `used == 5`, `{__name__=used,job=shop,service_name=shop} 5`, `used_bytes`, ``)
	s.gives(8, `sum(sum_over_time(used[1m]))`, `{} 48`, `count_over_time(free[1m])`, `{job=shop,service_name=shop} 4`)
}

func TestOTLPRestartCountsOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s := startOTLPSite(t)
	resources := map[string]string{
		"pid":       "process.pid=%d",
		"named":     "service.instance.id=w process.pid=%d",
		"generated": "service.instance.id=627cc493-f310-47de-96bd-71410b7dec0%d",
		"upgraded":  "service.instance.id=w service.version=%d",
	}
	for run := range 4 {
		if run == 3 {
			s.restart()
		}
		for job, attributes := range resources {
			s.export(10*run+5, "service.name="+job+" "+fmt.Sprintf(attributes, run), otlpScope("a", s.counter("orders", 10*run, 3)))
			if run == 1 { // the first request is sent again
				s.export(5, "service.name="+job+" "+fmt.Sprintf(attributes, 0), otlpScope("a", s.counter("orders", 0, 3)))
			}
		}
	}
	for at := 5; at < 40; at++ {
		s.gives(at, `sum by (job) (orders_total * on (job, instance) group_left target_info)`, `{job=generated} 3; {job=named} 3; {job=pid} 3; {job=upgraded} 3`)
	}
	s.gives(40, `count(last_over_time(orders_total{job="named"}[1m]))`, `{} 1`)

	s.export(1, "service.name=library", otlpScope("a@1", s.counter("calls", 0, 5)))
	s.export(3, "service.name=library", otlpScope("a@2", s.counter("calls", 2, 7)))
	s.gives(3, `sum(calls_total)`, `{} 7`)

	for at, pid := range []string{"1", "2", "2", "2"} { // without a start time, only silence tells
		s.export(at, "service.name=gauges process.pid="+pid, otlpScope("a", otlpGauge("waiting", "", 4, "")))
	}
	s.gives(3, `sum by (process_pid) (waiting)`, `{process_pid=2} 4`)
}

func TestOTLPReplicasStayApart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s := startOTLPSite(t)
	for at := 10; at < 40; at += 5 {
		for _, service := range []string{"service.name=workers", "service.name=forked service.instance.id=w"} {
			s.export(at, service+" process.pid=1", otlpScope("a", s.counter("orders", 0, 5)))
			s.export(at+1, service+" process.pid=2", otlpScope("a", s.counter("orders", 1, 7)))
		}
		s.gives(at+1, `sum(orders_total{job="workers"})`, `{} 12`)
		if at > 10 { // at first, the same service.instance.id means a restart
			s.gives(at+1, `sum(orders_total{job="forked"})`, `{} 12`)
		}
	}

	s.export(10, "service.name=equal", otlpScope("a", s.counter("calls", 0, 5)))
	s.export(11, "service.name=equal", otlpScope("a", s.counter("calls", 1, 7)))
	if got := s.tryExport(12, "service.name=equal", otlpScope("a", s.counter("calls", 0, 6))); !strings.Contains(got, "its own service.instance.id") {
		t.Errorf("two processes write one series: %s", got)
	}
	s.gives(12, `sum(resets(calls_total[1m]))`, `{} 0`)

	for at := 10; at < 15; at++ {
		s.export(at, "service.name=jitter", otlpScope("a", s.counter("ticks", at%2, at)))
	}
}

func TestOTLPLargeResources(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s := startOTLPSite(t)
	var many strings.Builder
	for i := range 100 {
		fmt.Fprintf(&many, "a%d=x ", i)
	}
	for at, on := range []bool{true, false} {
		s.standardNames(on)
		for _, resource := range []string{"process.command_line=" + strings.Repeat("ü", 2500), many.String() + "z="} {
			s.export(at, resource+"1 service.name=shop", otlpScope("a", otlpGauge("used", "", 5, "")))
			s.export(at, resource+"2 service.name=shop", otlpScope("a", otlpGauge("used", "", 7, "")))
		}
		s.gives(at, `sum(used{job="shop",service_name="shop"})`, `{} 24`, `count(target_info)`, `{} 4`)
	}
}

func TestRemoteWriteDotsAndMetadata(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s := startOTLPSite(t)
	s.pushSeries(`{"a.b"}`, 5, `x{k_v="1"}`, 1, `x{"k.v"="1"}`, 2, `early`, 1)
	s.pushSeries(`a_b`, 7)
	s.restart()
	s.pushSeries(`a_b`, 7, `early`, 1)
	s.pushSeries(`{"a.b"}`, 5)
	awaitResults(t, s.Node, `sum by (banyan_sent_as) ({"a.b"})`, `{banyan_sent_as=a_b} 7; {} 5`, `sum by ("k.v") (x)`, `{k.v=1} 3`)

	encoded, _ := (&prompb.WriteRequest{Metadata: []prompb.MetricMetadata{
		{MetricFamilyName: "early", Type: prompb.MetricMetadata_GAUGE, Help: "Before."},
		{MetricFamilyName: "late", Type: prompb.MetricMetadata_SUMMARY, Help: "After."},
	}}).Marshal()
	s.promAPI(http.MethodPost, "write", snappy.Encode(nil, encoded))
	s.pushSeries(`late_count`, 1)
	s.lists("metadata?metric=early", `"help":"Before.","type":"gauge"`)
	s.lists("metadata?metric=late", `"help":"After.","type":"summary"`)

	selectors, _ := s.query.Selectors("early")
	if inputs, _ := s.query.AllInputs(administrator, selectors); len(inputs) != 1 || inputs[0].Quality != model.QualityGood {
		t.Errorf("with its metadata, the series is %v", inputs)
	}
	awaitResults(t, s.Node, `count_over_time(early[1h])`, `{} 2`)
}
