package server

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/devices/simulator"
	"banyan/internal/rest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/tree"

	"google.golang.org/protobuf/proto"
)

func coverageAt(t testing.TB, n *Node, who access.Principal) *rest.Coverage {
	t.Helper()
	report, err := n.api.Coverage.Coverage(auth.WithCaller(t.Context(), auth.Caller{Principal: who}), rest.CoverageQuery{})
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func TestCoverageOfSettings(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin, _ := gateway(t, 1)
	keeps(hq, berlin)
	expect := func(at *linkedNode, want string) {
		waittest.Eventually(t, func() error {
			if report := coverageAt(t, at.Node, administrator); len(report.Devices) != 1 || report.Devices[0].Settings != want {
				return fmt.Errorf("want settings that are %s: %+v", want, report)
			}
			return nil
		})
	}
	expect(hq, "covered")
	expect(berlin, "covered")

	berlin.set("/links/hq", "backup_up", model.Bool(false))
	if err := hq.peers.Shelf.Drop(berlin.ID()); err != nil {
		t.Fatal(err)
	}
	expect(hq, "hole")
}

func TestHeavyCoverageOfATenant(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		site, in := tlsSite(t), newInbox(t)
		acme, globex := c.addTenant("acme", "allow="+site+","+in.address), c.addTenant("globex", "allow="+site+","+in.address)
		c.addSite(acme.token, acme.home+"/devices/shop", site)
		c.addSite(globex.token, globex.home+"/devices/"+secretWord, site)
		c.routeTo(in, globex, secretWord)
		report := func() string {
			body := c.expectStatus("the report", http.StatusOK, acme.token, "/api/v1/coverage")
			if strings.Contains(body, secretWord) {
				t.Fatalf("it names another tenant's context: %s", body)
			}
			return body
		}

		c.untilText(report, `"watched":"covered","notified":"hole"`)
		c.routeTo(in, acme, "all")
		c.untilText(report, `"target":"`+acme.home+`/channels/all"`)
		c.untilText(report, `"silent":0,"uncertain":0`)
	})
}

// BenchmarkCoverage compares a report on 10,000 devices at 10 sites with listing them, each encoded as
// for its command. The sites share the process, so the report's time includes theirs. The target for
// x-listing is at most 3.
func BenchmarkCoverage(b *testing.B) {
	const sites, each = 10, 1000
	defer tree.WatchWalks.Store(tree.WatchWalks.Swap(false))
	hq := startCoveredNetwork(b, sites, each)
	waittest.Eventually(b, func() error {
		all := coverageAt(b, hq.Node, administrator).Devices
		if len(all) != sites*each || slices.ContainsFunc(all, func(e rest.CoverageEntry) bool { return len(e.Receivers) < 2 || e.History != "covered" }) {
			return fmt.Errorf("%d devices have arrived, or not all are covered", len(all))
		}
		return nil
	})

	ctx := auth.WithCaller(b.Context(), auth.Caller{Principal: administrator})
	var listing, reporting time.Duration
	for b.Loop() {
		began := time.Now()
		for q := (&apiv1.FindRequest{Devices: true, Limit: 1000, After: "/"}); q.GetAfter() != ""; {
			page, err := hq.catalog.Find(ctx, q)
			if err == nil {
				_, err = proto.Marshal(page)
			}
			if err != nil {
				b.Fatal(err)
			}
			q.After = page.GetNext()
		}
		listing += time.Since(began)

		began = time.Now()
		report := coverageAt(b, hq.Node, administrator)
		if _, err := json.Marshal(report); err != nil || report.Uncertain > 0 {
			b.Fatal(report.Uncertain, err)
		}
		reporting += time.Since(began)
	}
	b.ReportMetric(reporting.Seconds()*1000/float64(b.N), "report-ms")
	b.ReportMetric(reporting.Seconds()/listing.Seconds(), "x-listing")
}

// startCoveredNetwork gives each site a route of its own and one at hq, which also copies all history.
func startCoveredNetwork(b *testing.B, sites, each int) *linkedNode {
	hq := makeNodeWith(b, "hq", nil)
	url := "url=http://" + hq.APIAddress() // no alert of a device is raised
	route := func(at *linkedNode, name, filter string) {
		createFromText(b, at.Node, "/channels/"+name, "webhook", url)
		createFromText(b, at.Node, "/routes/"+name, "route", "channel=/channels/"+name, "definitions=/**/device-down", filter)
	}
	route(hq, "tagged", "tags=env=prod")
	createFromText(b, hq.Node, "/history/all", "history-copy", "every=24h")

	for i := range sites {
		name := fmt.Sprint("site-", i)
		site := makeNodeWith(b, name, []devices.Driver{simulator.Driver{}})
		q := router.Request{Op: controller.OpApply}
		for j := range each {
			q.Edits = append(q.Edits, router.Edit{
				Op: controller.OpCreate, Path: model.MustPath(fmt.Sprint("/devices/d", j)), Kind: "simulator",
				Settings: []model.Argument{{Name: "poll_interval", Value: model.Duration(time.Hour)}},
			})
		}
		if _, err := site.Router().Execute(b.Context(), administrator, q); err != nil {
			b.Fatal(err)
		}
		linkUp(site, hq, name, "/sites/"+name, "view")
		route(site, "all", "severity=error")
		route(hq, name, "paths=/sites/"+name)
	}
	return hq
}
