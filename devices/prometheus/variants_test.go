package prometheus

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/profiles"
	"banyan/model"

	client "github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"
)

// view makes contexts and readings of a scrape.
type view interface {
	publishScrape(ctx context.Context, publish devices.Publisher, all *scraped, now model.Time) ([]devices.Update, int, error)
}

// feed shows a body through a view, as a scrape at the given second.
func feed(t *testing.T, v view, record *devicetest.Recorder, contentType, body string, second int64) {
	t.Helper()
	e, err := parse([]byte(body), contentType)
	if err != nil {
		t.Fatal(err)
	}
	own, _, err := v.publishScrape(t.Context(), record, grouped(t, e), model.TimeOf(time.Unix(second, 0)))
	if err != nil {
		t.Fatal(err)
	}
	record.Publish(own)
}

// expect checks readings, given as "ADDRESS VALUE QUALITY".
func expect(t *testing.T, record *devicetest.Recorder, wants ...string) {
	t.Helper()
	all := record.All()
	for _, want := range wants {
		address, _, _ := strings.Cut(want, " ")
		u, found := all[address]
		if got := fmt.Sprint(address, " ", u.Value, " ", u.Quality); !found || got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	for _, complaint := range record.Complaints() {
		t.Error(complaint)
	}
}

var unknown = fmt.Sprint(model.Value{}, " ", model.QualityNotRead)

func showAll() (view, *devicetest.Recorder) {
	return &device{series: newSeriesView(filter{include: []string{"*"}}, 100, nil)}, devicetest.NewRecorder(schema)
}

func showProfile(t *testing.T, points string) (*profiled, *devicetest.Recorder) {
	t.Helper()
	p, err := profiles.Parse("p.yaml", "p", []byte("kind: prometheus\npoints:\n"+points), map[string]profiles.Check{Kind: Check})
	if err != nil {
		t.Fatal(err)
	}
	return newProfiled(p.Driver.(*plan)), devicetest.NewRecorder(p.Schema(schema))
}

func TestExpositionVariants(t *testing.T) {
	const histogram = "# TYPE h histogram\n"
	for name, c := range map[string]struct {
		format, body string
		wants        []string
	}{
		"repeated metadata": {"", "# HELP a x\n# TYPE a gauge\na{p=\"1\"} 1\nb 5\n# HELP a x\n# TYPE a gauge\na{p=\"2\"} 2\n", []string{"a/p-2:value 2 good"}},
		"type comes late":   {"", "c 1\n# TYPE c counter\n", []string{"c/value:rate " + unknown}},
		"long help":         {"", "# HELP a " + strings.Repeat("温", 200) + "\na 1\n", []string{"a/value:value 1 good"}},
		"hand-written":      {"", "\ufeff# HELP a\r\n# HELP b \xe4\r\n# TYPE a GAUGE \r\n# TYPE b info\r\n  a 1 \r\nb 2", []string{"a/value:value 1 good", "b/value:value 2 good"}},
		"duplicate":         {"", "a 1\na 2\n", []string{"a/value:value 1 good"}},
		"UTF-8 name":        {"", "{\"disk/used\"} 3\n", []string{"disk-used/value:value 3 good"}},
		"labels read alike": {"", "a{x=\"1,y=2\"} 1\na{x=\"1\",y=\"2\"} 2\n", []string{"a/x--1-y-2:value 1 good", "a/x--1---y--2:value 2 good"}},
		"summary lacks sum": {"", "# TYPE s summary\ns{quantile=\"0.5\"} 4\ns_count 2\n", []string{"s/value:p50 4 good", "s/value:sum " + unknown}},
		"negative bucket":   {"", histogram + "h_bucket{le=\"-10\"} 10\nh_bucket{le=\"+Inf\"} 10\n", []string{"h/value:p50 -10 good", "h/value:count 10 good"}},
		"unsorted buckets":  {"", histogram + "h_bucket{le=\"+Inf\"} 40\nh_bucket{le=\"2\"} 30\nh_bucket{le=\"1\"} 10\nh_count 40\n", []string{"h/value:p50 1.5 good", "h/value:p99 2 good"}},
		"only +Inf":         {"", histogram + "h_bucket{le=\"+Inf\"} 4\nh_count 4\n", []string{"h/value:p50 " + unknown}},
		"OpenMetrics": {openMetricsFormat + "; version=1.0.0", "# TYPE b info\nb_info{v=\"1\"} 1\n# TYPE j counter\nj_total 2 1000.5 # {t=\"a\"} 1.0\n" +
			"# TYPE g gaugehistogram\ng_bucket{le=\"+Inf\"} 3\ng_gcount 3\ng_gsum 7\n# EOF\n",
			[]string{"b_info/v-1:value 1 good", "j_total/value:value 2 good", "j_total/value:rate " + unknown, "g/value:sum 7 good"}},
		"OpenMetrics as text": {textFormat, "j_total 2 # {t=\"a\"} 1.0\n# EOF\n", []string{"j_total/value:value 2 good"}},
		"protobuf":            {protobufFormat, protobufBody(t), []string{"wait/value:count 1 good", "wait/value:p50 1.5 good"}},
	} {
		t.Run(name, func(t *testing.T) {
			v, record := showAll()
			feed(t, v, record, c.format, c.body, 1001)
			expect(t, record, c.wants...)
		})
	}
	if _, err := parse([]byte("a 1\nb 2"), openMetricsFormat); err == nil {
		t.Error("truncated OpenMetrics was accepted")
	}
}

func protobufBody(t *testing.T) string {
	registry := client.NewRegistry()
	h := client.NewHistogram(client.HistogramOpts{Name: "wait", Buckets: []float64{1, 2}, NativeHistogramBucketFactor: 1.1})
	h.Observe(1.7)
	registry.MustRegister(h)
	families, err := registry.Gather()
	var body bytes.Buffer
	if err != nil || expfmt.NewEncoder(&body, expfmt.NewFormat(expfmt.TypeProtoDelim)).Encode(families[0]) != nil {
		t.Fatal("the histogram cannot be encoded", err)
	}
	return body.String()
}

// TestTimestamps: rates go by the samples' own times, and a sample that is old or in the future is stale.
func TestTimestamps(t *testing.T) {
	v, record := showAll()
	const head = "# TYPE c counter\nold 7 1000\nahead 8 9000000\n"
	feed(t, v, record, "", head+"c 0 1000000\n", 1003)
	for second := range int64(3) {
		feed(t, v, record, "", head+"c 4 1004000\n", 1004+second)
		expect(t, record, "c/value:rate 1 good", "old/value:value 7 uncertain/stale", "ahead/value:value 8 uncertain/stale")
	}
	if at := record.At("c", "value").Named("value").Source; at != model.TimeOf(time.Unix(1004, 0)) {
		t.Errorf("the source time is %s", at)
	}
}

func TestMetricChangesItsType(t *testing.T) {
	v, record := showAll()
	feed(t, v, record, "", "a 1\n", 1)
	feed(t, v, record, "", "# TYPE a summary\na_count 2\na_sum 9\n", 2)
	expect(t, record, "a/value:sum 9 good")
}

func TestProfileVariants(t *testing.T) {
	v, record := showProfile(t, `
  dotted: {metric: room.temperature, labels: {room.name: a}}
  total: {metric: c, sum: true, rate: true}
  count: {metric: s_count}
  least: {metric: s, quantile: 0}
  wrong: {metric: room.temperature, quantile: 0.5}
`)
	const rest = "room_temperature{room_name=\"a\"} 21\n# TYPE s summary\ns{quantile=\"0\"} 3\ns_count 9\n"
	feed(t, v, record, "", rest+"c{n=\"1\"} 0\n", 10)
	feed(t, v, record, "", rest+"c{n=\"1\"} 10\nc{n=\"2\"} 1000\n", 20)
	expect(t, record, "dotted 21 good", "count 9 good", "least 3 good", "wrong "+unknown, "total "+unknown)
	feed(t, v, record, "", rest+"c{n=\"1\"} 20\nc{n=\"2\"} 1010\n", 30)
	expect(t, record, "total 2 good")
	if classic, _ := showProfile(t, "  a: {metric: a_b}\n"); classic.plan.utf8 || !v.plan.utf8 {
		t.Error("UTF-8 names are requested for the wrong profile")
	}
}

// TestNegotiation: the timeout header, a redirect within the target, UTF-8 names and a server that has OpenMetrics only.
func TestNegotiation(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		seconds, _ := strconv.ParseFloat(r.Header.Get("X-Prometheus-Scrape-Timeout-Seconds"), 64)
		switch accept := r.Header.Get("Accept"); {
		case seconds < 1 || seconds >= 60:
			w.WriteHeader(http.StatusBadRequest)
		case r.URL.Path == "/metrics":
			http.Redirect(w, r, "/metrics/", http.StatusTemporaryRedirect)
		case r.URL.Path == "/strict" && !strings.Contains(accept, openMetricsFormat):
			w.WriteHeader(http.StatusNotAcceptable)
		case strings.Contains(accept, "allow-utf-8"):
			_, _ = io.WriteString(w, "{\"a.b\"} 1\n")
		default:
			_, _ = io.WriteString(w, "a_b 1\n")
		}
	}))
	defer s.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for _, c := range [][3]string{{"/metrics", "*", "a_b"}, {"/metrics", "a.*", "a.b"}, {"/strict", "*", "a.b"}} {
		record := devicetest.NewRecorder(schema)
		if err := open(t, s.URL+c[0], devices.Settings{"metrics": model.String(c[1])}).Poll(ctx, record); err != nil {
			t.Fatal(err)
		}
		expect(t, record, c[2]+"/value:value 1 good")
	}
}

