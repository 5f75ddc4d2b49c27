package server

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"

	"google.golang.org/protobuf/types/known/structpb"
)

// report returns the status, and the answer as CSV without its first line and carriage returns.
func (r *running) report(token string, settings ...string) (int, string) {
	r.t.Helper()
	query := url.Values{"format": {"csv"}}
	for _, setting := range settings {
		name, value, _ := strings.Cut(setting, "=")
		query.Set(name, value)
	}
	request, _ := http.NewRequestWithContext(r.t.Context(), http.MethodGet, r.url()+"/v1/report?"+query.Encode(), nil)
	request.Header.Set("Authorization", "Bearer "+token)
	answer, err := r.client.Do(request)
	if err != nil {
		r.t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		r.t.Fatal(err)
	}
	text := strings.ReplaceAll(string(body), "\r", "")
	if answer.StatusCode == http.StatusOK {
		_, text, _ = strings.Cut(text, "\n")
	}
	return answer.StatusCode, text
}

func creation(path, kind string, settings ...string) router.Request {
	q := router.Request{Op: controller.OpCreate, Path: model.MustPath(path), Kind: kind}
	for _, setting := range settings {
		name, value, _ := strings.Cut(setting, "=")
		q.Arguments = append(q.Arguments, textArgument(name, value))
	}
	return q
}

func TestTablesAndReportsThroughALink(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := startNode(t), makeNode(t, "site")
	above := &linkedNode{Node: hq.Node, t: t}
	past := func(address string, samples ...any) {
		q := &apiv1.ImportHistoryRequest{Address: address, Hold: "25h"}
		for i := 0; i < len(samples); i += 2 {
			value, _ := structpb.NewValue(samples[i+1])
			q.Samples = append(q.Samples, &apiv1.HistorySample{Time: fmt.Sprint("2025-10-", samples[i], ":00:00Z"), Value: value})
		}
		if _, err := site.history.ImportHistory(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}), q); err != nil {
			t.Fatal(err)
		}
	}
	for i, name := range []string{"a", "b", "secret"} {
		path := model.MustPath("/devices/" + name)
		for _, q := range []router.Request{
			creation(path.String(), "simulator"), {Op: controller.OpSet, Path: path, Name: "setpoint", Value: model.Float64(float64(10 * (i + 1)))},
		} {
			if _, err := site.execute(q); err != nil {
				t.Fatal(err)
			}
		}
	}
	// In Berlin, October 26 begins at 22:00 UTC and has 25 hours.
	past("/devices/a:setpoint", "24T22", 100, "25T22", 124, "26T10", 136, "26T11", 1, "26T23", 13)
	past("/devices/a:state", "24T20", "ok", "25T04", "no-response", "25T10", "ok")
	if _, err := site.execute(creation("/alerts/high", "alert", "watch=/devices/*:setpoint", "when=value > 15")); err != nil {
		t.Fatal(err)
	}
	invitation := above.call("/links", "invite", textArgument("name", "site"), textArgument("role", "consumer"), textArgument("mount", "/site"))
	site.call("/links", "join", textArgument("token", invitation["token"].Text()), textArgument("paths", "/**"))
	hq.user("bob", rule("/site/devices/secret/**", model.RightNone), rule("/**", model.RightView))
	bob := hq.login("bob", "correct horse")
	hq.must(creation("/reports/sum", "table", "variables=setpoint", "group_by=node", "aggregate=sum,max"))

	expect := func(token, want string, settings ...string) {
		t.Helper()
		got := ""
		for deadline := time.Now().Add(15 * time.Second); !strings.Contains("^"+got+"$", want); time.Sleep(50 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Errorf("%v:\ngot  %q\nwant %q", settings, got, want)
				return
			}
			_, got = hq.report(token, settings...)
		}
		if token == bob && strings.Contains(got, "secret") {
			t.Errorf("%v shows what is hidden: %s", settings, got)
		}
	}
	const days, zone = "period=2025-10-25..2025-10-27", "timezone=Europe/Berlin"
	expect(hq.token, "^site,3,60,30,good\n$", "saved=/reports/sum")
	expect(bob, "^site,2,30,20,good\n$", "saved=/reports/sum")
	expect(hq.token, "^/site/devices/secret,site,30,ok,good\n/site/devices/b,site,20,ok,good\n$", "type=table", "variables=setpoint,state", "where=value > 15", "sort=-setpoint")
	expect(bob, ",2025-10-25,24,,complete\n/site/devices/a:setpoint,site,2025-10-26,25,,reset\n", "type=consumption", "variables=setpoint", days, zone)
	expect(bob, "/site/devices/b:setpoint,site,2025-10-25,,,no data\n", "type=consumption", "variables=setpoint", days, zone)
	expect(bob, "^/site/devices/a,site,75,100,21600,0,1,21600,missed,,\n/site/devices/b,site,,,,0,,,absent,20", "type=availability", "period=2025-10-25", zone)
	expect(bob, "^site,2025-10-25,124\nsite,2025-10-26,136\nsite,2025-10-27,\n# Incomplete", "type=query", "query=max by (node) (max_over_time(setpoint[$__interval]))", days, zone)
	expect(hq.token, ",2,0,0,,\n$", "type=alerts", "period=1h", "step=none", "paths=/site/devices/*")
	expect(hq.token, ",1,0,0,,\n$", "type=alerts", "period=1h", "step=none", "paths=/site/devices/b")
	expect(bob, "Made with limited rights", "type=alerts", "format=html")
	if _, got := hq.report(bob, "type=alerts", "period=1h", "format=html"); strings.Contains(got, "secret") || !strings.Contains(got, "Alert statistics") {
		t.Errorf("alert statistics show what is hidden: %s", got)
	}

	if _, err := site.execute(router.Request{Op: controller.OpApply, Edits: []router.Edit{{Op: controller.OpSet, Path: model.MustPath("/devices/a"), Tags: model.Tags{"hall": "=A"}}}}); err != nil {
		t.Fatal(err)
	}
	expect(bob, "^(none),1,20,good\n'=A,1,10,good\n$", "type=table", "variables=setpoint", "group_by=tags.hall")

	hq.user("eve", rule("/devices/**", model.RightView))
	eve := hq.login("eve", "correct horse")
	status, hidden := hq.report(eve, "saved=/reports/sum")
	if _, absent := hq.report(eve, "saved=/reports/none"); status != http.StatusNotFound || hidden != absent {
		t.Errorf("a hidden report: %d %s; an absent one: %s", status, hidden, absent)
	}
	if status, _ := hq.report("", "saved=/reports/sum"); status != http.StatusUnauthorized {
		t.Errorf("without a token: %d", status)
	}

	site.stop()
	const named = "# Incomplete: Node site did not answer"
	expect(bob, "^site,2,,,2 of 2 not good\n"+named, "saved=/reports/sum")
	expect(bob, "^/site/devices/a,site,,0,,86400,,,unknown,,\n/site/devices/b,site,,0,,86400,,,unknown,,\n"+named, "type=availability", "period=2025-10-25", zone)
	for _, settings := range [][]string{{"type=consumption", "variables=setpoint"}, {"type=query", "query=setpoint"}, {"type=alerts"}, {"type=availability"}} {
		expect(bob, named, append(settings, days)...)
		if _, got := hq.report(eve, append(settings, days)...); strings.Contains(got, "site") {
			t.Errorf("%v names a hidden node: %s", settings, got)
		}
	}
}

