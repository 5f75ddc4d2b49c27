package topologies

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// darkSites has berlin and bonn two tiers below hq, and oslo one.
const darkSites = `
network: dark
nodes: {hq: {}, north: {}, berlin: {}, bonn: {}, oslo: {}}
links:
  - {provider: north, consumer: hq, dials: provider, export: {paths: ["/**"], right: view}, mount: /north, events: none}
  - {provider: berlin, consumer: north, dials: provider, export: {paths: ["/**"], right: view}, mount: /sites/berlin, events: none}
  - {provider: bonn, consumer: north, dials: provider, export: {paths: ["/**"], right: view}, mount: /sites/bonn, events: none}
  - {provider: oslo, consumer: hq, dials: provider, export: {paths: ["/**"], right: view}, mount: /sites/oslo, events: none}
`

// inDarkSites runs f while each site has a device with the variable load, which is 10.
func inDarkSites(t *testing.T, f func(n *alertNetwork)) {
	t.Helper()
	t.Parallel()
	inNetworkOf(t, darkSites, func(n *alertNetwork) {
		for _, site := range []string{"berlin", "bonn", "oslo"} {
			n.create(site, "/devices/app", "push", "stale_after=1h")
			n.setLoad(site, "10")
		}
		for _, node := range []string{"hq", "north"} {
			n.create(node, "/metrics/recorded", "metrics-receiver", "stale_after=30s")
		}
		time.Sleep(2 * time.Minute)
		f(n)
	})
}

func (n *alertNetwork) pushLoad(site, value string) error {
	_, err := n.at(site).Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/devices/app", Function: "push", Texts: map[string]string{"payload": `{"load": ` + value + `}`}})
	return err
}

func (n *alertNetwork) setLoad(site, value string) {
	n.Helper()
	n.must(n.pushLoad(site, value))
}

// breakLoad makes the variable bad.
func (n *alertNetwork) breakLoad(site string) {
	n.Helper()
	if err := n.pushLoad(site, `"broken"`); !strings.Contains(fmt.Sprint(err), "now bad: load") {
		n.Fatal(err)
	}
}

// loadBySite has the label site, and job, which berlin and bonn share.
const loadBySite = `sum by (site, job) (label_replace(label_replace(load, "site", "$1", "node", "(.*)"), "job", "$1", "node", "(.).*"))`

// record creates a model with recording rules, each of which is NAME = QUERY.
func (n *alertNetwork) record(node, name string, rules ...string) {
	n.Helper()
	table := "name,query,labels\n"
	for _, rule := range rules {
		metric, query, _ := strings.Cut(rule, " = ")
		table += metric + `,"` + strings.ReplaceAll(query, `"`, `""`) + "\",\n"
	}
	n.create(node, "/models/"+name, "model", "records="+table, "receiver=/metrics/recorded", "interval=5s")
}

// expectSeries lets time pass, and compares the results of queries at hq. A result lists the series
// by site or job, and ends in ? if the answer says that it lacks something.
func (n *alertNetwork) expectSeries(after time.Duration, want map[string]string) {
	n.Helper()
	time.Sleep(after)
	for query, result := range want {
		answer, err := n.at("hq").Queries.Query(n.Context(), &apiv1.QueryRequest{Query: query})
		n.must(err)

		var got []string
		for _, s := range answer.GetSeries() {
			got = append(got, fmt.Sprint(cmp.Or(s.GetLabels()["site"], s.GetLabels()["job"]), "=", s.GetValues()[0]))
		}
		slices.Sort(got)
		if answer.GetIncomplete() {
			got = append(got, "?")
		}
		if strings.Join(got, " ") != result {
			n.Errorf("%s is %q, want %q; %q", query, got, result, answer.GetWarnings())
		}
	}
}

