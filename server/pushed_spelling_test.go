package server

import (
	"net/http"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

func TestNonLatinNamesStayApart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s := startOTLPSite(t)
	for at := range 2 {
		s.export(at, "service.name=a", otlpScope("a", otlpGauge("温度", "Cel", 21, "город=Riga улица=Main"), otlpGauge("湿度", "Cel", 60, "")))
		s.gives(at, `sum by ("город", "улица") ({"温度"})`, `{город=Riga,улица=Main} 21`, `sum({"湿度_celsius"})`, `{} 60`, `{"速度"}`, ``)
		s.pushSeries(`{"ток"}`, 1, `{"вес"}`, 2, `k{"a.b"="1",a_b="2"}`, 3)
		awaitResults(t, s.Node, `{"ток"}`, `{__name__=ток} 1`, `{"вес"}`, `{__name__=вес} 2`, `k`, `{__name__=k,a_b=1,exported_a_b=2} 3`)
		s.answersWith("204", "Bearer "+s.token, "/write", "甲,ä=x,ö=y v=1\n乙,ä=x,ö=y v=2")
		awaitResults(t, s.Node, `{"甲_v"}`, `{__name__=甲_v,ä=x,ö=y} 1`)
		if at == 0 {
			s.restart()
		}
	}
}

func TestFoldedNamesContinue(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s := startOTLPSite(t, "standard_names=false", "extended_intake=false")
	scope := otlpScope("a", otlpGauge("größe", "", 5, ""), otlpGauge("grüße", "", 7, ""), otlpGauge("k", "", 1, "ä=1 ö=2"))
	s.export(0, "service.name=a", scope)
	(&linkedNode{Node: s.Node, t: t}).set("/metrics/default", "extended_intake", model.Bool(true))
	s.restart()
	s.export(1, "service.name=a", scope)
	s.gives(1, `sum_over_time(gr__e[1m]) == 10`, `{job=a,service_name=a} 10`, `sum({"grüße"})`, `{} 7`, `sum by ("ä", "ö") (k)`, `{ä=1,ö=2} 1`)

	s.standardNames(true)
	s.export(2, "service.name=a", scope)
	s.gives(2, `sum({"größe"})`, `{} 5`, `sum(avg_over_time(gr__e[1m]))`, `{} 12`, `sum(gr__e)`, `{} 12`)
}

func TestOTLPAttributesDoNotReplaceTheTarget(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s := startOTLPSite(t, "standard_names=false")
	for at, want := range []string{`{instance=db,job=mail} 3`, `{exported_instance=db,exported_job=mail,instance=1,job=shop} 3`} {
		s.export(at, "service.name=shop service.instance.id=1 instance=db", otlpScope("a", otlpGauge("queued", "", 3, "job=mail")))
		s.gives(at, `sum by (job, instance, exported_job, exported_instance) (avg_over_time(queued[1m]))`, want)
		s.standardNames(true)
	}
	s.gives(1, `sum(queued * on (job, instance) group_left target_info)`, `{} 3`)
}

func TestSwitchedSeriesAtHQ(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s, hq := startOTLPSite(t, "standard_names=false"), startNode(t)
	linkUp(&linkedNode{Node: s.Node, t: t}, &linkedNode{Node: hq.Node, t: t}, "site", "/site", "view")
	for at := range 2 {
		s.export(at, "service.name=a", otlpScope("a", otlpGauge("used", "By", 10+10*at, "")))
		s.standardNames(true)
	}
	awaitResults(t, hq.Node, `sum(avg_over_time(used[5m]))`, `{} 15`, `sum(avg_over_time(used_bytes[5m]))`, `{} 20`)

	warns := func(route string) bool {
		return strings.Contains(hq.promAPI(http.MethodGet, route+"?match[]=used&start=1000&end=2000", nil), "node berlin did not answer")
	}
	if warns("series") {
		t.Error("a listing warns while the site is up")
	}
	if err := s.stop(); err != nil {
		t.Fatal(err)
	}
	for _, route := range []string{"series", "labels", "label/job/values"} {
		waittest.Until(t, route+" warns", func() bool { return warns(route) })
	}
}

func TestLeftOutNamesTheLimit(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s := startOTLPSite(t, "max_series=1")
	nameless := otlpGauge("", "", 1, "")
	s.tryExport(0, "", otlpScope("", nameless, otlpGauge("a", "", 1, ""), otlpGauge("b", "", 1, "")))
	s.tryExport(1, "", otlpScope("", nameless))
	got, _ := s.tree.Read(model.Address{Path: model.MustPath("/metrics/default"), Name: "detail"})
	if text := got.Sample.Value.Text(); text != "/metrics/default has 1 active series, which is its max_series" {
		t.Error(text)
	}
}
