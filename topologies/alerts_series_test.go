package topologies

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// expectCounts compares a range query, whose steps are a minute apart and end now, with a digit for
// each step. A dash is a step without a value.
func (n *alertNetwork) expectCounts(place, query, want string) (warnings string) {
	n.Helper()
	from := time.Now().Add(-time.Duration(len(want)-1) * time.Minute)
	answer, err := n.at(place).Queries.Query(n.Context(), &apiv1.QueryRequest{Query: query, From: from.Format(time.RFC3339Nano), Step: "1m"})
	n.must(err)

	got := []byte(strings.Repeat("-", len(want)))
	for _, s := range answer.GetSeries() {
		for i, at := range s.GetTimes() {
			got[(at-from.UnixMilli())/60_000] = '0' + byte(s.GetValues()[i])
		}
	}
	if string(got) != want {
		n.Errorf("%s as %s is %s, want %s", query, place, got, want)
	}
	if answer.GetIncomplete() != (len(answer.GetGaps()) > 0) {
		n.Errorf("%s as %s: %v", query, place, answer)
	}
	return strings.Join(answer.GetWarnings(), "\n")
}

func TestAlertsSeriesFollowsAlertsOfAllTiers(t *testing.T) {
	needs.Time(t)
	inIncidentNetwork(t, func(n *alertNetwork) {
		n.create("berlin", "/alerts/deep", "alert", "watch=/devices/vault:setpoint", "warning_at=50", "critical_at=70")
		minute := func(address, value string) {
			time.Sleep(30 * time.Second)
			n.set("berlin", address, value)
			time.Sleep(30 * time.Second)
		}
		minute("/devices/vault:setpoint", "10")
		minute("/devices/vault:setpoint", "60")
		minute("/devices/vault:setpoint", "80")
		minute("/devices/pump:step", "90")
		minute("/devices/vault:setpoint", "60")
		minute("/devices/vault:setpoint", "10")

		expectPast := func() {
			n.Helper()
			for query, want := range map[string]string{
				`count(ALERTS{alertstate="firing"})`:                                      "-11221",
				`count(ALERTS{alertname="deep",severity="critical"})`:                     "--11--",
				`ALERTS{alertname="deep",severity="warning"}`:                             "-1--1-",
				`ALERTS{node="berlin",path="/north/berlin/devices/pump"}`:                 "---111",
				`max_over_time(ALERTS{alertname="wet"}[5s])`:                              "---111",
				`max(max_over_time(ALERTS{severity="critical"}[90s]))`:                    "--111-",
				`count(ALERTS{alertname="wet"} offset 1m)`:                                "----11",
				`count({__name__=~"ALERTS|x"}) or count({alertname="wet"})`:               "------",
				`count(ALERTS{node="berlin"}) * count({__name__="ALERTS",node="berlin"})`: "-11441",
			} {
				n.omits(query, n.expectCounts("hq", query, want), "berlin", "north")
			}
			n.expectCounts("partial@hq", "count(ALERTS)", "---111")
			n.expectCounts("plumber@hq", "count(ALERTS)", "---111")
		}
		expectPast()
		n.acknowledgeAll("berlin") // which closes the alert that has cleared
		time.Sleep(time.Second)
		n.same("the open alerts", len(n.alerts("hq")), 1)
		expectPast()

		listed := func(place, target string) string {
			return n.expectHTTP(http.StatusOK, place, "GET /prometheus/api/v1/"+target, "")
		}
		since := fmt.Sprint("&start=", time.Now().Add(-time.Hour).Unix())
		n.contains("the names", listed("hq", "label/alertname/values?match[]=ALERTS"+since), `["deep","wet"]`)
		n.contains("the names now", listed("hq", "label/alertname/values?match[]=ALERTS"), `["wet"]`)
		n.contains("the labels", listed("hq", "labels?match[]=ALERTS"), `"alertstate"`)
		n.contains("the series", listed("hq", "series?match[]="+url.QueryEscape(`ALERTS{severity="critical"}`)+since), "vault")
		n.omits("a confined user's series", listed("partial@hq", "series?match[]=ALERTS"+since), "vault")
		n.omits("all names", listed("hq", "label/__name__/values"), "ALERTS")
		listed("hq", "metadata?match[]=ALERTS")
	})
}

func TestAlertsSeriesWarnsOfWhatIsNotKnown(t *testing.T) {
	needs.Time(t)
	inIncidentNetwork(t, func(n *alertNetwork) {
		n.flood("berlin", "pump")
		n.defineQueries("10s", map[string]string{"loop": "count(ALERTS) > 0"})
		time.Sleep(time.Minute)
		n.omits("a healthy network", n.expectCounts("hq", `count(ALERTS{node="berlin",alertstate="firing"})`, "1"), "incomplete")
		n.contains("any state", n.expectCounts("hq", `count(ALERTS{node="berlin"})`, "1"), "only those that are pending now")
		n.expectCounts("hq", `ALERTS{alertname="q-loop"}`, "--")
		n.contains("pending alerts", n.expectCounts("hq", `ALERTS{alertstate="pending"}`, "-"), "only those that are pending now")

		n.Cut("berlin", "north")
		time.Sleep(3 * time.Minute)
		n.contains("now", n.expectCounts("hq", `count(ALERTS{node="berlin"})`, "1"), "node berlin is unreachable")
		n.contains("the past", n.expectCounts("hq", `count(ALERTS{node="berlin"})`, "111"), "node berlin did not answer")
		n.omits("another node", n.expectCounts("hq", `count(ALERTS{node="hq"})`, "-"), "berlin")
		n.expectCounts("hq", `time() - timestamp(ALERTS{node="berlin"}) <= bool 60`, "111")
	})
}

func TestAlertsSeriesYieldsToAVariableWhileThatExists(t *testing.T) {
	needs.Time(t)
	inIncidentNetwork(t, func(n *alertNetwork) {
		n.flood("berlin", "pump")
		n.create("berlin", "/devices/panel", "push", "offline_after=0s")
		n.push("/devices/panel", `{"ALERTS": 7}`)
		time.Sleep(90 * time.Second)
		n.contains("the warning", n.expectCounts("hq", "sum(ALERTS)", "7"), "the alerts of this network are left out")

		n.remove("berlin", "/devices/panel")
		time.Sleep(45 * time.Second)
		n.expectCounts("hq", "sum(ALERTS)", "1")
		n.expectCounts("hq", "sum(ALERTS offset 1m)", "7")
	})
}
