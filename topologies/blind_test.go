package topologies

import (
	"context"
	"fmt"
	"maps"
	"math"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/devices/http"
	"banyan/devices/push"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

// coldRoom is a driver with one row for each probe, whose readings a test changes.
type coldRoom struct {
	mu     sync.Mutex // guards the rest
	probes map[string]devices.Update
	dead   bool
}

var (
	probeSchema = &model.Schema{Kind: "cold-room.probe", Variables: []model.Variable{{Name: "temperature", Type: model.TypeFloat64}}}
	noReading   = devices.Update{Quality: model.Quality{Level: model.Bad, Reason: model.ReasonUnsupported}}
)

func degrees(n float64) devices.Update { return devices.Update{Value: model.Float64(n)} }

func (*coldRoom) Schema() *model.Schema {
	return &model.Schema{Kind: "cold-room", Traits: model.Traits{Tenants: model.Refused}, Settings: []model.Setting{model.TextOption("probes", model.Plain, "Unused.")}}
}

func (r *coldRoom) Open(devices.Settings) (devices.Device, error) {
	return &coldRoomDevice{room: r, rows: devices.Rows{Segment: "probes", Label: "Probes"}}, nil
}

func (r *coldRoom) change(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

func (r *coldRoom) read(probe string, u devices.Update) { r.change(func() { r.probes[probe] = u }) }

type coldRoomDevice struct {
	devices.Device // it has no functions and nothing to write
	room           *coldRoom
	rows           devices.Rows
}

func (*coldRoomDevice) Close() error { return nil }

func (d *coldRoomDevice) Poll(_ context.Context, p devices.Publisher) error {
	var probes map[string]devices.Update
	var dead bool
	d.room.change(func() { probes, dead = maps.Clone(d.room.probes), d.room.dead })
	if dead {
		return model.Errorf(model.KindTimeout, "no answer")
	}

	var rows []devices.Row
	for name := range probes {
		rows = append(rows, devices.Row{Name: name, Schema: probeSchema})
	}
	to, err := d.rows.Place(p, rows)
	for i := range to {
		u := probes[rows[i].Name]
		u.Source = model.TimeOf(time.Now())
		to[i].Publish([]devices.Update{u})
	}
	return err
}

const coldTiers = `
network: cold
nodes:
  hq: {}
  berlin:
    devices:
      /devices/room: {kind: cold-room, poll_interval: 30s}
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/berlin, events: none}
users:
  hq:
    partial: [{pattern: "/sites/berlin/devices/room/probes/a/**", right: none}, {pattern: "/**", right: view}]
    neither: [{pattern: "/sites/berlin/devices/room/probes/**", right: none}, {pattern: "/**", right: view}]
`

const (
	probeA     = "/devices/room/probes/a:temperature"
	everyProbe = "/devices/room/probes/*:temperature"
	blindA     = "room: temperature of a has no reading, so its limit cannot raise an alert"
	onlyB      = "room: a limit on probes/b cannot raise an alert (further details are hidden)"
)

// inColdRoom runs f with a room at berlin whose probes a and b work, and whose probe c never has.
func inColdRoom(t *testing.T, f func(n *alertNetwork, room *coldRoom)) {
	t.Helper()
	room := &coldRoom{probes: map[string]devices.Update{"a": degrees(-20), "b": degrees(-20), "c": noReading}}
	inNetworkWith(t, coldTiers, room, func(n *alertNetwork) {
		n.set("berlin", "/alerts/device-down:message", "{name} is down")
		n.set("berlin", "/alerts/device-down:close_after", "0s")
		n.expect(time.Minute, "berlin")
		f(n, room)
	})
}

func inNetworkWith(t *testing.T, source string, driver devices.Driver, f func(n *alertNetwork)) {
	t.Helper()
	all := []devices.Driver{driver, push.Driver{}, http.Driver{}}
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)))
		topology, err := Check("test.yaml", []byte(source), all)
		if err != nil {
			t.Fatal(err)
		}
		s, err := Start(context.Background(), topology, Options{Dir: t.TempDir(), Drivers: all})
		if err != nil {
			t.Fatal(err)
		}
		n := &alertNetwork{t, s, map[string]*Client{}}
		defer func() {
			for _, c := range n.clients {
				c.Close()
			}
			if err := n.Close(); err != nil {
				t.Error(err)
			}
		}()
		f(n)
	})
}

