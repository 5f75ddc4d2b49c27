package server

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history/archive"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"
)

// loggerDay is when the readings of a logger begin.
var loggerDay = time.Now().Add(-5 * 24 * time.Hour).Truncate(24 * time.Hour)

func loggerProfile(keys string) string {
	return "kind: push\noptions: {time: $.ts}\npoints:\n  amount: {path: $.v, " + keys + "}\n"
}

// sendAmounts pushes a message with a value for each of some times.
func sendAmounts(t *testing.T, n *Node, device string, value any, times ...time.Time) {
	t.Helper()
	var message string
	for _, at := range times {
		message += fmt.Sprintf(`{"ts":%d,"v":%v}`+"\n", at.Unix(), value)
	}
	q := router.Request{Op: controller.OpCall, Path: model.MustPath(device), Name: "push", Arguments: []model.Argument{{Name: "payload", Value: model.String(message)}}}
	waittest.Until(t, "the message is taken", func() bool {
		_, err := n.Router().Execute(t.Context(), administrator, q)
		return err == nil || value == `"typo"`
	})
}

// loggerQuarters returns the ends of the quarter hours of loggerDay from one number to another.
func loggerQuarters(first, last int) (times []time.Time) {
	for i := first; i <= last; i++ {
		times = append(times, loggerDay.Add(time.Duration(i)*15*time.Minute))
	}
	return times
}

// waitForAmount waits for the value of a query, followed by the reasons of its gaps.
func waitForAmount(t *testing.T, n *Node, text string, at time.Time, want string) {
	t.Helper()
	var got string
	defer func() {
		if got != want {
			t.Logf("it is %q", got)
		}
	}()
	waittest.Until(t, text+" is "+want, func() bool {
		answer := queryAt(t, n, administrator, text, at)
		got = ""
		for _, s := range answer.GetSeries() {
			got += fmt.Sprintf("%.6g", s.GetValues()[0])
		}
		for _, g := range answer.GetGaps() {
			got += " " + g.GetReason()
		}
		return got == want
	})
}

func TestCorrectionsReachCopiesAndSinks(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, region, site, dir := makeNode(t, "hq"), makeNode(t, "region"), makeNode(t, "site"), t.TempDir()
	createFromText(t, site.Node, "/profiles/logger", "device-profile", "source="+loggerProfile("type: int64"))
	createFromText(t, site.Node, "/devices/m", "push", "profile=logger")
	linkUp(site, region, "site", "/site", "view")
	linkUp(region, hq, "region", "/region", "view")
	sums := func(want string) {
		t.Helper()
		for _, text := range []string{"sum_over_time(amount[1d])", "sum(sum_over_time(amount[1d]))"} {
			waitForAmount(t, hq.Node, text, loggerDay.Add(24*time.Hour), want)
		}
	}
	edit := func(keys string) {
		t.Helper()
		at := model.MustPath("/region/site/devices/m")
		before, _ := hq.Tree().Lookup(at)
		site.set("/profiles/logger", "source", model.String(loggerProfile(keys)))
		waittest.Until(t, "the point has "+keys, func() bool {
			after, _ := hq.Tree().Lookup(at)
			return after.Schema.Hash != before.Schema.Hash
		})
	}

	sendAmounts(t, site.Node, "/devices/m", 10, loggerQuarters(1, 96)...)
	sums("960")
	createFromText(t, hq.Node, "/history/copy", "history-copy", "variables=amount", "every=100ms")
	createFromText(t, hq.Node, "/sinks/files", "parquet-sink", "data=history", "directory="+dir, "variables=amount", "every=100ms", "start=oldest")
	hasRow := func(row string) func() bool {
		return func() bool {
			return strings.Contains(strings.Join(sinkRows(t, dir, "files", "reason", "text"), "\n"), row)
		}
	}
	waitComplete(t, hq.Node, "/history/copy", time.Now())
	waittest.Until(t, "the sink has the day", hasRow("10"))

	sendAmounts(t, site.Node, "/devices/m", 11, loggerQuarters(1, 96)...)
	sendAmounts(t, site.Node, "/devices/m", `"typo"`, loggerQuarters(5, 5)...)
	sums("1056")
	waittest.Until(t, "the sink withdraws the wrong values", hasRow("withdrawn"))

	edit("type: float64, unit: kWh")
	sums("1056")
	createFromText(t, site.Node, "/history/was-wh", "history-unit", "paths=/devices/m", "variables=amount", "recorded_as=none", "unit=Wh")
	sums("1.056")
	sendAmounts(t, site.Node, "/devices/m", 0.511, loggerQuarters(7, 7)...)
	edit("type: int64, unit: kWh")
	sums("1.556")

	waittest.Until(t, "the declared unit is announced", func() bool {
		revisions, _ := site.history.Archive().Revisions(t.Context(), 0, 100)
		return slices.ContainsFunc(revisions, func(r archive.Revision) bool { return r.From == 1 })
	})
	waitComplete(t, hq.Node, "/history/copy", time.Now())
	site.stop()
	sums("1.556")
}

func TestCurrentReadingIsCountedOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "site")
	createFromText(t, n.Node, "/profiles/logger", "device-profile", "source="+loggerProfile("unit: kWh"))
	createFromText(t, n.Node, "/devices/m", "push", "profile=logger")
	createFromText(t, n.Node, "/history/totals", "history-policy", "expect_corrections=true")
	for i, at := range []time.Time{time.Now().Add(-time.Minute), time.Now().Add(2 * time.Second)} {
		for _, v := range []int{10, 11, 11} {
			sendAmounts(t, n.Node, "/devices/m", v, at)
			waitForAmount(t, n.Node, "sum_over_time(amount[1h])", at.Add(2*time.Minute), fmt.Sprint(11*i+v))
			waitForAmount(t, n.Node, "amount", at.Add(2*time.Minute), fmt.Sprint(v))
		}
	}
}

func TestSumOverAHoleSaysSo(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	linkUp(site, hq, "site", "/site", "view")
	createFromText(t, site.Node, "/profiles/logger", "device-profile", "source="+loggerProfile("unit: kWh"))
	createFromText(t, site.Node, "/history/rare", "history-policy", "paths=/devices/rare", "expected_interval=15m")
	for name, c := range map[string]struct {
		times           []time.Time
		hold, sum, mean string
	}{
		"whole":   {loggerQuarters(1, 96), "5m", "96", "1"},
		"holed":   {append(loggerQuarters(1, 24), loggerQuarters(73, 96)...), "5m", "48 no-data", "1 no-data"},
		"but-one": {append(loggerQuarters(1, 24), loggerQuarters(26, 96)...), "1h", "95 no-data", "1"},
		"morning": {loggerQuarters(1, 48), "5m", "48 no-data", "1 no-data"},
		"evening": {loggerQuarters(49, 96), "5m", "48 no-data", "1"},
		"rare":    {loggerQuarters(96, 96), "5m", "1 no-data", "1"},
	} {
		createFromText(t, site.Node, "/devices/"+name, "push", "profile=logger", "stale_after="+c.hold)
		sendAmounts(t, site.Node, "/devices/"+name, 1, c.times...)
		day, end := `amount{path="/site/devices/`+name+`"}[1d]`, loggerDay.Add(24*time.Hour)
		waitForAmount(t, hq.Node, "sum_over_time("+day+")", end, c.sum)
		waitForAmount(t, hq.Node, "sum(sum_over_time("+day+"))", end, c.sum)
		waitForAmount(t, hq.Node, "avg_over_time("+day+")", end, c.mean)
	}
}

func TestDeclaredUnitReachesTheOldPartOfACopy(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	createFromText(t, site.Node, "/profiles/logger", "device-profile", "source="+loggerProfile("unit: kWh"))
	createFromText(t, site.Node, "/devices/m", "push", "profile=logger")
	linkUp(site, hq, "site", "/site", "view")
	old, recent := loggerDay.Add(-20*24*time.Hour), loggerDay
	sendAmounts(t, site.Node, "/devices/m", 2000, old, recent)
	createFromText(t, hq.Node, "/history/copy", "history-copy", "variables=amount", "every=100ms")
	waitComplete(t, hq.Node, "/history/copy", time.Now())
	expire := func(at time.Time) {
		waittest.Until(t, "the sample has expired", func() bool {
			return queryAt(t, site.Node, administrator, "amount", at.Add(time.Second)).GetEstimated()
		})
	}
	copied := func(at time.Time, want string) {
		t.Helper()
		c, _ := hq.Tree().Lookup(model.MustPath("/site/devices/m"))
		key := archive.KeyOf(&c, &c.Schema.Variables[c.Schema.VariableIndex("amount")])
		waittest.Eventually(t, func() error {
			result, err := hq.history.Archive().Read(t.Context(), key, archive.Range{From: at.UnixMilli(), Until: at.UnixMilli() + 1, Limit: 10})
			if err != nil || len(result.Points) == 0 {
				return fmt.Errorf("no point: %w", err)
			}
			p := result.Points[len(result.Points)-1]
			got := fmt.Sprint(p.Number(key.Type))
			if p.IsGap() {
				_, got = p.Quality()
			}
			if got != want {
				return fmt.Errorf("the copy has %s, want %s", got, want)
			}
			return nil
		})
	}
	createFromText(t, site.Node, "/history/short", "history-policy", "retention=336h")
	expire(old)

	until := "until=" + recent.Add(time.Hour).Format(time.RFC3339)
	createFromText(t, site.Node, "/history/was", "history-unit", "paths=/devices/m", "variables=amount", until, "unit=MWh")
	copied(recent, "2e+06")
	copied(old, "2e+06")
	site.set("/history/was", "unit", model.String("Wh"))
	copied(recent, "2")
	copied(old, "2")

	// The copy got this value converted, and the owner cannot send it again.
	site.set("/history/short", "retention", model.Duration(time.Hour))
	expire(recent)
	site.set("/history/was", "unit", model.String("MWh"))
	copied(old, "2e+06")
	copied(recent, "other-unit")
	createFromText(t, hq.Node, "/history/here", "history-unit", "paths=/site/**", "variables=amount", "since="+recent.Format(time.RFC3339), until, "unit=kWh")
	copied(recent, "2")
	hq.stop()
	hq.start("hq")
	copied(old, "2e+06")
}

