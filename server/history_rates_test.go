package server

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

const ratesProfile = `kind: http
points:
  derived: {path: $.count, rate: true, unit: 1/s}
  rate: {path: $.count, unit: 1/s}
tables:
  queues:
    path: $.queues
    index: $.name
    columns:
      derived: {path: $.count, rate: true, unit: 1/s}
`

func TestPolicyRoundsOnlyDerivedRates(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	var count atomic.Int64
	device := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		format := `{"count": %[1]d, "queues": [{"name": "a", "count": %[1]d}]}`
		if r.URL.Path == "/metrics" {
			format = "# TYPE jobs_total counter\njobs_total %d\n"
		}
		fmt.Fprintf(w, format, 1+10*count.Add(1234567))
	}))
	defer device.Close()

	n := makeNode(t, "site")
	if err := os.MkdirAll(filepath.Join(n.dir, "profiles"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(n.dir, "profiles", "jobs.yaml"), []byte(ratesProfile), 0o600); err != nil {
		t.Fatal(err)
	}
	n.stop()
	n.start("site") // loads the profile at once
	createFromText(t, n.Node, "/devices/app", "http", "url="+device.URL, "profile=jobs", "poll_interval=100ms")
	createFromText(t, n.Node, "/devices/target", "prometheus", "url="+device.URL+"/metrics", "poll_interval=100ms")

	// expect looks at the next samples, since an exact one is now and then short by chance.
	expect := func(path, name string, want bool) {
		t.Helper()
		var values []float64
		began := time.Now().UnixMilli()
		waittest.Until(t, path+":"+name+" is recorded", func() bool {
			if c, there := n.tree.Lookup(model.MustPath(path)); !there || c.Schema.VariableIndex(name) < 0 {
				return false
			}
			values = nil
			for _, p := range pastOf(t, n.Node, path, name, time.Now(), 0).Points {
				if p.Good() && p.Time > began {
					values = append(values, p.Number(model.TypeFloat64))
				}
			}
			return len(values) >= 3
		})

		rounded := true
		for _, v := range values {
			short, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'e', 3, 64), 64)
			rounded = rounded && v == short
		}
		if rounded != want {
			t.Errorf("%s:%s has %v", path, name, values)
		}
	}
	expect("/devices/app", "derived", false)

	createFromText(t, n.Node, "/history/rates", "history-policy", "round_rates=true")
	for range 2 { // after a start, history binds the variables before their drivers run
		expect("/devices/app", "rate", false)
		expect("/devices/app", "derived", true)
		expect("/devices/app/queues/a", "derived", true)
		expect("/devices/target/jobs_total/value", "rate", true)
		expect("/devices/target/jobs_total/value", "value", false)
		n.stop()
		n.start("site")
	}
}