// expectStates lets time pass, and compares the active alerts at hq in any order.
func (n *alertNetwork) expectStates(after time.Duration, want ...string) {
	n.Helper()
	time.Sleep(after)
	var got []string
	for _, a := range n.alerts("hq") {
		if a.GetActive() {
			got = append(got, strings.TrimSuffix(strings.ReplaceAll(summary(a), " (from incomplete data)", ""), " [affects 1]"))
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		n.Fatalf("hq has\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func (n *alertNetwork) defineRule(name, query string) {
	n.Helper()
	n.create("hq", "/alerts/q-"+name, "alert", "query="+query, "alertname="+name, "every=5s", "message="+name+"{labels.site}")
}

const berlinIsDown = "the link to berlin is down"

func TestDarkSiteHoldsBackOnlyTheSeriesThatDependOnIt(t *testing.T) {
	needs.Time(t)
	inDarkSites(t, func(n *alertNetwork) {
		n.record("hq", "chain", "r:site = "+loadBySite, "r:job = sum by (job) (r:site)", "r:all = sum(r:job)", "r:direct = sum(load)",
			"r:top = topk by (job) (1, r:site + (r:site{site='berlin'} or r:site * 0))", "r:share = r:site / on (job) group_left r:job",
			"r:unless = r:site unless on (job) r:site{site='berlin'}", "r:or = r:site{site='berlin'} or on (job) r:site",
			"r:high = r:site > 50", "r:many = count(r:high)", "r:last = r:site or r:last")
		n.create("hq", "/models/formulas", "model", `formulas=all = promql("sum(r:site)")`+"\n"+`oslo = promql("r:site{site='oslo'}")`)
		healthy := map[string]string{
			"r:site": "berlin=10 bonn=10 oslo=10", "r:job": "b=20 o=10", "r:all": "=30", "r:direct": "=30", "r:top": "berlin=20 oslo=10",
			"r:share": "berlin=0.5 bonn=0.5 oslo=1", "r:unless": "oslo=10", "r:or": "berlin=10 oslo=10", "r:last": "berlin=10 bonn=10 oslo=10",
		}
		n.expectSeries(20*time.Second, healthy)

		n.Cut("berlin", "north")
		n.setLoad("oslo", "60")
		n.setLoad("bonn", "20")
		dark := map[string]string{
			"r:site": "bonn=20 oslo=60 ?", "r:site{site='oslo'}": "oslo=60", "r:job": "o=60 ?", "r:all": "?", "r:direct": "?", "r:top": "oslo=60 ?",
			"r:share": "oslo=1 ?", "r:unless": "oslo=60 ?", "r:or": "oslo=60 ?", "r:high": "oslo=60 ?", "r:many": "?",
		}
		n.expectSeries(time.Minute, dark)
		n.expectQualities(map[string]string{"all": "uncertain", "oslo": "good"})

		// These have no past, but the labels of the missing series follow from the rule.
		n.record("hq", "late", "late:site = "+loadBySite, "late:all = sum(late:site)")
		n.create("hq", "/models/late-formulas", "model", `formulas=all = promql("late:all")`)
		dark["late:site"], dark["late:all"] = "bonn=20 oslo=60 ?", "?"
		n.expectSeries(20*time.Second, dark)

		n.restart("hq")
		n.expectSeries(3*time.Minute, dark)
		n.expectStates(0, berlinIsDown)

		n.Heal("berlin", "north")
		n.setLoad("oslo", "10")
		n.setLoad("bonn", "10")
		healthy["late:all"] = "=30"
		n.expectSeries(2*time.Minute, healthy)
		n.expectQualities(map[string]string{"all": "good", "oslo": "good"})
	})
}

func (n *alertNetwork) expectQualities(want map[string]string) {
	n.Helper()
	for name, quality := range want {
		r, err := n.at("hq").Tree.Get(n.Context(), &apiv1.GetRequest{Address: "/models/formulas:" + name})
		n.must(err)
		if r.GetQuality() != quality {
			n.Errorf("%s is %v, want %s", name, r, quality)
		}
	}
}

// TestRegionHoldsBackItsSeriesForTheTierAbove: hq reads only what north has recorded, and north answers.
func TestRegionHoldsBackItsSeriesForTheTierAbove(t *testing.T) {
	needs.Time(t)
	inDarkSites(t, func(n *alertNetwork) {
		n.record("north", "sites", "r:site = "+loadBySite)
		time.Sleep(10 * time.Second)
		n.record("hq", "total", "r:all = sum(r:site)", "r:twice = 2 * r:site")
		n.defineRule("total", "sum(r:site) > 15")
		n.expectStates(20*time.Second, "total")

		n.Cut("berlin", "north")
		dark := map[string]string{"r:all": "?", "r:twice": "bonn=20 ?"}
		n.expectSeries(2*time.Minute, dark)
		n.restart("north")
		n.expectSeries(3*time.Minute, dark)
		n.expectStates(0, berlinIsDown, "total [unknown]")

		n.Heal("berlin", "north")
		n.expectSeries(2*time.Minute, map[string]string{"r:all": "=20"})
		n.expectQueryAlerts(0, "total raised")
	})
}

func TestTierAboveMissesASeriesThatWasNeverRecorded(t *testing.T) {
	needs.Time(t)
	inDarkSites(t, func(n *alertNetwork) {
		n.Cut("berlin", "north")
		time.Sleep(time.Minute)
		n.record("north", "sites", "r:total = sum(load)", "r:node = sum by (node) (load)", "r:site = "+loadBySite, `r:berlin = sum(load{node="berlin"})`)
		time.Sleep(10 * time.Second)
		n.expectSeries(time.Minute, map[string]string{"r:total": "?", "r:berlin": "?", "sum(r:node)": "=10 ?", `r:node{node="bonn"}`: "=10", "r:site": "bonn=10 ?"})

		n.Heal("berlin", "north")
		n.expectSeries(2*time.Minute, map[string]string{"r:total": "=20", "r:berlin": "=10", "sum(r:node)": "=20"})
	})
}

func TestAlertsOfOtherSitesFireAndResolveWhileOneIsDown(t *testing.T) {
	needs.Time(t)
	for name, outage := range map[string]func(n *alertNetwork) []string{
		"site":   func(n *alertNetwork) []string { n.Cut("berlin", "north"); return []string{berlinIsDown} },
		"device": func(n *alertNetwork) []string { n.breakLoad("berlin"); return nil },
	} {
		t.Run(name, func(t *testing.T) {
			inDarkSites(t, func(n *alertNetwork) {
				n.record("hq", "sites", "r:site = "+loadBySite, "r:all = sum(r:site)")
				n.defineRule("direct", loadBySite+" > 50")
				n.defineRule("recorded", "r:site > 50")
				n.defineRule("total", "r:all > 100")
				n.defineRule("above", loadBySite+" > on (job) group_left 1.2 * avg by (job) ("+loadBySite+")")
				n.create("hq", "/alerts/q-plain", "alert", "query="+loadBySite+" > 50", "every=5s", "message=plain{labels.site}")
				n.setLoad("bonn", "90")
				n.expectStates(20*time.Second, "abovebonn", "directbonn", "plainbonn", "recordedbonn", "total")

				held := append(append([]string{"abovebonn [unknown]"}, outage(n)...), "total [unknown]")
				time.Sleep(time.Minute)
				n.setLoad("bonn", "10")
				n.expectStates(20*time.Second, held...)

				n.setLoad("oslo", "60")
				n.expectStates(20*time.Second, slices.Insert(slices.Clone(held), 1, "directoslo", "plainoslo", "recordedoslo")...)
				n.restart("hq")
				time.Sleep(30 * time.Second)
				n.setLoad("oslo", "10")
				n.expectStates(20*time.Second, held...)

				n.Heal("berlin", "north")
				n.setLoad("berlin", "10")
				n.expectStates(2 * time.Minute)
			})
		})
	}
}

// TestTotalWithoutAFailedDeviceIsMarkedAndStillAlerts, also at the tier above the rule.
func TestTotalWithoutAFailedDeviceIsMarkedAndStillAlerts(t *testing.T) {
	needs.Time(t)
	inDarkSites(t, func(n *alertNetwork) {
		n.record("north", "sites", "r:site = "+loadBySite)
		time.Sleep(10 * time.Second)
		n.record("hq", "total", "r:all = sum(r:site)", "r:bonn = sum(r:site{site='bonn'})")
		n.defineRule("total", "r:all > 50")
		n.expectSeries(20*time.Second, map[string]string{"r:all": "=20"})

		n.breakLoad("berlin")
		n.setLoad("bonn", "60")
		n.expectSeries(2*time.Minute, map[string]string{"r:all": "=60 ?", "r:bonn": "=60"})
		n.expectStates(0, "total")

		n.setLoad("berlin", "10")
		n.expectSeries(20*time.Second, map[string]string{"r:all": "=70"})
	})
}

func TestAbsenceOfADarkSiteHasItsLinkAsRootCause(t *testing.T) {
	needs.Time(t)
	inDarkSites(t, func(n *alertNetwork) {
		n.record("hq", "sites", "r:site = "+loadBySite)
		time.Sleep(10 * time.Second)
		n.defineRule("berlin", `absent(load{node="berlin"}) or `+loadBySite+` > 50`)
		n.defineRule("oslo", `absent_over_time(load{node="oslo"}[2h])`)
		n.defineRule("recorded", `absent(r:site{site="berlin"})`)
		n.defineRule("total", `sum(load) > 50`)
		n.expectStates(20 * time.Second)

		n.Cut("berlin", "north")
		n.must(n.Kill("oslo"))
		for range 120 {
			time.Sleep(time.Second / 2)
			for _, a := range n.alerts("hq") {
				if strings.HasPrefix(a.GetDefinition(), "/alerts/q-") && a.GetSuppressed() == "" {
					n.Fatalf("%s is announced", summary(a))
				}
			}
		}

		n.setLoad("bonn", "60")
		want := []string{"berlin [root-cause]", "berlinbonn", "oslo [root-cause]", "recordedberlin [root-cause]", berlinIsDown, "the link to oslo is down", "total"}
		n.expectStates(time.Minute, want...)
		n.restart("hq")
		n.expectStates(30*time.Second, append(slices.Clone(want[:6]), "total [unknown]")...)
		n.expectStates(3*time.Minute, want...)
	})
}

// TestOutageWithAbsentSeriesIsOneNotification, also when the site returns before its series do, and
// however rarely the query runs.
func TestOutageWithAbsentSeriesIsOneNotification(t *testing.T) {
	needs.Time(t)
	paging(t, "", nil, func(n *alertNetwork, r *toldReceiver) {
		n.create("berlin", "/devices/app", "push", "stale_after=30s", "offline_after=1h")
		n.setLoad("berlin", "1")
		time.Sleep(5 * time.Second)
		up := n.get("north", "/links/berlin:state")
		n.must(n.Kill("berlin"))
		n.defineQueries("1h", map[string]string{"absent": `absent(load{node="berlin"})`, "range": `absent_over_time(load{node="berlin"}[2m])`})
		r.expect(n, 3*time.Minute, "raised the link to berlin is down connecting")
		n.expectQueryAlerts(0, "absent raised", "range raised")

		n.restart("berlin")
		for n.get("north", "/links/berlin:state") != up {
			time.Sleep(time.Second)
		}
		time.Sleep(25 * time.Second)
		n.setLoad("berlin", "1")
		r.expect(n, 3*time.Minute, "resolved the link to berlin is down "+fmt.Sprint(up))
		n.expectQueryAlerts(0, "absent cleared", "absent raised", "range cleared", "range raised")
	})
}

func TestAbsenceOfADeadDeviceHasItAsRootCause(t *testing.T) {
	needs.Time(t)
	inDarkSites(t, func(n *alertNetwork) {
		n.set("oslo", "/alerts/device-down:message", "{name} is down")
		n.create("oslo", "/devices/tank", "push", "stale_after=20s", "offline_after=20s", "poll_interval=2s", "timeout=1s")
		_, err := n.at("oslo").Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/devices/tank", Function: "push", Texts: map[string]string{"payload": `{"level": 1}`}})
		n.must(err)
		time.Sleep(5 * time.Second)
		n.defineRule("level", `absent(level)`)
		n.expectStates(10 * time.Second)
		n.expectStates(time.Minute, "level [root-cause]", "tank is down")
	})
}

// TestModelOfGoodInputsWaitsForThemAfterARestart, and then goes on without a site that stays away.
func TestModelOfGoodInputsWaitsForThemAfterARestart(t *testing.T) {
	needs.Time(t)
	inDarkSites(t, func(n *alertNetwork) {
		n.create("hq", "/models/formulas", "model", `formulas=all = sum(good("/**/devices/app/values:load"))`)
		n.create("hq", "/alerts/q-low", "alert", "watch=/models/formulas:all", "when=value < 25")
		time.Sleep(20 * time.Second)

		n.Cut("oslo", "hq")
		n.restart("hq")
		time.Sleep(40 * time.Second)
		n.Heal("oslo", "hq")
		n.expectQueryAlerts(3 * time.Minute)

		n.must(n.Kill("oslo"))
		n.restart("hq")
		n.expectQueryAlerts(3*time.Minute, "low raised")
	})
}
