package server

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/prometheus/promrules"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"

	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/prompb"
	"github.com/prometheus/prometheus/promql/parser"
)

// ruleNode is a node whose clock stands still, apart from when the test moves it by a minute.
type ruleNode struct {
	*running
	clock  atomic.Int64 // Unix milliseconds
	rules  string
	minute int
}

type apiAlert struct {
	Labels, Annotations map[string]string
	State               string
}

type apiRule struct {
	Name, Type, Health, LastError string
	LastEvaluation                time.Time
	Alerts                        []apiAlert
}

func startRuleNode(t *testing.T, rules string) *ruleNode {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "node")
	made, err := Init(t.Context(), dir, "berlin", nil)
	if err != nil {
		t.Fatal(err)
	}
	n := &ruleNode{rules: rules}
	n.clock.Store(time.Now().Truncate(time.Minute).Add(time.Minute).UnixMilli())
	n.running = runNodeWith(t, dir, made.Password, n.configure)
	createFromText(t, n.Node, "/metrics/default", "metrics-receiver")
	return n
}

func (n *ruleNode) configure(c *config.Config) {
	c.Now = func() time.Time { return time.UnixMilli(n.clock.Load()) }
}

func (n *ruleNode) importRules() {
	n.t.Helper()
	var im promrules.Import
	if err := im.Add("rules.yml", []byte(n.rules)); err != nil || im.Refused > 0 {
		n.t.Fatal(err, im.Notes)
	}
	// In one commit, as banyan apply has it: an alerting rule could else run before its recording rule exists.
	q := router.Request{Op: controller.OpApply}
	for _, c := range im.Contexts {
		edit := router.Edit{Op: controller.OpCreate, Path: model.MustPath(c.Path), Kind: c.Kind}
		for _, s := range c.Settings {
			edit.Settings = append(edit.Settings, model.Argument{Name: s.Name, Value: s.Value()})
		}
		q.Edits = append(q.Edits, edit)
	}
	n.must(q)
}

// step pushes the next value of each series, in promtool's notation, and returns the rules once they
// are evaluated for that minute.
func (n *ruleNode) step(input map[string]string) []apiRule {
	n.t.Helper()
	at, request := n.clock.Load()+time.Minute.Milliseconds(), &prompb.WriteRequest{}
	for name, values := range input {
		of, _ := parser.NewParser(parser.Options{}).ParseMetric(name)
		text := strings.Fields(values)[n.minute]
		number, err := strconv.ParseFloat(text, 64)
		if err != nil {
			number = math.Float64frombits(value.StaleNaN)
		}
		if text != "_" {
			request.Timeseries = append(request.Timeseries, prompb.TimeSeries{Labels: prompb.FromLabels(of, nil), Samples: []prompb.Sample{{Timestamp: at, Value: number}}})
		}
	}
	encoded, _ := request.Marshal()
	push, _ := http.NewRequestWithContext(n.t.Context(), http.MethodPost, n.url()+"/prometheus/api/v1/write", bytes.NewReader(snappy.Encode(nil, encoded)))
	push.Header = http.Header{"Content-Type": {"application/x-protobuf"}, "Authorization": {"Bearer " + n.token}}
	response, err := n.client.Do(push)
	if err != nil {
		n.t.Fatal(err)
	}
	defer response.Body.Close()
	if body, _ := io.ReadAll(response.Body); response.StatusCode != http.StatusNoContent {
		n.t.Fatalf("%s", body)
	}
	n.clock.Store(at)
	n.minute++
	if n.minute == 1 {
		n.importRules()
	}
	var rules []apiRule
	waittest.Until(n.t, "the evaluation of all rules", func() bool {
		rules = n.listRules(n.token, "")
		return len(rules) == strings.Count(n.rules, "expr:") && !slices.ContainsFunc(rules, func(r apiRule) bool { return r.LastEvaluation.UnixMilli() != at })
	})
	for _, r := range rules {
		if r.Health != "ok" {
			n.t.Fatalf("%s: %s", r.Name, r.LastError)
		}
	}
	return rules
}

