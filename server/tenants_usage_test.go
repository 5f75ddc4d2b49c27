package server

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/store"
)

var (
	_ = inTenants("prices", tenantFeature{kinds: []string{"price-list"}, plant: plantPrices, try: tryPricedReport})
	_ = inTenants("usage", tenantFeature{try: tryUsage})
)

func plantPrices(c *cloud, victim tenant) []string {
	c.ok(victim.token, "create "+victim.home+"/reports/prices price-list", "currency=EUR", "prices=1 per "+secretWord)
	return []string{victim.home + "/reports/prices"}
}

// reportShows waits until a user's report contains a text, and returns it.
func (r *running) reportShows(token, want string, settings ...string) (got string) {
	r.t.Helper()
	r.eventually(func() string { return fmt.Sprintf("%v:\ngot  %s\nwant %s", settings, got, want) }, func() bool {
		_, got = r.report(token, settings...)
		return strings.Contains(got, want)
	})
	return got
}

// tryPricedReport opens a tenant's saved report at the front node. Its meter counts 1 an hour. The
// price changes on 26 October 2025, which has 25 hours in Berlin:
//
//	48 × 0.30            = 14.40
//	49 × 0.345 = 16.905  → 16.91
//	4/31 × 12.50 = 1.613 →  1.61
func tryPricedReport(t *testing.T, c *cloud) {
	acme, globex := c.addTenant("acme"), c.addTenant("globex")
	start := time.Date(2025, 10, 23, 22, 0, 0, 0, time.UTC)
	for _, of := range []tenant{acme, globex} {
		c.ok(of.token, "create "+of.home+"/devices/meter simulator", "poll_interval=1h")
		c.until(of.home+"/devices/meter:state", "ok")
		importValues(t, c.worker.history, of.own+"/devices/meter:setpoint", "", hourlyValues(start, 97, func(h int) any { return 1000 + h })...)
	}
	c.refuses("ambiguous", acme.token, "create "+acme.home+"/prices/power price-list", "currency=EUR", "prices=1,250 per unit")
	c.ok(acme.token, "create "+acme.home+"/prices/power price-list", "currency=EUR", "fee=12,50", "prices=0,30 per unit; 0.345 per unit from 26.10.2025")
	c.refuses("there is no price list", globex.token, "create "+globex.home+"/reports/bill consumption-report", "variables=setpoint", "prices="+acme.own+"/prices/power")
	c.ok(acme.token, "create "+acme.home+"/reports/bill consumption-report",
		"variables=setpoint", "period=2025-10-24..2025-10-27", "timezone=Europe/Berlin", "prices="+acme.own+"/prices/power")

	saved, meter := "saved="+acme.home+"/reports/bill", acme.home+"/devices/meter:setpoint"
	want := meter + ",2025-10-24 to 2025-10-25,48,unit,0.30,14.40,EUR,complete\n" +
		meter + ",2025-10-26 to 2025-10-27,49,unit,0.345,16.91,EUR,complete\n" +
		"Fixed fee,2025-10-24 to 2025-10-27,0.129032,month,12.50,1.61,EUR,complete\n" +
		"Total,,,,,32.92,EUR,complete\n"
	for _, token := range []string{acme.token, c.token} { // the provider too gets only the tenant's meters
		for _, step := range []string{"hour", "day", "none"} {
			if got := c.reportShows(token, want, saved, "step="+step); got != want {
				t.Errorf("step %s: got\n%s", step, got)
			}
		}
	}
	c.reportShows(acme.token, want, saved, "prices="+acme.own+"/prices/power")
	c.reportShows(acme.token, "32.92 EUR", saved, "format=html")
	for _, format := range []string{"json", "xlsx", "pdf"} {
		if status, got := c.report(acme.token, saved, "format="+format); status != http.StatusOK {
			t.Errorf("%s: %d %s", format, status, got)
		}
	}
	c.ok(acme.token, "call "+acme.home+"/reports/bill:store")
	c.reportShows(acme.token, "EUR,partial", saved, "period=2025-10-23..2025-10-27")
	if status, got := c.report(globex.token, saved); status != http.StatusNotFound {
		t.Errorf("another tenant got %d %s", status, got)
	}

	c.ok(acme.token, "set "+acme.home+"/prices/power:prices", "0.345 per unit from 2025-10-26")
	c.reportShows(acme.token, "Total,,,,,18.52,EUR,no price\n", saved)

	c.ok(acme.token, "create "+acme.home+"/reports/all table", "paths="+acme.own+"/devices/*", "variables=state")
	c.reportShows(acme.token, acme.home+"/devices/meter", "saved="+acme.home+"/reports/all")
	c.ok(acme.token, "create "+acme.home+"/reports/query query-report", `query=setpoint{path="`+acme.own+`/devices/meter"}`, "period=2025-10-24", "timezone=UTC")
	c.reportShows(acme.token, ",1026\n", "saved="+acme.home+"/reports/query")
}