// limit defines a critical limit at berlin, and lets it see its values.
func (n *alertNetwork) limit(name, watch string, more ...string) {
	n.Helper()
	n.create("berlin", "/alerts/"+name, "alert", append([]string{"watch=" + watch, "critical_at=-10"}, more...)...)
	time.Sleep(30 * time.Second)
}

func (n *alertNetwork) do(place, action string, a *apiv1.Alert) {
	n.Helper()
	_, err := n.act(place, &apiv1.ActOnAlertRequest{Id: a.GetId(), Action: action})
	n.must(err)
}

func TestBlindLimitIsOneAlertForItsDevice(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, room *coldRoom) {
		n.limit("warm", everyProbe)
		room.read("a", noReading)
		n.expect(4*time.Minute, "hq")
		a := n.expect(2*time.Minute, "hq", blindA)[0]
		n.expectSeverity(a, "error")
		n.expect(0, "partial@hq")

		n.do("hq", "acknowledge", a)
		room.read("b", degrees(math.NaN()))
		const both = "room: temperature of a has no reading and temperature of b is not a number, so their limits cannot raise an alert"
		n.expect(6*time.Minute, "hq", both)
		masked := n.expect(0, "partial@hq", onlyB)[0]
		n.omits("its record", fmt.Sprint(n.get("partial@hq", masked.GetContext()+":state")), "probes/a", "of a")
		n.expect(0, "neither@hq")
		n.contains("what hides it at release 0.6.0", fmt.Sprint(n.get("hq", masked.GetContext()+":state")), `"named":["/devices/room/probes/a","/devices/room/probes/b"]`)

		n.restart("berlin")
		n.same("the ID after a restart", n.expect(3*time.Minute, "berlin", both)[0].GetId(), a.GetId())
		room.read("b", degrees(-20))
		n.expect(time.Minute, "berlin", blindA)
		n.expect(0, "partial@hq")
		room.read("a", degrees(-20))
		n.expect(time.Minute, "berlin")
		if timeline := n.timeline("berlin", a.GetId()); !strings.Contains(timeline, "cleared") {
			n.Errorf("the timeline is %s", timeline)
		}
	})
}

func TestRouteAndExportGetTheBlindPartsThatTheyMaySee(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	routed, exported := newTold(t), newTold(t)
	const all = `{pattern: "/**", right: configure}`
	tiers := strings.Replace(coldTiers, "users:", `  - {provider: berlin, consumer: partner, dials: provider, export: {paths: ["/devices/room", "/devices/room/probes/b/**"], related: true, right: view}, mount: /berlin, events: none}
users:`, 1)
	tiers = strings.Replace(tiers, "  hq: {}", "  hq: {}\n  partner: {}", 1)
	tiers = strings.Replace(tiers, `{pattern: "/**", right: view}`, all, 1)
	room := &coldRoom{probes: map[string]devices.Update{"a": degrees(-20), "b": degrees(-20)}}
	inNetworkWith(t, tiers, room, func(n *alertNetwork) {
		n.create("hq", "/channels/hook", "webhook", "url="+routed.URL)
		n.create("partial@hq", "/routes/hook", "route", "channel=/channels/hook", "gather=0s")
		n.create("partner", "/channels/hook", "webhook", "url="+exported.URL)
		n.create("partner", "/routes/hook", "route", "channel=/channels/hook", "gather=0s")
		time.Sleep(time.Minute)
		n.limit("warm", everyProbe)

		room.read("a", noReading)
		room.read("b", noReading)
		a := n.expect(7*time.Minute, "partner", onlyB)[0]
		record := fmt.Sprint(n.get("partner", a.GetContext()+":state"))
		n.omits("the exported record", record, "probes/a", "of a")
		n.contains("the exported record", record, `"blinded":[{"definition":"/alerts/warm","path":"/devices/room/probes/b"`)
		routed.expect(n, 0, "raised "+onlyB)
		exported.expect(n, 0, "raised "+onlyB)

		n.restart("hq")
		room.read("a", degrees(-20))
		room.read("b", degrees(-20))
		routed.expect(n, 3*time.Minute, "resolved "+onlyB)
		exported.expect(n, 0, "resolved "+onlyB)
	})
}