func TestReportsAreMailedWithTheirAuthorsRights(t *testing.T) {
	needs.Program(t, "/usr/lib/python3/dist-packages/aiosmtpd")
	t.Parallel()
	n := startNode(t)
	smtp := exec.CommandContext(t.Context(), "/usr/bin/python3", filepath.FromSlash("internal/alerting/notify/testdata/smtpd.py"), "none", "", "")
	out, err := smtp.StdoutPipe()
	if err == nil {
		err = smtp.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = smtp.Wait() })
	defer time.AfterFunc(2*time.Minute, func() { _ = out.Close() }).Stop()
	mails, port := json.NewDecoder(out), 0
	if err := mails.Decode(&port); err != nil {
		t.Fatalf("aiosmtpd did not start (tools/peers installs it): %v", err)
	}
	receive := func() (m struct{ Headers, Files map[string]string }) {
		if err := mails.Decode(&m); err != nil {
			t.Fatal(err)
		}
		return m
	}
	n.simulator("/devices/open")
	n.simulator("/devices/secret")
	for _, name := range []string{"mail", "other"} {
		n.must(creation("/channels/"+name, "email", fmt.Sprint("server=127.0.0.1:", port), "tls=none", "from=hq@example.com", "to=ops@example.com"))
	}
	rules := []access.Rule{rule("/reports/**", model.RightConfigure), rule("/channels/mail", model.RightOperate), rule("/devices/open", model.RightView)}
	bob := n.user("bob", rules...)
	for _, wrong := range []string{"channel=/channels/other", "principal={}", "schedule=@every 1s", "to=boss@example.com"} {
		if _, err := n.execute(bob, creation("/reports/daily", "availability-report", wrong)); model.KindOf(err) != model.KindInvalid {
			t.Errorf("%s: %v", wrong, err)
		}
	}
	// Other recipients need the right that changing the channel's does.
	addressed := creation("/reports/boss", "availability-report", "channel=/channels/mail", "format=csv", "to=boss@example.com")
	if _, err := n.execute(bob, addressed); model.KindOf(err) != model.KindDenied {
		t.Errorf("an operator of the channel chose its recipients: %v", err)
	}
	n.must(addressed)
	n.must(router.Request{Op: controller.OpCall, Path: addressed.Path, Name: "send"})
	if to := receive().Headers["To"]; strings.Trim(to, "<>") != "boss@example.com" {
		t.Errorf("the report went to %s", to)
	}

	// The administrator's report becomes Bob's when he changes it.
	path := model.MustPath("/reports/daily")
	n.must(creation(path.String(), "availability-report", "channel=/channels/mail", "format=csv", "period=1m", "timezone=UTC"))
	schedule := fmt.Sprintf("%[1]d,%[2]d * * * *", time.Now().UTC().Add(20*time.Minute).Minute(), time.Now().UTC().Add(25*time.Minute).Minute())
	if _, err := n.execute(bob, router.Request{Op: controller.OpSet, Path: path, Name: "schedule", Value: model.String(schedule)}); err != nil {
		t.Fatal(err)
	}
	variable := func(name string) model.Value { env := n.env(); return env.Variable(path, name) }
	waittest.Until(t, "the report is scheduled", func() bool { return variable("state").Text() == "ok" })

	// The two runs that fall into an outage are sent after it, each for its own period, and once.
	restart := func() {
		if err := n.stop(); err != nil {
			t.Fatal(err)
		}
		n = runNodeWith(t, n.dir, n.password, func(cfg *config.Config) { cfg.Now = func() time.Time { return time.Now().Add(30 * time.Minute) } })
	}
	restart()
	first, second := receive(), receive()
	if files := fmt.Sprint(first.Files); !strings.Contains(files, "/devices/open") || strings.Contains(files, "secret") ||
		!strings.HasSuffix(first.Headers["Subject"], "(incomplete)") || first.Headers["Subject"] == second.Headers["Subject"] {
		t.Errorf("got %v and %v", first, second)
	}
	waittest.Until(t, "the next run is ahead", func() bool { return variable("next_run").Time().Std().After(n.cfg.Now()) })
	restart()
	waittest.Until(t, "the schedule is loaded", func() bool { return !variable("last_sent").IsNone() })
	send := router.Request{Op: controller.OpCall, Path: path, Name: "send"}
	n.must(send)
	if third := receive(); third.Headers["Subject"] == first.Headers["Subject"] || third.Headers["Subject"] == second.Headers["Subject"] || strings.Contains(fmt.Sprint(third.Files), "secret") {
		t.Errorf("after a restart and send: %v", third)
	}

	n.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/users/bob"), Below: true})
	n.user("bob", rule("/**", model.RightConfigure))
	n.must(send)
	if files := fmt.Sprint(receive().Files); !strings.Contains(files, "/devices/open") || strings.Contains(files, "secret") {
		t.Errorf("with a new user of the author's name: %s", files)
	}
	n.must(stopOf("bob"))
	if _, err := n.execute(n.admin(), send); model.KindOf(err) != model.KindDenied {
		t.Errorf("after a dismissal: %v", err)
	}
}