func tryUsage(t *testing.T, c *cloud) {
	acme, globex := c.addTenant("acme"), c.addTenant("globex")
	for _, name := range []string{"a", "b"} {
		c.ok(acme.token, "create "+acme.home+"/devices/"+name+" simulator")
	}
	c.ok(acme.token, "call /tenants/acme/users:add", "name=bob")
	c.addProbe(globex)
	c.ok(globex.token, "create "+globex.home+"/probes/unused tenant-probe")
	c.ok(globex.token, "call "+globex.home+"/probes/unused:invite")

	today := []string{"type=usage", "period=today", "timezone=UTC"}
	if got := c.reportShows(acme.token, ",1,0,2,0,2,", today...); strings.Contains(got, "globex") || !strings.Contains(got, "provisional") {
		t.Errorf("acme sees\n%s", got)
	}
	if got := c.reportShows(globex.token, ",1,1,", today...); strings.Split(got, ",")[5] != "1" {
		t.Errorf("globex has one probe that has joined:\n%s", got)
	}
	if c.worker != c.running {
		c.worker.reportShows(c.worker.token, "No tenant", today...)
	}

	c.ok(c.token, "call /tenants/acme:delete", "name=acme")
	c.eventually(func() string { return "acme cannot be added again" }, func() bool {
		_, refusal := c.command(c.token, "create /tenants/acme tenant")
		return refusal == ""
	})
	c.ok(c.token, "call /tenants/acme/users:add", "name=admin")
	token := c.ok(c.token, "call /tenants/acme/users:create_token", "name=admin")["token"]
	if got := c.reportShows(token, ",1,0,0,0,1,", today...); strings.Count(got, "acme") != 1 {
		t.Errorf("a new tenant of the same name sees\n%s", got)
	}
	if got := c.reportShows(c.token, "acme (removed ", today...); !strings.Contains(got, ",1,0,2,0,2,") {
		t.Errorf("the provider sees\n%s", got)
	}
}

// TestTenantUsageIsPricedByTheDay bills the last four days of a January, with a change of price and
// a day on which the worker was unreachable.
func TestTenantUsageIsPricedByTheDay(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, false)
	month := fmt.Sprint(time.Now().Year()-1, "-01")
	dated := strings.NewReplacer("M-", month+"-").Replace
	days := "[" + strings.Repeat("[-1,-1,-1,-1],", 27) + "[31,0,1,512],[62,0,1,512],[-1,-1,1,-1],[93,0,1,512]]"
	if _, err := c.env().Commits.Do(t.Context(), store.Commit{Changes: []store.Change{
		store.PutRecord{Space: "usage-tenants", Key: "1", Value: []byte(dated(`{"name":"old","first":"M-28","last":"M-31"}`))},
		store.PutRecord{Space: "usage-months", Key: month + "/1", Value: []byte(days)},
	}}); err != nil {
		t.Fatal(err)
	}
	c.ok(c.token, "create /prices/standard price-list", "currency=USD", "fee=31", dated("prices=2 per device; 3 per device from M-30; 31 per GiB"))

	const name = "old (removed M-31),"
	c.reportShows(c.token, dated(name+"M-28 to M-31,4,1,62,0,1,512,partial\n\"# Incomplete"), "type=usage", "period="+month)
	c.reportShows(c.token, dated(name+"M-30,1,1,,,1,,no data\n"), "type=usage", "period="+month, "step=day", "timezone=Pacific/Auckland")
	c.reportShows(c.token, dated(name+"Devices,M-28 to M-29,3,device-month,2.00,6.00,USD,complete\n"+
		name+"Devices,M-30 to M-31,3,device-month,3.00,9.00,USD,partial\n"+
		name+"Storage,M-28 to M-31,0.048387,GiB-month,31.00,1.50,USD,partial\n"+
		name+"Fixed fee,M-28 to M-31,0.129032,month,31.00,4.00,USD,complete\n"+
		name+"Subtotal,,,,,20.50,USD,partial\n"+
		"Total,,,,,,20.50,USD,partial\n"), "type=usage", "period="+month, "prices=/prices/standard")

	c.ok(c.token, "create /reports/bill usage-report", "period="+month, "prices=/prices/standard", "format=csv")
	id := c.ok(c.token, "call /reports/bill:store")["id"]
	c.ok(c.token, "call /reports/bill:download", "id="+id)
}