func TestLimitIsBlindWithoutAnotherValueOfItsCondition(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, _ *coldRoom) {
		n.create("berlin", "/devices/pump", "push", "stale_after=25h", "offline_after=25h")
		n.push("/devices/pump", `{"flow": 5, "speed": 900}`)
		n.create("berlin", "/alerts/dry", "alert", "watch=/devices/pump/values:flow", "when=vars.speed > 100 && value < 10 && vars.speed < 500")
		n.expect(time.Minute, "berlin")
		n.push("/devices/pump", `{"flow": 5, "speed": null}`)
		time.Sleep(7 * time.Minute)
		n.contains("the alerts", fmt.Sprint(n.alerts("berlin")), "flow is judged with another value that is not good")
	})
}

func TestLossOfAValueCanBeAccepted(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, room *coldRoom) {
		n.limit("warm", probeA)
		room.read("a", noReading)
		n.do("hq", "clear", n.expect(6*time.Minute, "hq", blindA)[0])
		n.restart("berlin")
		n.expect(8*time.Minute, "berlin")
		n.expectHoles("hq", "/sites/berlin/devices/room", "watched", "hole blind-limit 1")

		room.read("a", degrees(-20))
		time.Sleep(time.Minute)
		room.change(func() { delete(room.probes, "a") })
		n.expect(6*time.Minute, "berlin", "room: temperature of a is gone, so its limit cannot raise an alert")
		n.remove("berlin", "/devices/room")
		n.expect(3*time.Minute, "berlin")
	})
}

func TestLossOfAHiddenLimitCannotBeAccepted(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, room *coldRoom) {
		n.limit("warm", probeA)
		room.read("a", noReading)
		a := n.expect(6*time.Minute, "hq", blindA)[0]
		n.set("hq", "/users/partial:rules", "pattern,right\n/sites/berlin/alerts/warm/**,none\n/**,operate")
		_, err := n.act("partial@hq", &apiv1.ActOnAlertRequest{Id: a.GetId(), Action: "clear"})
		n.contains("the refusal", fmt.Sprint(err), "needs operate on all of those")

		n.set("hq", "/users/partial:rules", `{"columns": [{"name": "pattern", "type": "string"}, {"name": "right", "type": "string"},
			{"name": "related", "type": "bool"}], "rows": [["/sites/berlin/devices/room/**", "operate", true]]}`)
		n.do("partial@hq", "clear", a)
	})
}

func TestDeviceWithAHiddenPartCannotBeRemapped(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, _ *coldRoom) {
		n.set("hq", "/users/partial:rules", "pattern,right\n/sites/berlin/devices/room/probes/b/**,none\n/**,configure")
		n.refusesSet("partial@hq", "/sites/berlin/devices/room:probes", "b as a", "configure on everything below it")
		n.set("partial@hq", "/sites/berlin/devices/room:poll_interval", "20s")
		n.set("hq", "/sites/berlin/devices/room:probes", "b as a")
	})
}

func TestWhatIsNoBlindLimit(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, room *coldRoom) {
		room.read("d", degrees(-20))
		room.read("e", degrees(-20))
		n.limit("optout", "/devices/room/probes/d:temperature", "report_blind=false")
		n.limit("missing", "/devices/room/probes/e:temperature", "missing_for=1m")
		n.limit("never", "/devices/room/probes/c:temperature")
		room.read("d", noReading)
		room.read("e", noReading)
		const missing = "no data from /devices/room/probes/e:temperature for 1m0s"
		n.expect(7*time.Minute, "berlin", missing)

		n.remove("berlin", "/alerts/missing")
		room.change(func() { room.probes = map[string]devices.Update{"a": degrees(-20), "b": degrees(-20)} })
		time.Sleep(time.Minute)
		n.limit("all", everyProbe)
		n.create("berlin", "/alerts/mean", "alert", "query=avg(temperature) > 0")
		time.Sleep(time.Minute)
		room.change(func() { delete(room.probes, "a") })
		n.expect(7*time.Minute, "berlin")

		room.change(func() { clear(room.probes) })
		n.expect(7*time.Minute, "berlin", "room: temperature of b is gone, so its limit cannot raise an alert")
		n.set("berlin", "/devices/room:enabled", "false")
		n.expect(time.Minute, "berlin")
	})
}

func TestQueryCanBeBlind(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, room *coldRoom) {
		n.create("hq", "/alerts/mean", "alert", "query=avg(temperature) > 0")
		time.Sleep(time.Minute)
		room.read("a", noReading)
		n.expectSeverity(n.expect(7*time.Minute, "hq", blindA)[0], "warning")
	})
}

