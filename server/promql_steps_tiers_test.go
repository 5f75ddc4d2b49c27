package server

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
)

// chartAgrees compares a chart, for which the owner selects samples, with an instant query at each of
// its steps, which reads all. It returns the paths in the chart.
func chartAgrees(t *testing.T, n *Node, who access.Principal, r *rand.Rand, text string, start, end time.Time) (paths []string) {
	t.Helper()
	step := time.Duration(3600+r.IntN(3600)) * time.Second
	chart, err := n.query.Range(t.Context(), who, text, start, end, step)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}

	got, want := map[string][]string{}, map[string][]string{}
	collect := func(into map[string][]string, answer *apiv1.QueryResponse) {
		for _, s := range answer.GetSeries() {
			for i, at := range s.GetTimes() {
				path := s.GetLabels()["path"]
				into[path] = append(into[path], fmt.Sprintf("%d=%.9g", at, s.GetValues()[i]))
			}
		}
	}
	collect(got, chart)
	for at := start; !at.After(end); at = at.Add(step) {
		collect(want, queryAt(t, n, who, text, at))
	}

	if len(got) != len(want) {
		t.Fatalf("%s every %s has %d series, want %d", text, step, len(got), len(want))
	}
	for path, values := range got {
		if paths = append(paths, path); !slices.Equal(values, want[path]) {
			t.Fatalf("%s every %s, %s:\n got %v\nwant %v", text, step, path, values, want[path])
		}
	}
	slices.Sort(paths)
	return paths
}

func TestHeavyChartsByStepsTwoTiersUp(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const devices, day = "/region/site/devices", 24 * time.Hour
	hq, region, site, r := makeNode(t, "hq"), makeNode(t, "region"), makeNode(t, "site"), seedtest.Rand(t)
	end := time.Now().Add(-2 * time.Hour).Truncate(time.Second)
	both := []string{devices + "/a", devices + "/b"}
	agrees := func(who access.Principal, want []string) {
		t.Helper()
		for _, text := range []string{"amount", "rate(amount[2m])", "max_over_time(amount[10m])", "max_over_time(rate(amount[2m])[2h:1m])"} {
			if got := chartAgrees(t, hq.Node, who, r, text, end.Add(-3*day), end); !slices.Equal(got, want) {
				t.Fatalf("%s has %v, want %v", text, got, want)
			}
		}
	}
	record := func(until time.Time) {
		for _, name := range []string{"a", "b"} {
			importTroubled(t, site.Node, r, "/devices/"+name+":amount", until, 30*time.Second)
		}
	}
	answers := func() {
		waittest.Until(t, "the site answers", func() bool {
			answer := queryAt(t, hq.Node, administrator, "last_over_time(amount[4d])", end)
			return len(answer.GetSeries()) == len(both) && len(answer.GetMissing()) == 0
		})
	}

	createFromText(t, site.Node, "/profiles/logger", "device-profile", "source="+loggerProfile("type: float64, unit: kWh"))
	createFromText(t, site.Node, "/devices/a", "push", "profile=logger")
	createFromText(t, site.Node, "/devices/b", "push", "profile=logger")
	linkUp(site, region, "site", "/site", "view")
	linkUp(region, hq, "region", "/region", "view")
	sendAmounts(t, site.Node, "/devices/a", 1, time.Now())
	sendAmounts(t, site.Node, "/devices/b", 1, time.Now())
	record(end.Add(-2 * day))
	answers()

	t.Log("a user who sees one device")
	narrow := administrator
	var err error
	if narrow.Scope, err = access.NewScope("narrow", []access.Rule{{Pattern: model.MustPattern(both[1]), Right: model.RightView}}); err != nil {
		t.Fatal(err)
	}
	agrees(narrow, both[1:])

	t.Log("a day in kWh, and a day in Wh")
	before, _ := hq.Tree().Lookup(model.MustPath(both[1]))
	site.set("/profiles/logger", "source", model.String(loggerProfile("type: float64, unit: Wh")))
	waittest.Until(t, "the unit has changed", func() bool {
		after, _ := hq.Tree().Lookup(before.Path)
		return after.Schema.Hash != before.Schema.Hash
	})
	record(end.Add(-day))
	agrees(administrator, both)

	t.Log("a copy has the days that the owner has lost")
	createFromText(t, hq.Node, "/history/copy", "history-copy", "variables=amount", "every=100ms")
	waitComplete(t, hq.Node, "/history/copy", time.Now())
	address := site.LinksAddress()
	site.stop()
	if err := os.Remove(filepath.Join(site.dir, "history.db")); err != nil {
		t.Fatal(err)
	}
	site.startAt("site", address)
	record(end)
	answers()
	waitComplete(t, hq.Node, "/history/copy", time.Now())
	if old := queryAt(t, hq.Node, administrator, "last_over_time(amount[1d])", end.Add(-2*day)); len(old.GetSeries()) != len(both) {
		t.Fatalf("the first day is gone: %v", old)
	}
	agrees(administrator, both)
	agrees(narrow, both[1:])
}
