package server

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

// countingExporter serves a page for the number of each scrape. An empty one is an error.
func countingExporter(t *testing.T, page func(scrape int64) string) (address string, scrapes *atomic.Int64) {
	scrapes = &atomic.Int64{}
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		text := page(scrapes.Add(1))
		if text == "" {
			w.WriteHeader(http.StatusInternalServerError)
		}
		_, _ = io.WriteString(w, text)
	}))
	t.Cleanup(exporter.Close)
	return "url=" + exporter.URL, scrapes
}

// expectThroughout runs queries, each followed by its result, until there were so many more scrapes.
func expectThroughout(t *testing.T, n *Node, scrapes *atomic.Int64, more int64, pairs ...string) {
	t.Helper()
	awaitResults(t, n, pairs...)
	for i, last := 0, scrapes.Load()+more; scrapes.Load() < last; i = (i + 2) % len(pairs) {
		// A time ahead includes the scrapes that begin while the query runs.
		if got := promResult(t, n, pairs[i], time.Now().Add(time.Minute)); got != pairs[i+1] {
			t.Fatalf("%s: got %s, want %s", pairs[i], got, pairs[i+1])
		}
	}
}

func TestAQuerySeesWholeScrapes(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, north, berlin := makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "berlin")
	address, scrapes := countingExporter(t, func(scrape int64) string {
		var page strings.Builder
		fmt.Fprintf(&page, "accepted %d\nstamped %[1]d %d\n", scrape, time.Now().UnixMilli()-30)
		for i := range 1200 { // more than one request reads
			fmt.Fprintf(&page, "part{i=\"%d\"} %d\n", i, scrape)
		}
		return page.String()
	})
	createFromText(t, berlin.Node, "/devices/app", "prometheus", address, "poll_interval=100ms", "timeout=1m")
	linkUp(berlin, north, "berlin", "/berlin", "view")
	linkUp(north, hq, "north", "/north", "view")

	for _, n := range []*Node{berlin.Node, hq.Node} {
		expectThroughout(t, n, scrapes, 15,
			`sum(part) - 1200 * sum(accepted)`, `{} 0`, // aggregated by the owner
			`sum(abs(part - ignoring (i) group_left stamped))`, `{} 0`)
	}
}

func TestSeriesComeAndGoWithTheirScrape(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	address, scrapes := countingExporter(t, func(scrape int64) string {
		if scrape%7 == 0 {
			return ""
		}
		return fmt.Sprintf("state{name=\"%d\"} 1\nmode_%d 1\n", scrape, scrape%3)
	})
	createFromText(t, n.Node, "/devices/app", "prometheus", address, "poll_interval=100ms", "timeout=1m")

	const surplus = `abs((count({__name__=~"state|mode_."}) or vector(0)) - 2 * sum(up))`
	expectThroughout(t, n.Node, scrapes, 15, surplus, `{} 0`, `max_over_time(`+surplus+`[61s:3ms])`, `{} 0`)
}

func TestBucketsComeAndGoWithTheirScrape(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	address, scrapes := countingExporter(t, func(scrape int64) string {
		return fmt.Sprintf("# TYPE h histogram\nh_bucket{le=\"%d\"} 1\nh_bucket{le=\"+Inf\"} 1\n", min(scrape, 30))
	})
	createFromText(t, n.Node, "/devices/app", "prometheus", address, "poll_interval=100ms", "timeout=1m")

	const surplus = `abs(count(h_bucket) - 2)`
	expectThroughout(t, n.Node, scrapes, 30, surplus, `{} 0`)
	n.waits("/devices/app/h/value:le_29", is("absent"))
	awaitResults(t, n.Node, `max_over_time(`+surplus+`[1m:3ms])`, `{} 0`)
}

func TestDelayedSamplesAreFoundAtTheirTimes(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	address, _ := countingExporter(t, func(int64) string {
		return fmt.Sprintln("delayed 7", time.Now().Add(-10*time.Minute).UnixMilli())
	})
	createFromText(t, n.Node, "/devices/cloud", "prometheus", address, "poll_interval=100ms", "timeout=1m")
	awaitResults(t, n.Node, `sum(last_over_time(delayed[20m]))`, `{} 7`, `sum(delayed offset 10m)`, `{} 7`, `delayed`, ``)
}

func TestAllSamplesOfASeriesThatAreInOrderAreStored(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	now := time.Now().UnixMilli()
	exposition := func(seconds ...int64) string {
		var text strings.Builder
		text.WriteString("# TYPE h histogram\n")
		for _, s := range seconds {
			fmt.Fprintf(&text, "a %[1]d %[2]d\nh_bucket{le=\"+Inf\"} %[1]d %[2]d\nh_sum %[1]d %[2]d\n", s, now+s*1000)
		}
		return text.String()
	}
	address, replace := exposing(t, exposition(-4000, -900, -800, -20, -30, -20, -10, 1))
	createFromText(t, n.Node, "/devices/app", "prometheus", address, "poll_interval=100ms", "timeout=1m")
	awaitResults(t, n.Node, `sum(sum_over_time(a[2h]))`, `{} -1729`, `sum(a)`, `{} 1`)
	n.waits("/devices/app:left_out", is("6 good"))

	replace(exposition(-4000, -900, -800, -20, -10, 1, 2, 3))
	awaitResults(t, n.Node, `sum(a)`, `{} 3`, `sum(sum_over_time(a[2h]))`, `{} -1724`, `sum(count_over_time(h_bucket[2h]))`, `{} 7`)
	n.waits("/devices/app:left_out", is("0 good"))

	n.stop()
	replace(exposition(-20, -10, 1, 2, 3, 4))
	n.start("berlin")
	awaitResults(t, n.Node, `sum(a)`, `{} 4`, `sum(count_over_time(a[2h]))`, `{} 8`)
}