// runsReports holds reports, and a refusal, against the OpenAPI document.
func (o *outsider) runsReports() {
	o.t.Helper()
	for _, given := range []outsiderGiven{{"type": "table", "variables": "state"}, {"type": "availability", "period": "1h"}} {
		if tables, _ := o.good("runReport", given)["tables"].([]any); len(tables) == 0 || member(tables[0], "rows") == nil {
			o.t.Errorf("%v: %v", given, tables)
		}
	}
	if status, _, _ := o.do("runReport", outsiderGiven{"type": "none"}); status != http.StatusBadRequest {
		o.t.Errorf("an unknown type: %d", status)
	}
}

func TestAvailabilityLeavesOutMaintenance(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	for _, name := range []string{"a", "b"} {
		n.ok(n.token, "create /devices/"+name+" simulator")
		samples := `{"hold":"25h","samples":[{"time":"2025-10-25T00:00:00Z","value":"ok"},` +
			`{"time":"2025-10-25T02:00:00Z","value":"no-response"},{"time":"2025-10-25T08:00:00Z","value":"ok"}]}`
		if answer := n.rest(n.token, http.MethodPost, "/history/devices/"+name+":state", samples); answer.status != http.StatusOK {
			t.Fatalf("%d %s", answer.status, answer.raw)
		}
	}
	n.ok(n.token, "create /alerts/nightly maintenance", "paths=/devices/a", "at=01:00", "duration=4h", "timezone=UTC", "from=2025-10-01T00:00:00Z")
	n.user("bob", rule("/devices/**", model.RightView))
	for _, c := range []struct{ token, maintenance, want string }{
		{n.token, "", "/devices/a,berlin,75,100,"},
		{n.token, "/alerts/**", "/devices/a,berlin,85,100,"},
		{n.token, "/alerts/**", "/devices/b,berlin,75,100,"},
		{n.login("bob", "correct horse"), "/alerts/**", "/devices/a,berlin,75,100,"},
	} {
		if _, got := n.report(c.token, "type=availability", "period=2025-10-25", "timezone=UTC", "maintenance="+c.maintenance); !strings.Contains(got, c.want) {
			t.Errorf("maintenance=%s: got %q, want %q", c.maintenance, got, c.want)
		}
	}
}
