package message

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

var outageBegan = time.Date(2026, 1, 5, 3, 0, 0, 0, time.UTC)

func listed(label, event, severity, text string, changes ...func(*Alert)) Alert {
	a := Alert{
		ID: "id-" + label, Path: "/devices/" + label, Node: "berlin", Site: "Berlin", Label: label, Event: event, Severity: severity, Message: text,
		Since: outageBegan, Ended: outageBegan.Add(time.Minute), Active: !IsEnd(event),
	}
	for _, change := range changes {
		change(&a)
	}
	return a
}

func missed(a *Alert)    { a.Missed = true }
func restarted(a *Alert) { a.Restart = true }
func ofState(a *Alert)   { a.Variable = "state" }

func summaryOf(back []Return, alerts ...Alert) *Notification {
	n := &Notification{Event: EventDigest, Time: outageBegan, Sender: "hq", Summary: &Summary{Back: back}, Alerts: alerts}
	return Wording{console: "https://hq.example.com"}.RenderOrDefault(n)
}

func TestSummaryOfAnOutage(t *testing.T) {
	t.Parallel()
	n := summaryOf([]Return{{Name: "Berlin", Link: true, Since: outageBegan, Ended: outageBegan.Add(42 * time.Minute)}},
		listed("sw7", EventRaised, "error", "sw7 is down"),
		listed("oven", EventKnown, "warning", "oven is hot"),
		listed("cellar", EventResolved, "critical", "smoke in the <cellar>", missed),
		listed("sw1", EventResolved, "error", "sw1 is down", missed, ofState),
		listed("ups", EventResolved, "critical", "ups runs on battery"),
		listed("sw1", EventRaised, "warning", "sw1 has restarted", restarted),
	)

	const title = "[ERROR] new: Berlin: sw7 is down; the link to Berlin is back after 42 min; still active: Berlin: oven is hot; came and went: Berlin: smoke in the <cellar>"
	const end = `Came and went (1)

critical: Berlin: smoke in the <cellar>; lasted 1 min from 2026-01-05 03:00:00 UTC
  https://hq.example.com/#/alert?id=id-cellar

Ended (1)

resolved (critical): Berlin: ups runs on battery; lasted 1 min from 2026-01-05 03:00:00 UTC

Restarted (1)

Berlin / sw1`
	if n.Title != title || !strings.HasSuffix(n.Text, end) || !n.Urgent() {
		t.Errorf("got %s\n%s", n.Title, n.Text)
	}
	if page := HTML(n); strings.Contains(page, "<cellar>") || !strings.Contains(page, "was down for 42 min") || !strings.Contains(page, "Restarted (1)") {
		t.Errorf("got %s", page)
	}
}

func TestTitlesOfSummaries(t *testing.T) {
	t.Parallel()
	ended := listed("sw1", EventResolved, "error", "sw1 is down")
	down := listed("sw1", EventRaised, "error", "sw1 is down", func(a *Alert) { a.Occurrences = 5 })
	device := Return{Name: "sw1", Site: "Berlin", Since: outageBegan, Ended: outageBegan.Add(time.Hour)}
	settledDown := Return{Name: "sw1", Site: "Berlin", Drops: 5, Down: true}

	twice, late := device, device
	twice.Earlier, twice.Between = 1, 10*time.Minute
	late.Since, late.Ended = device.Ended, device.Ended.Add(time.Minute)
	again := Return{Name: "sw1", Site: "Berlin", Down: true, Again: outageBegan}
	settled := listed("oven", EventResolved, "warning", "oven is hot", func(a *Alert) { a.Settled = true })

	for want, n := range map[string]*Notification{
		"[RECOVERED] Berlin / r1 is back after 1 h, and had cut off 8 devices": summaryOf([]Return{
			{Name: "r1", Site: "Berlin", Since: device.Since, Ended: device.Ended, Behind: 8}, {Name: "east", Site: "Berlin", Behind: 3, Nested: true},
		}, ended),
		"[RECOVERED] Berlin / sw1 is back after 1 h":                            summaryOf([]Return{device}, ended),
		"[RECOVERED] 2 devices at Berlin are back after up to 1 h":              summaryOf([]Return{device, device}, ended),
		"[ERROR] Berlin / sw1 has stopped flapping, and is down":                summaryOf([]Return{settledDown}, down),
		"[ERROR] Berlin / sw1 is down again":                                    summaryOf([]Return{again}, down),
		"[SUMMARY] stopped flapping, and resolved: Berlin: oven is hot":         summaryOf(nil, settled),
		"[RECOVERED] 2 devices at Berlin are back after up to 50 min":           summaryOf([]Return{twice, late}, ended),
		"[RECOVERED] Berlin / sw1 is back after 2 outages":                      summaryOf([]Return{twice}, ended),
		"[SUMMARY] restarted: Berlin: sw2 has restarted":                        summaryOf(nil, listed("sw2", EventRaised, "warning", "sw2 has restarted", restarted)),
		"[SUMMARY] ended: Berlin: sw1 is down (+1)":                             summaryOf(nil, ended, ended),
		"[ERROR] ended: Berlin: sw1 is down; still active: Berlin: sw7 is down": summaryOf(nil, listed("sw7", EventKnown, "error", "sw7 is down"), ended),
	} {
		if n.Title != want {
			t.Errorf("got %q, want %q", n.Title, want)
		}
	}
}