func TestBlindLimitReachesThePeopleOfItsLimit(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	mail, program, everything := startMailbox(t), newTold(t), newTold(t)
	inColdRoom(t, func(n *alertNetwork, room *coldRoom) {
		for _, name := range []string{"cold", "all", "other"} {
			n.create("hq", "/channels/"+name, "email", "server="+mail.address, "tls=none", "from=hq@example.com", "to="+name+"@example.com", "title="+name+" {{.Event}} {{.Alert.Message}}")
		}
		n.create("hq", "/channels/program", "webhook", "url="+program.URL)
		n.create("hq", "/channels/everything", "webhook", "url="+everything.URL)
		n.create("hq", "/routes/cold", "route", "channel=/channels/cold,/channels/program", "definitions=/**/warm", "severity=critical", "gather=0s")
		n.create("hq", "/routes/all", "route", "channel=/channels/all,/channels/everything", "gather=0s")
		n.limit("other", "/devices/room/probes/b:temperature")
		n.create("hq", "/routes/other", "route", "channel=/channels/other", "definitions=/**/other")
		n.create("hq", "/tasks/any", "task", "script=pass", "on_alert=/**")
		n.create("berlin", "/tasks/events", "task", "script=pass", `on_event=name.startsWith("alert_")`)
		n.create("hq", "/tasks/named", "task", "script=pass", "on_alert=/**/blind-limit")
		n.limit("warm", probeA)
		runs := func(node, task string) any { return n.get(node, "/tasks/"+task+":succeeded_total") }
		expectMails := func(after time.Duration, want ...string) {
			n.Helper()
			time.Sleep(after)
			synctest.Wait()
			mail.mu.Lock()
			defer mail.mu.Unlock()
			got := map[string]bool{}
			for _, m := range mail.mails {
				got[m.Headers.Subject] = true
			}
			for _, subject := range want {
				if !got[subject] || len(mail.mails) != len(want) {
					n.Fatalf("the mails are %v, want %q", got, want)
				}
			}
			mail.mails = nil
		}

		room.read("a", noReading)
		expectMails(6*time.Minute, "cold raised "+blindA, "all raised "+blindA)
		everything.expect(n, 0, "raised "+blindA)
		n.same("the runs of the tasks", fmt.Sprint([]any{runs("hq", "any"), runs("berlin", "events"), runs("hq", "named")}), "[0 0 1]")
		room.read("a", degrees(-20))
		expectMails(time.Minute, "cold resolved "+blindA, "all resolved "+blindA)

		// Only the route that is not told of the outage is told what that means for its limit.
		n.remove("hq", "/routes/other")
		room.change(func() { room.dead = true })
		const cutOff = "room: its device is down, so its limits cannot raise an alert"
		expectMails(8*time.Minute, "all raised room is down", "cold raised "+cutOff)
		room.change(func() { room.dead = false })
		expectMails(5*time.Minute, "all resolved room is down", "cold resolved "+cutOff)

		n.create("berlin", "/maintenance/work", "maintenance", "paths=/devices/room", "until="+time.Now().Add(10*time.Minute).Format(time.RFC3339))
		room.read("a", noReading)
		n.expect(7*time.Minute, "hq", blindA+" [maintenance]")
		expectMails(4*time.Minute, "cold raised "+blindA, "all raised "+blindA)
		program.expect(n, 0, "")
		n.same("the failures of the program's channel", fmt.Sprint(n.get("hq", "/channels/program:failed")), "0")
	})
}

func TestDrillWarnsOfABlindLimit(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, room *coldRoom) {
		warns := func() bool {
			answer, err := n.callChecks("berlin", "drill", "path=/devices/room", "for=10s")
			n.must(err)
			return strings.Contains(answer.String(), "cannot raise an alert")
		}
		n.limit("warm", probeA)
		healthy := warns()
		room.read("a", noReading)
		time.Sleep(time.Minute)
		n.same("the warnings", fmt.Sprint(healthy, warns()), "false true")
	})
}