func (n *ruleNode) listRules(token, query string) (rules []apiRule) {
	n.t.Helper()
	var answer struct {
		Data struct{ Groups []struct{ Rules []apiRule } }
	}
	if status, body := n.post("/prometheus/api/v1/rules"+query, token, ""); status != http.StatusOK || json.Unmarshal(body, &answer) != nil {
		n.t.Fatalf("%d %s", status, body)
	}
	for _, g := range answer.Data.Groups {
		rules = append(rules, g.Rules...)
	}
	return rules
}

// TestHeavyRulesFireAsPromtoolSays writes what a node fires in each minute as the expectations of a
// test file, with labels and annotations, and has promtool check them against the same rules.
func TestHeavyRulesFireAsPromtoolSays(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	promtool := needs.Program(t, "promtool")
	file, _ := filepath.Abs("testdata/prometheus-rules.yml")
	source, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	input := map[string]string{
		`load{job="web",instance="a:1"}`:  "1 6 7 1 6 7 9 1 6 1 1 1 9 9 1 1",
		`load{job="web",instance="b:1"}`:  "6 6 6 6 6 1 1 1 1 7 7 7 7 1 1 1",
		`load{job="web",instance="c:1"}`:  "1 stale _ _ _ _ _ _ _ _ _ _ _ _ _ _", // it ends before the sum's alert begins
		`spare{job="web",instance="a:1"}`: "0 0 1 0 0 0 0 1 0 0 0 0 0 0 0 0",
		`errors_total{job="web"}`:         "0 0 30 60 90 90 90 90 90 120 120 120 120 120 120 120",
		`requests_total{job="web"}`:       "0 60 120 180 240 240 240 240 300 360 660 960 999 999 999 999",
		`beat{job="cron",instance="old"}`: "_ _ _ 1 1 stale _ _ _ _ _ _ _ _ _ _",
		`beat{job="cron",instance="new"}`: "_ _ _ _ _ _ _ _ 1 1 stale 1 1 1 1 1",
	}
	type object = map[string]any
	var series, expectations []object
	for name, values := range input {
		series = append(series, object{"series": name, "values": values})
	}
	n, fired := startRuleNode(t, string(source)), map[string]bool{}
	for minute := range 16 {
		firing := map[string][]object{}
		for _, r := range n.step(input) {
			if r.Type == "alerting" {
				firing[r.Name] = append([]object{}, firing[r.Name]...)
			}
			for _, a := range r.Alerts {
				if a.State == "firing" {
					firing[r.Name], fired[r.Name] = append(firing[r.Name], object{"exp_labels": a.Labels, "exp_annotations": a.Annotations}), true
				}
			}
		}
		for name, alerts := range firing {
			expectations = append(expectations, object{"eval_time": fmt.Sprint(minute, "m"), "alertname": name, "exp_alerts": alerts})
		}
	}
	// The series ALERTS is read afterwards, when most of these alerts have ended.
	const active = `count without (node, path, variable, severity) (ALERTS{alertstate="firing",alertname!~"[a-z-]+"})`
	var results []object
	for minute := range int64(16) {
		at := n.clock.Load() - (15-minute)*time.Minute.Milliseconds()
		results = append(results, object{"eval_time": fmt.Sprint(minute, "m"), "expr": active, "exp_samples": n.samplesAt(active, at)})
	}
	if len(fired) != 9 {
		t.Errorf("only these have fired: %v", fired)
	}
	encoded, _ := json.Marshal(object{"rule_files": []string{file}, "tests": []object{{"interval": "1m", "input_series": series, "alert_rule_test": expectations, "promql_expr_test": results}}})
	test := filepath.Join(t.TempDir(), "test.yml")
	if err := os.WriteFile(test, encoded, 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), promtool, "test", "rules", test).CombinedOutput(); err != nil {
		t.Errorf("promtool disagrees (exp is the node): %s", out)
	}
}

