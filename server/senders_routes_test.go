package server

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
)

func basicAuth(user, password string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password))
}

func gzipText(text string) string {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write([]byte(text))
	_ = w.Close()
	return packed.String()
}

func (r *running) answersWith(want, authorization, target, body string, headers ...string) {
	r.t.Helper()
	got, header := r.sendAs(authorization, target, body, headers...)
	if !strings.HasPrefix(got, want) || strings.Contains(header.Get("WWW-Authenticate"), "Basic") {
		r.t.Errorf("%s: got %.300s %v, want %s", target, got, header, want)
	}
}

func TestTokensByBasicAuthentication(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	token := n.senderToken("admin", "grafana")
	for _, target := range []string{"/prometheus/api/v1/labels", "/prometheus/api/v1/rules", "/v1/events", "/v1/logs"} {
		const body = `{"message":"x"}`
		n.answersWith("200", basicAuth("anyone", token), target, body)
		n.answersWith("200", basicAuth(token, ""), target, body)
		n.answersWith("401", basicAuth("admin", n.password), target, body)
		n.answersWith("401", basicAuth("admin", n.token), target, body)
		n.answersWith("401", basicAuth("anyone", token), target, body, "Sec-Fetch-Site", "cross-site")
	}
	for _, target := range []string{"/banyan.api.v1.TreeService/Get", "/api/v1/contexts", "/v1/tasks"} {
		n.answersWith("401", basicAuth("anyone", token), target, "{}")
	}

	const chart = "/prometheus/api/v1/query_range?query=1&start=1000&end=2000&step=1"
	n.answersWith("200 \x1f\x8b", "Bearer "+token, chart, "", "Accept-Encoding", "gzip")
	n.answersWith("200 {", "Bearer "+token, chart, "", "Accept-Encoding", "identity")
}

func TestInfluxWrites(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.ok(n.token, "create /metrics/default metrics-receiver")
	n.ok(n.token, "create /metrics/plant metrics-receiver")
	token := "Token " + n.senderToken("admin", "telegraf")

	n.answersWith("200", token, "/query", "q=CREATE+DATABASE+%22telegraf%22", "Content-Type", "application/x-www-form-urlencoded")
	n.answersWith("400", token, "/query?q=SELECT+1", "")
	n.answersWith("204", token, "/api/v2/write?bucket=telegraf&org=", gzipText("disk,host=a,path=/var used=5i\nsystem uptime_format=\"1 day\""), "Content-Encoding", "gzip")
	n.answersWith("204", token, "/write?db=plant&precision=s", fmt.Sprint("pump on=true ", time.Now().Unix()))
	n.answersWith(`400 {"code":"invalid","error":"partial write: unable to parse line 1`, token, "/write", "odd\nmem free=3")
	n.answersWith("413", token, "/write", gzipText(strings.Repeat(" ", 17<<20)), "Content-Encoding", "gzip")

	awaitResults(t, n.Node, `disk_used`, `{__name__=disk_used,host=a,path=/var} 5`)
	awaitResults(t, n.Node, `mem_free + pump_on`, `{} 4`)
	n.until("/metrics/plant:series", "1")
	n.until("/metrics/default:rejected", "1")
}

func TestInfluxClientsCheckTheConnection(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	for _, name := range []string{"default", "plant", "secret"} {
		n.ok(n.token, "create /metrics/"+name+" metrics-receiver")
	}
	n.user("pia", rule("/metrics/plant", model.RightOperate), rule("/metrics/default", model.RightView))
	admin, pia := n.senderToken("admin", "all"), n.senderToken("pia", "one")

	n.answersWith("200", "Token "+admin, "/query?q=create+database+%22Shop%22", "")
	const show = "/query?db=home&q=show++databases%3B"
	for _, c := range []struct {
		token, target string
		status        int
		want          string
	}{
		{"", "/health", http.StatusOK, `{"checks":[],"message":"ready for writes","name":"influxdb","status":"pass","version":"1.8.10"}`},
		{"", show, http.StatusUnauthorized, ""},
		{admin, show, http.StatusOK, `"values":[["Shop"],["default"],["home"],["plant"],["secret"]]`},
		{pia, show, http.StatusOK, `"values":[["plant"]]`},
	} {
		if got := n.expectStatus(c.target, c.status, c.token, c.target); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.target, got, c.want)
		}
	}
	for _, target := range []string{"/write?db=x", show} {
		n.answersWith(`401 {"code":"unauthorized","error":"a password in the URL`, "", target+"&u=x&p="+admin, "a b=1")
	}
	n.until("/metrics/default:series", "0")
}