func TestRefusedConnection(t *testing.T) {
	s := httptest.NewServer(nil)
	s.Close()
	if p := devicetest.Poll(t, Driver{}, devices.Settings{"url": model.String(s.URL)}); p.State != devices.StateNoResponse || !strings.Contains(p.Text, "refused") {
		t.Errorf("%s: %s", p.State, p.Text)
	}
}

// TestAnEmptyLabelMakesNoOtherSeries: two series with the same labels would fail every query that
// computes with their metric, for all targets.
func TestAnEmptyLabelMakesNoOtherSeries(t *testing.T) {
	v, record := showAll()
	feed(t, v, record, "", "a{cmdline=\"\",pid=\"2\"} 2\na{pid=\"2\"} 3\n", 1001)
	expect(t, record, "a/cmdline--pid-2:value 2 good")
	if series := record.At("a").Children(); len(series) != 1 {
		t.Error(series)
	}
}

func TestAProfileTakesTheNewestOfSeveralSamples(t *testing.T) {
	v, record := showProfile(t, "  a: {metric: a}\n  b: {metric: b}\n  c: {metric: c}\n  count: {metric: s_count}\n")
	feed(t, v, record, "", "a 1 7000\na 3 9000\na 2 8000\nb 1\nb 2\nc 5\nc 5\n# TYPE s summary\ns_count 9 9000\ns_count 8 8000\n", 10)
	expect(t, record, "a 3 good", "b "+unknown, "c 5 good", "count 9 good")
}