// states writes the alerts of rules like "Hot a firing, Sum unknown".
func states(rules []apiRule) string {
	var all []string
	for _, r := range rules {
		for _, a := range r.Alerts {
			if a.Annotations["banyan_unknown"] != "" {
				a.State = "unknown"
			}
			all = append(all, strings.Join(strings.Fields(r.Name+" "+a.Labels["room"]+" "+a.State), " "))
		}
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

// TestHeavyRulesWithMissingInput: where Prometheus would resolve an alert or reset its delay because a
// series is missing, the alert is unknown and the delay pauses, also behind a recorded series and
// across a restart.
func TestHeavyRulesWithMissingInput(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startRuleNode(t, `groups:
- name: rooms
  labels: {site: north}
  rules:
  - {record: "all:temp:sum", expr: sum(temp)}
  - {record: "room:temp:high", expr: temp > 30}
  - alert: Hot
    expr: temp > 30
    labels: {severity: critical, floor: ground}
    annotations: {summary: "{{ $labels.room }} is at {{ $value }}", description: "Open {{ $labels.room }}", runbook_url: "https://wiki.example/hot"}
  - {alert: Long, expr: temp > 30, for: 2m}
  - {alert: Sum, expr: "all:temp:sum > 50"}
  - {alert: Via, expr: "room:temp:high"}
  - {alert: Gone, expr: 'absent(temp{room="a"})'}
`)
	input := map[string]string{`temp{room="a",floor="0"}`: "40 stale _ 40 40 stale _ NaN 10", `temp{room="b",floor="0"}`: "20 20 20 20 20 20 20 20 20"}
	const unknown = "Hot a unknown, Long a %s, Sum unknown, Via a unknown"
	for minute, want := range []string{
		"Hot a firing, Long a pending, Sum firing, Via a firing",
		"Gone a firing, " + fmt.Sprintf(unknown, "pending"),
		"Gone a firing, " + fmt.Sprintf(unknown, "pending"),
		"Hot a firing, Long a pending, Sum firing, Via a firing", // one minute was observed
		"Hot a firing, Long a firing, Sum firing, Via a firing",
		"Gone a firing, " + fmt.Sprintf(unknown, "unknown"),
		"Gone a firing, " + fmt.Sprintf(unknown, "unknown"),
		fmt.Sprintf(unknown, "unknown"),
		"",
	} {
		if got := states(n.step(input)); got != want {
			t.Fatalf("minute %d: got %s, want %s", minute, got, want)
		}
		if minute != 5 {
			continue
		}
		waittest.Until(t, "the stored alerts", func() bool { return len(n.alerts.Open()) >= 5 })
		if err := n.stop(); err != nil {
			t.Fatal(err)
		}
		n.running = runNodeWith(t, n.dir, n.password, n.configure)
		open := n.alerts.Open()
		i := slices.IndexFunc(open, func(a *alerts.Alert) bool { return a.Labels["alertname"] == "Hot" })
		got := fmt.Sprint(open[i].Severity, "|", open[i].Message, "|", open[i].Description, "|", open[i].Runbook, "|", labels.FromMap(open[i].Labels))
		if want := `critical|a is at 40|Open a|https://wiki.example/hot|{alertname="Hot", floor="ground", room="a", severity="critical", site="north"}`; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	n.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/models/prometheus/rules/rooms")})
	waittest.Until(t, "the end of the recorded series", func() bool {
		answer, err := n.query.Instant(t.Context(), administrator, "all:temp:sum", time.UnixMilli(n.clock.Load()+1))
		return err == nil && len(answer.GetSeries()) == 0
	})
}

// TestRuleAlertIsAboutItsTarget: windows and routes of a device cover the alerts on its series.
func TestRuleAlertIsAboutItsTarget(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "slow{path=\"/login\"} 9\n")
	}))
	defer exporter.Close()
	n := &ruleNode{running: startNode(t), rules: `groups: [{name: g, interval: 1s, rules: [
  {alert: Each, expr: slow > 5, labels: {severity: "{{ if gt $value 8.0 }}critical{{ end }}"}}, {alert: All, expr: sum(slow) > 5}]}]`}
	createFromText(t, n.Node, "/devices/web", "prometheus", "url="+exporter.URL, "poll_interval=200ms")
	n.importRules()
	about := map[string]string{}
	waittest.Until(t, "both alerts", func() bool {
		for _, a := range n.alerts.Open() {
			about[a.Labels["alertname"]] = fmt.Sprint(a.Path, " ", a.Severity)
		}
		return about["Each"] != "" && about["All"] != ""
	})
	if about["Each"] != "/devices/web critical" || about["All"] != "/alerts/prometheus/rules/g/All warning" {
		t.Error(about)
	}
}