func TestChatGetsEverySectionOfALongSummary(t *testing.T) {
	t.Parallel()
	var alerts []Alert
	for i := range 200 {
		alerts = append(alerts, listed(fmt.Sprint("sw", i), EventRaised, "warning", "a port is down", func(a *Alert) { a.Labels = map[string]string{"check": "port-down"} }))
	}
	alerts = append(alerts, listed("ups", EventRaised, "warning", "ups runs on battery"), listed("ulm", EventKnown, "critical", "ulm is down"),
		listed("cellar", EventResolved, "critical", "smoke", missed), listed("sw1", EventRaised, "warning", "sw1 has restarted", restarted))

	text := FitWithTitle(summaryOf(nil, alerts...), 2000)
	for _, want := range []string{"New (201)", "ups runs on battery", " more\n", "critical: Berlin: ulm is down", "Came and went (1)", "Restarted (1)\nBerlin / sw1"} {
		if !strings.Contains(text, want) || len(text) > 2000 {
			t.Fatalf("%d bytes lack %q:\n%s", len(text), want, text)
		}
	}
}

func TestEndOfAnAlertThatWasCriticalSaysSo(t *testing.T) {
	t.Parallel()
	a := listed("oven", "", "warning", "oven is at 75")
	a.Value, a.Current, a.Limit, a.Announced = "75", "0", "value >= 70", []string{"critical"}
	text := Wording{}.RenderOrDefault(&Notification{Event: EventResolved, Alerts: []Alert{a}}).Text
	if !strings.Contains(text, "it was sent as critical") || !strings.Contains(text, "0 now, 75 when it became warning") {
		t.Error(text)
	}
}

func TestManyRestartsAreOneLine(t *testing.T) {
	t.Parallel()
	var alerts []Alert
	for i := range 12 {
		alerts = append(alerts, listed(fmt.Sprint("sw", i), EventRaised, "warning", "it has restarted", restarted))
	}
	if text := summaryOf(nil, alerts...).Text; !strings.Contains(text, "Restarted (12)\n\nBerlin / sw0, sw1, sw2,") || !strings.HasSuffix(text, "sw11") {
		t.Error(text)
	}
}

func TestTitleCountsAllDevicesThatAreDown(t *testing.T) {
	t.Parallel()
	var alerts []Alert
	for i := range 10 {
		name := fmt.Sprint("s", i)
		event := []string{EventRaised, EventKnown}[i/5]
		alerts = append(alerts, listed(name, event, "error", name+" is down", func(a *Alert) { a.Definition = "/alerts/device-down" }))
	}
	if title := summaryOf(nil, alerts...).Title; title != "[ERROR] 10 devices at Berlin are down; new: Berlin: s0 is down (+4)" {
		t.Error(title)
	}

	alerts[9].Site = "Ulm"
	if title := summaryOf(nil, alerts...).Title; strings.Contains(title, "devices at") {
		t.Error(title)
	}
}

func TestSecondOccurrenceSaysWhatFollows(t *testing.T) {
	t.Parallel()
	a := listed("shop", "", "error", "shop is down", func(a *Alert) { a.FlappingSince = outageBegan })
	n := Wording{}.RenderOrDefault(&Notification{Event: EventRaised, Severity: "error", Alerts: []Alert{a}})
	if strings.Contains(n.Title, "FLAPPING") || !strings.Contains(n.Text, "the second time since 2026-01-05 03:00:00 UTC") {
		t.Errorf("got %s\n%s", n.Title, n.Text)
	}
}
