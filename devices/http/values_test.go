package http

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"banyan/devices/devicetest"
	"banyan/devices/profiles"
	"banyan/internal/text/charset"
	"banyan/model"
)

const shopProfile = `kind: http
points:
  status: {path: $.status, type: string}
  orders: {path: $.orders, type: int64, no_value: [-1]}
  orders_rate: {path: $.orders, rate: true}
  load: {path: "$.load[*]"}
  lag: {path: $.lag, optional: true}
tables:
  queues:
    path: $.queues
    index: $.name
    columns:
      depth: {path: $.depth, type: int64}
  pools:
    path: $.pools
    columns:
      free: {path: $}
checks:
  backlog: {table: queues, value: depth, warning: 100}
`

const shopBody = `{"status": "UP", "orders": 9007199254740993, "load": [0.5],
 "queues": [{"name": "mail", "depth": 3}, {"name": "jobs", "depth": 0}], "pools": {"db": 7}}`

type reply struct {
	status int
	body   string
}

// startShop runs a device, and returns a function that has it poll one reply.
func startShop(t testing.TB) (*devicetest.Running, func(reply)) {
	var next atomic.Pointer[reply]
	next.Store(&reply{200, shopBody})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		r := next.Load()
		w.WriteHeader(r.status)
		_, _ = io.WriteString(w, r.body)
	}))
	t.Cleanup(server.Close)
	d := devicetest.Start(t, Driver{Profiles: devicetest.Profile(t, Check, shopProfile)},
		"url="+server.URL, "profile=p", "poll_interval=1h", "timeout=1m", "max_body=100000")
	return d, func(r reply) {
		next.Store(&r)
		_, _ = d.Manager.PollNow(t.Context(), d.ID) // the state tells
	}
}

func TestValuesFromJSON(t *testing.T) {
	d, poll := startShop(t)
	poll(reply{200, shopBody})
	poll(reply{200, "\uFEFF" + shopBody})
	devicetest.Await(t, d.Recorder, "status UP good", "status_ 200 good", "orders 9007199254740993 good", "orders_rate 0 good",
		"load 0.5 good", "lag - bad/not-supported", "queues/mail:depth 3 good", "queues/jobs:depth 0 good", "pools/db:free 7 good")
	if checks, _ := d.Manager.Checks(d.ID); len(checks) != 7 || checks[6].Name != "unreadable" || d.Named("unreadable").Value.Text() != "" {
		t.Errorf("the checks are %v, unreadable is %s", checks, d.Named("unreadable").Value)
	}
	poll(reply{200, strings.Replace(shopBody, "9007199254740993", "9007199254740992", 1)})
	if u := d.Named("orders_rate"); u.Quality != model.QualityNotRead {
		t.Errorf("after a reset the rate is %v", u)
	}
	poll(reply{200, `{"queues": [{"name": "jobs", "depth": 1}], "pools": {}}`})
	if got := fmt.Sprint(d.At("queues").Children(), d.At("pools").Children()); got != "[jobs] []" {
		t.Errorf("the rows are %s", got)
	}
}

func TestRowsBySelectionAndSeveralIndexes(t *testing.T) {
	document, err := parseBody([]byte(`{"q": [{"host": "a", "name": "x", "n": 1}, {"host": "b", "name": "x", "n": 2}], "o": {"k": {"n": 3}, "j": {"n": 4}}, "none": null}`), charset.UTF8)
	if err != nil {
		t.Fatal(err)
	}
	for keys, want := range map[string]string{
		`path: $.q, index: [$.host, $.name]`:         "a,x=1 b,x=2",
		`path: "$.q[*]", index: $.host`:              "a=1 b=2",
		`path: "$.q[?@.host == 'b']", index: $.name`: "x=2",
		`path: "$.q[?@.host == 'c']", index: $.name`: "",
		`path: "$.o.*"`:                     "j=4 k=3",
		`path: "$.q[?@.host == 'b']"`:       "needs an index",
		`path: "$.gone[*]", optional: true`: "",
		`path: $.none, optional: true`:      "",
		`path: $.none`:                      "neither an array nor an object",
		`path: "$.gone[*]", index: $.name`:  "selects 0 values",
	} {
		p, err := profiles.Parse("p.yaml", "p", []byte("kind: http\ntables: {t: {"+keys+", columns: {n: {path: $.n}}}}"), map[string]profiles.Check{Kind: Check})
		if err != nil {
			t.Fatal(err)
		}
		rows, err := p.Tables[0].Driver.(tablePlan).rows(document, 0)
		var got []string
		for _, row := range rows {
			n, _, _ := row.Lookup(&p.Tables[0].Columns[0])
			got = append(got, row.Name+"="+n)
		}
		if err == nil && strings.Join(got, " ") != want || err != nil && (want == "" || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, %v, want %s", keys, got, err, want)
		}
	}
}