// TestRulesWaitForTheFirstScrapes: after a restart, a target that was not scraped yet is not missing.
// The alerts of those that were scraped do not wait for it.
func TestRulesWaitForTheFirstScrapes(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	var restarted atomic.Bool
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !restarted.Load():
			_, _ = io.WriteString(w, "load 1\nbackup 1\n")
		case r.URL.Path == "/late":
			<-r.Context().Done()
		default:
			_, _ = io.WriteString(w, "load 9\nbackup 1\n")
		}
	}))
	t.Cleanup(exporter.Close)
	n := &ruleNode{running: startNode(t), rules: `groups: [{name: g, interval: 1s, rules: [{alert: Load, expr: load > 5},
  {alert: Few, expr: count(up == 1) < 2}, {alert: NoBackup, expr: 'load{job="early"} unless on () backup{job="late"}'}]}]`}
	for _, name := range []string{"early", "late"} {
		createFromText(t, n.Node, "/devices/"+name, "prometheus", "url="+exporter.URL+"/"+name, "poll_interval=200ms", "timeout=1m")
	}
	waittest.Until(t, "both targets", func() bool {
		answer, err := n.query.Instant(t.Context(), administrator, "count(backup) + count(load) == 4", time.Now())
		return err == nil && len(answer.GetSeries()) == 1
	})
	n.importRules()
	if err := n.stop(); err != nil {
		t.Fatal(err)
	}
	restarted.Store(true)
	began := time.Now()
	n.running = runNodeWith(t, n.dir, n.password, func(*config.Config) {})
	waittest.Until(t, "the alert on the load", func() bool { return strings.Contains(states(n.listRules(n.token, "")), "Load") })
	scraped := time.Now()
	var rules []apiRule
	waittest.Until(t, "the next evaluations", func() bool {
		rules = n.listRules(n.token, "")
		return !slices.ContainsFunc(rules, func(r apiRule) bool { return !r.LastEvaluation.After(scraped) })
	})
	for _, r := range rules {
		if r.Name != "Load" && len(r.Alerts) > 0 && time.Since(began) < time.Minute { // later they are right
			t.Errorf("%s is raised: %v", r.Name, r.Alerts)
		}
	}
}

// TestRulesAreListedByRights: the routes show only the rules and alerts that the caller may see, and
// a recording rule writes only where its author may.
func TestRulesAreListedByRights(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startRuleNode(t, `groups:
- {name: open, rules: [{alert: Shown, expr: x > 0}, {record: "x:shown", expr: x}]}
- {name: closed, rules: [{alert: Hidden, expr: x > 0}, {record: "x:hidden", expr: x}]}
`)
	n.step(map[string]string{"x": "1"})
	who := n.user("carol", rule("/alerts/prometheus/rules/open/**", model.RightView), rule("/models/prometheus/rules/open/**", model.RightView),
		rule("/models/carol", model.RightConfigure), rule("/metrics/**", model.RightView))
	token := n.login("carol", "correct horse")
	for query, want := range map[string]string{"": "Shown x:shown ", "?type=record": "x:shown ", "?rule_name[]=Hidden": "", "?file[]=rules&rule_group[]=open&type=alert": "Shown "} {
		got := ""
		for _, r := range n.listRules(token, query) {
			got += r.Name + " "
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", query, got, want)
		}
	}
	if _, body := n.post("/prometheus/api/v1/alerts", token, ""); !bytes.Contains(body, []byte("Shown")) || bytes.Contains(body, []byte("Hidden")) {
		t.Errorf("%s", body)
	}
	for _, route := range []string{"rules", "alerts"} {
		if status, _ := n.post("/prometheus/api/v1/"+route, "", ""); status != http.StatusUnauthorized {
			t.Errorf("%s without a token: %d", route, status)
		}
	}
	records, _ := model.ParseText(model.TypeTable, "name,query,labels\nx,vector(0),\n")
	if _, err := n.Router().Execute(t.Context(), who, router.Request{Op: controller.OpCreate, Path: model.MustPath("/models/carol"), Kind: "model", Arguments: []model.Argument{
		{Name: "records", Value: records}, textArgument("receiver", "/metrics/default"),
	}}); err != nil {
		t.Fatal(err)
	}
	waittest.Until(t, "the refusal", func() bool {
		return slices.ContainsFunc(n.listRules(token, ""), func(r apiRule) bool { return strings.Contains(r.LastError, "operate") })
	})
}