func TestInfluxLinesOfCommonClients(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.ok(n.token, "create /metrics/default metrics-receiver")
	token := "Token " + n.senderToken("admin", "home")

	got, header := n.sendAs(token, "/write", "procstat,exe=nginx cpu=1,user=\"www\"\nprocstat,exe=nginx cpu=2")
	if warnings := fmt.Sprint(header["Warning"]); got != "204 " || !strings.Contains(warnings, "1 fields are texts") || !strings.Contains(warnings, "1 fields repeat") {
		t.Errorf("got %s, %s", got, warnings)
	}
	n.until("/metrics/default:rejected", "2")
	n.answersWith(`400 {"code":"invalid","error":"partial write: a series already has`, token, "/write", "own v=1,t=\"x\"\nown v=2")

	n.answersWith("204", token, "/write", "%,entity_id=hall value=40\n€,entity_id=bill value=7")
	awaitResults(t, n.Node, `{"€_value"}`, `{__name__=€_value,entity_id=bill} 7`)
	awaitResults(t, n.Node, `sum(__value)`, `{} 40`, `__value{entity_id="bill"}`, ``)
	awaitResults(t, n.Node, `sum(__value{path=~".+"})`, `{} 47`)
}

func TestTracesAreDeclinedWithoutAnError(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	const spans = `{"resourceSpans":[{"scopeSpans":[{"spans":[{"name":"a"},{"name":"b"}]}]}]}`
	n.answersWith("401", "", "/v1/traces", spans)
	got, _ := n.sendAs("Bearer "+n.token, "/v1/traces", spans)
	if !strings.HasPrefix(got, "200") || !strings.Contains(got, `"rejectedSpans":"2"`) || !strings.Contains(got, "does not store traces") {
		t.Error(got)
	}
}

func TestListingsRespectTheirRange(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.ok(n.token, "create /metrics/default metrics-receiver")
	now := time.Now()
	ago := func(minutes int) int64 { return now.Add(-time.Duration(minutes) * time.Minute).Unix() }
	for pod, times := range map[string][]int{"old": {600, 599}, "back": {600, 1}, "new": {2, 1}, "between": {300, 30}} {
		for _, minutes := range times {
			n.answersWith("204", "Bearer "+n.token, "/write?precision=s", fmt.Sprintf("heap,pod=%s,of_%[1]s=x used=1 %d", pod, ago(minutes)))
		}
	}

	for range 2 {
		for span, want := range map[[2]int]string{
			{10, 0}: `["back","new"]`, {29, 0}: `["back","new"]`, {31, 0}: `["back","between","new"]`, {610, 590}: `["back","old"]`,
			{500, 100}: `["between"]`, {200, 100}: `[]`, {900, 800}: `[]`, {900, 0}: `["back","between","new","old"]`,
		} {
			within := fmt.Sprintf("?match[]=heap_used&start=%d&end=%d", ago(span[0]), ago(span[1]))
			if got := n.promAPI(http.MethodGet, "label/pod/values"+within, nil); !strings.Contains(got, want) {
				t.Errorf("%v minutes ago: got %s, want %s", span, got, want)
			}
			for _, route := range []string{"labels", "series"} {
				if got := n.promAPI(http.MethodGet, route+within, nil); strings.Contains(got, "of_old") != strings.Contains(want, "old") {
					t.Errorf("%s, %v minutes ago: %s", route, span, got)
				}
			}
		}
		if err := n.stop(); err != nil {
			t.Fatal(err)
		}
		n = runNode(t, n.dir, n.password)
	}
}