func TestUnreadableJSONValueIsNeverGood(t *testing.T) {
	d, poll := startShop(t)
	const orders = "9007199254740993"
	for _, c := range []struct{ from, to, spoiled, problem string }{
		{orders, "null", "orders", ""},
		{orders, "-1", "orders", ""},
		{orders, `"many"`, "orders", `orders: "many" is not a valid int64`},
		{orders, `""`, "orders", "not a valid int64"},
		{orders, "1.5", "orders", "not a valid int64"},
		{orders, "-9223372036854775809", "orders", "not a valid int64"},
		{`"orders"`, `"other"`, "orders", "selects 0 values"},
		{"[0.5]", "[1, 2]", "load", "selects 2 values"},
		{"0.5", "1e999", "load", "not a valid float64"},
		{`"UP"`, `"` + strings.Repeat("x", 70000) + `"`, "status", "70000 bytes"},
		{`"depth": 3`, `"depth": {}`, "queues/mail:depth", "queues/mail:depth"},
		{`"queues"`, `"other"`, "queues/mail:depth", "queues: "},
		{`"jobs"`, `"mail"`, "queues/jobs:depth", "rows 1 and 2 have the same index"},
		{`"jobs"`, "null", "queues/mail:depth", "the index of row 2"},
		{`"queues": [`, `"queues": [` + strings.Repeat("{},", maxRows), "queues/mail:depth", "1002 rows, at most 1000"},
	} {
		poll(reply{200, shopBody})
		poll(reply{200, strings.Replace(shopBody, c.from, c.to, 1)})
		all := d.All()
		u, problem := all[c.spoiled], all["unreadable"].Value.Text()
		if u.Quality.Level != model.Bad || !u.Value.IsNone() || !strings.Contains(problem, c.problem) || (problem == "") != (c.problem == "") {
			t.Errorf("with %.30s, %s is %v: %s", c.to, c.spoiled, u, problem)
		}
		if all["pools/db:free"].Quality != model.QualityGood || all["state"].Value.Text() != "ok" {
			t.Errorf("%.30s spoils other values", c.to)
		}
	}
}

func TestBadReplyChangesNoValue(t *testing.T) {
	d, poll := startShop(t)
	for want, r := range map[string]reply{
		"the status is 500":                    {500, `{"orders": 1}`},
		"line 2, column 12: invalid character": {200, "{\"orders\": 1,\n  \"queues\" []}"},
		"line 1, column 14: invalid character": {200, `{"orders": 1}{"orders": 2}`},
		"line 1, column 12: unexpected end":    {200, `{"orders": 1`},
		"line 1, column 1: unexpected end":     {200, ""},
		"line 1, column 13: invalid UTF-8":     {200, "{\"status\": \"\xfc\"}"},
		"exceeded max depth":                   {200, strings.Repeat("[", 20000)},
		"max_body, 100000 bytes":               {200, `{"orders": 1}` + strings.Repeat(" ", 100000)},
	} {
		poll(reply{200, shopBody})
		poll(r)
		marked, _ := d.Failed()
		if text := d.Named("last_error").Value.Text(); !strings.Contains(text, want) || marked.Level != model.Bad {
			t.Errorf("got %q and the mark %s, want %q", text, marked, want)
		}
		if d.Named("orders").Value.Int64() != 9007199254740993 || len(d.At("queues").Children()) != 2 {
			t.Errorf("%s: values have changed", want)
		}
	}
}

func TestProfileMistakes(t *testing.T) {
	for text, want := range map[string]string{
		"points: {a: {}}":                        "has no path",
		"points: {a: {path: ''}}":                "the path is empty",
		"points: {a: {path: a.b}}":               "write a JSONPath",
		"points: {url: {path: $}}":               "uses this name",
		"points: {a: {path: $, writable: true}}": "only reads",
		"tables: {t: {columns: {a: {path: $}}}}": "has no path",
	} {
		_, err := profiles.Parse("p.yaml", "p", []byte("kind: http\n"+text), map[string]profiles.Check{Kind: Check})
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "p.yaml:2:") {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}

func TestProfileInReadme(t *testing.T) {
	text, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(text), "```yaml\n")
	example, _, _ := strings.Cut(rest, "```")
	devicetest.Profile(t, Check, example)
}

func FuzzValues(f *testing.F) {
	f.Add([]byte(shopBody))
	f.Add([]byte(`{"orders": 1e-999999, "queues": {"a": null}, "pools": [1]}`))
	registry := devicetest.Profile(f, Check, shopProfile)
	f.Fuzz(func(t *testing.T, body []byte) {
		d := &device{}
		if err := d.useProfile(registry, "p"); err != nil {
			t.Fatal(err)
		}
		record := devicetest.NewRecorder(d.shape)
		_, _ = d.publishValues(record, &exchange{body: body, complete: true})
		for _, complaint := range record.Complaints() {
			t.Error(complaint)
		}
	})
}