// No reading is due at any time in such a series, so only the outage itself shows that one may be missing.
func TestSumOfAnIrregularSeriesWarnsOfAShortOutage(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "site")
	createFromText(t, n.Node, "/profiles/plain", "device-profile", "source=kind: push\npoints:\n  amount: {path: $.v}\n")
	createFromText(t, n.Node, "/profiles/timed", "device-profile", "source="+loggerProfile("unit: kg"))
	createFromText(t, n.Node, "/devices/plain", "push", "profile=plain")
	createFromText(t, n.Node, "/devices/timed", "push", "profile=timed")
	reasons := func(device string) (all []string) {
		for _, g := range queryAt(t, n.Node, administrator, `sum_over_time(amount{path="`+device+`"}[1m])`, time.Now()).GetGaps() {
			all = append(all, g.GetReason())
		}
		return all
	}
	send := func(amount int, sum string) {
		time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second))) // the sender's times are whole seconds
		for _, device := range []string{"/devices/plain", "/devices/timed"} {
			sendAmounts(t, n.Node, device, amount, time.Now())
			waittest.Until(t, "the sum is "+sum, func() bool {
				return strings.HasPrefix(summaryOf(queryAt(t, n.Node, administrator, `sum_over_time(amount{path="`+device+`"}[1m])`, time.Now())), sum)
			})
		}
	}

	send(1, "1")
	send(2, "3")
	if got := append(reasons("/devices/plain"), reasons("/devices/timed")...); got != nil {
		t.Errorf("without an outage, the gaps are %v", got)
	}
	n.stop()
	time.Sleep(time.Second)
	n.start("site")
	send(4, "7")
	for _, device := range []string{"/devices/plain", "/devices/timed"} {
		if got := reasons(device); !slices.Contains(got, "node-stopped") {
			t.Errorf("the gaps of %s are %v", device, got)
		}
	}
}

func TestSumOfAnIrregularSeriesWarnsOfALostConnection(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	broker, n, address := makeNode(t, "broker"), makeNode(t, "site"), porttest.Reserve(t)
	createFromText(t, broker.Node, "/devices/broker", "mqtt-broker", "listen="+address, "anonymous_user=admin")
	createFromText(t, n.Node, "/profiles/scale", "device-profile", "source=kind: mqtt\npoints:\n  amount: {topic: scale, type: float64}\n")
	createFromText(t, n.Node, "/devices/scale", "mqtt", "url=mqtt://"+address, "profile=scale", "poll_interval=100ms")
	warnings := func(amount string) []string {
		waittest.Eventually(t, func() error {
			conn, err := net.Dial("tcp", address)
			if err != nil {
				return err
			}
			defer conn.Close()
			c := paho.NewClient(paho.ClientConfig{Conn: packets.NewThreadSafeConn(conn)})
			if _, err = c.Connect(t.Context(), &paho.Connect{CleanStart: true}); err == nil {
				_, err = c.Publish(t.Context(), &paho.Publish{Topic: "scale", Payload: []byte(amount), QoS: 1, Retain: true})
			}
			return err
		})
		waittest.Until(t, amount+" is recorded", func() bool {
			return strings.HasPrefix(summaryOf(queryAt(t, n.Node, administrator, "amount", time.Now())), amount)
		})
		return queryAt(t, n.Node, administrator, "sum_over_time(amount[1m])", time.Now()).GetWarnings()
	}

	if got := warnings("1"); len(got) > 0 {
		t.Errorf("without an outage, the warnings are %q", got)
	}
	broker.set("/devices/broker", "enabled", model.Bool(false))
	n.waits("/devices/scale:state", func(v string) bool { return !strings.HasPrefix(v, "ok") })
	broker.set("/devices/broker", "enabled", model.Bool(true))
	if got := warnings("2"); len(got) == 0 {
		t.Error("the sum does not warn of the outage")
	}
}