func TestFrozenValue(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, room *coldRoom) {
		n.create("berlin", "/devices/tank", "push", "stale_after=24h", "offline_after=0s")
		n.push("/devices/tank", `{"level": 1}`)
		n.create("berlin", "/alerts/tank", "alert", "watch=/devices/tank/values:level", "unchanged_for=3m", "close_after=0s")
		time.Sleep(2 * time.Minute)
		n.push("/devices/tank", `{"level": 2}`) // it reports only changes
		n.expect(2*time.Minute, "berlin")
		n.expect(2*time.Minute, "berlin", "/devices/tank/values:level has not changed for 3m0s; it is still 2")
		n.push("/devices/tank", `{"level": 3}`)
		n.expect(time.Second, "berlin")
		n.remove("berlin", "/alerts/tank")

		n.create("berlin", "/alerts/probe", "alert", "watch="+probeA, "unchanged_for=10m", "message=frozen")
		n.expect(7*time.Minute, "berlin")
		n.restart("berlin")
		n.expect(4*time.Minute, "berlin", "frozen")
	})
}

func TestAcknowledgementCoversTheFailureThatItSaw(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, _ *coldRoom) {
		n.create("berlin", "/devices/job", "push", "stale_after=25h", "offline_after=25h")
		run := func(after time.Duration, code int, want string) *apiv1.Alert {
			n.Helper()
			time.Sleep(after)
			n.push("/devices/job", fmt.Sprintf(`{"exit_code": %d}`, code))
			return n.expect(2*time.Second, "berlin", want)[0]
		}
		n.create("berlin", "/alerts/failed", "alert", "watch=/devices/job/values:exit_code", "when=value != 0", "message=code {value}", "notify_again_after=5m")

		n.do("berlin", "acknowledge", run(time.Second, 3, "code 3"))
		run(time.Minute, 3, "code 3 [admin@berlin]")
		n.do("berlin", "acknowledge", run(time.Minute, 12, "code 12"))
		n.expect(6*time.Minute, "berlin", "code 12 [admin@berlin]")
		run(0, 12, "code 12")
	})
}

func TestNewFailureOfAJobNotifiesAtMostHourly(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, _ *coldRoom) {
		n.create("berlin", "/devices/job", "push", "stale_after=25h", "offline_after=25h")
		run := func(message, want string) *apiv1.Alert {
			n.Helper()
			time.Sleep(time.Second)
			n.push("/devices/job", message)
			return n.expect(2*time.Second, "berlin", want)[0]
		}
		n.create("berlin", "/alerts/failed", "alert", "watch=/devices/job/values:*", "when=value != 0", "message=code {value}")

		n.do("berlin", "acknowledge", run(`{"level": 1}`, "code 1"))
		run(`{"level": 2}`, "code 1 [admin@berlin]") // a sensor's value
		n.push("/devices/job", `{"level": 0}`)

		n.do("berlin", "acknowledge", run(`{"exit_code": 3}`, "code 3"))
		n.do("berlin", "acknowledge", run(`{"exit_code": 12}`, "code 12"))
		run(`{"exit_code": 4}`, "code 12 [admin@berlin]")
		n.expect(61*time.Minute, "berlin", "code 4")
	})
}

func TestCoverageOfSilenceAndLongMaintenance(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, _ *coldRoom) {
		n.create("berlin", "/devices/tank", "push")
		n.push("/devices/tank", `{"level": -20}`)
		n.limit("low", "/devices/tank/values:level")
		n.expectHoles("hq", "/sites/berlin/devices/tank", "watched", "hole silence-unnoticed 1")
		n.set("berlin", "/alerts/low:missing_for", "1h")
		n.expectHoles("hq", "/sites/berlin/devices/tank", "watched", "")

		n.create("berlin", "/devices/site", "http", "url=http://127.0.0.1:1/", "body_contains=Welcome", "poll_interval=1h")
		n.expectHoles("hq", "/sites/berlin/devices/site", "watched", "")

		silent := n.coverage("hq", "/").Silent
		for name, days := range map[string]int{"short": 6, "long": 8} {
			n.create("berlin", "/maintenance/"+name, "maintenance", "paths=/devices/none", "until="+time.Now().AddDate(0, 0, days).Format(time.RFC3339))
		}
		time.Sleep(5 * time.Second)
		report, long := n.coverage("hq", "/"), ""
		for _, h := range report.Holes {
			if h.Cause == "long-maintenance" {
				long += h.Context
			}
		}
		n.same("the long windows, and the silent devices", fmt.Sprint(long, report.Silent), fmt.Sprint("/sites/berlin/maintenance/long", silent))
	})
}
