package message

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"banyan/model"
)

var noon = time.Date(2026, 1, 5, 12, 0, 0, 0, time.UTC)

func worded(t *testing.T, n *Notification, text string) *Notification {
	t.Helper()
	w, err := NewWording(func(name string) model.Value {
		return model.String(map[string]string{SettingTimezone: "Europe/Berlin", SettingConsoleURL: "https://hq.example.com/", SettingText: text}[name])
	})
	if err != nil {
		t.Fatal(err)
	}
	return w.RenderOrDefault(n)
}

func example(event string) *Notification {
	n := Example("a1", "berlin", event, "critical", "too hot", noon)
	n.Alerts[0].Site, n.Alerts[0].Label, n.Alerts[0].Labels = "Berlin plant", "Oven 3", map[string]string{"instance": "db7:9100"}
	return n
}

func TestMessageHasWhatAPersonNeedsToAct(t *testing.T) {
	t.Parallel()
	n := worded(t, example(EventRaised), "")
	const want = `[CRITICAL] Berlin plant / Oven 3: too hot
critical: too hot
  https://hq.example.com/#/alert?id=a1
  Where: Berlin plant / Oven 3, /devices/example on berlin
  Address: 192.0.2.7:161
  Value: 93 °C now, 91 °C when raised
  Limit: value > 80 °C
  Since: 2026-01-05 12:48:00 CET
  Labels: instance=db7:9100
  Description: The definition's description.
  Runbook: https://wiki.example.com/runbook
  Alert: a1`
	if got := n.Title + "\n" + n.Text; got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if body := string(Marshal(n)); !strings.Contains(body, `"since":"2026-01-05T11:48:00Z"`) {
		t.Errorf("JSON must stay in UTC: %s", body)
	}
}

func TestFactsOfACard(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*Alert){
		"Lasted: 16 min, from 2026-01-05 12:43:00 CET to 2026-01-05 12:59:00 CET": func(a *Alert) {
			a.Began, a.Ceased = a.Since.Add(-5*time.Minute), a.Ended.Add(-time.Minute)
		},
		"Value: 1 Gbit/s now, 100 Mbit/s when raised\n  Limit: value < 500 Mbit/s": func(a *Alert) {
			a.Current, a.Value, a.Unit, a.Limit = "1000000000", "100000000", "bit/s", "value < 500000000"
		},
		"Value: in_errors 60.1/s now\n  Limit: errors >= 1 %": func(a *Alert) {
			a.Variable, a.Current, a.Value, a.Unit = "in_errors", "60.1", "60.1", "1/s"
			a.Limit, a.Derived = "errors >= 1 %", true
		},
		"[RESOLVED] Berlin plant / Oven 3: temperature is 9 °C": func(a *Alert) {
			a.Path, a.Message = "/sites/berlin/devices/cold", "/devices/cold:temperature is 9 °C"
		},
		"Change: bob@hq changed url, timeout of /devices/wiki at 2026-01-05 13:00:00 CET": func(a *Alert) {
			a.Changes = []Change{{Time: noon, By: "bob@hq", Action: "changed", Path: "/devices/wiki", Names: []string{"url", "timeout"}}}
		},
		"Tags: rack=7": func(a *Alert) { a.Tags = map[string]string{"rack": "7"} },
	} {
		n := example(EventResolved)
		change(&n.Alerts[0])
		if n = worded(t, n, ""); !strings.Contains(n.Title+"\n"+n.Text, want) {
			t.Errorf("%q is not in\n%s\n%s", want, n.Title, n.Text)
		}
	}
}

func TestWordingOfEachEvent(t *testing.T) {
	t.Parallel()
	for event, want := range map[string]string{
		EventResolved:     "Lasted: 12 min, from 2026-01-05 12:48:00 CET to 2026-01-05 13:00:00 CET",
		EventAcknowledged: "Acknowledged: by admin@berlin: On my way",
		EventUnknown:      "State: unknown, and active when last seen: the device does not respond",
		EventWithdrawn:    "not known to have cleared: the definition was removed",
		EventKnown:        "[STILL ACTIVE]",
		EventDigest:       "[CRITICAL] Berlin plant / Oven 3: too hot; 1 active, 1 ended, 1 came and went",
	} {
		n := worded(t, example(event), "")
		all := n.Title + n.Text + HTML(n)
		if !strings.Contains(all, want) {
			t.Errorf("%s lacks %q:\n%s\n%s", event, want, n.Title, n.Text)
		}
		if recovery := strings.Contains(strings.ToLower(all), "resolved"); recovery != (event == EventResolved || event == EventDigest) {
			t.Errorf("%s reads as a recovery: %v", event, recovery)
		}
		if (event == EventUnknown || event == EventWithdrawn) && strings.Contains(n.Text, " now") {
			t.Errorf("%s has a current value: %s", event, n.Text)
		}
	}
}

func TestDigestHasEachAlertOnceInItsLatestState(t *testing.T) {
	t.Parallel()
	n := example(EventDigest)
	n.Alerts[0], n.Alerts[2] = n.Alerts[2], n.Alerts[0]
	for i := range n.Alerts {
		n.Alerts[i].Key = "oven"
	}
	if n = worded(t, n, ""); n.Title != "[CRITICAL] Berlin plant / Oven 3: too hot; 1 active" || !strings.Contains(n.Text, "Occurrences: 3") || strings.Contains(n.Text, "resolved") {
		t.Errorf("%s\n%s", n.Title, n.Text)
	}
}

func TestHTMLShowsOnlyWhatATemplateDoes(t *testing.T) {
	t.Parallel()
	page := HTML(worded(t, example(EventRaised), "<{{time .Alert.Since}}>"))
	if !strings.Contains(page, "&lt;2026-01-05 12:48:00 CET&gt;") || strings.Contains(page, "db7") {
		t.Error(page)
	}
	n := example(EventRaised)
	n.Alerts[0].Runbook = "javascript:alert(1)"
	if page := HTML(worded(t, n, "")); strings.Count(page, "href=") != 1 {
		t.Errorf("only a web address is a link: %s", page)
	}
}

// FuzzWording: any setting is refused or words a notification, and no link has credentials.
func FuzzWording(f *testing.F) {
	for _, seed := range []string{"{{range .Alerts}}{{.Link}}{{end}}", "https://u:p@hq.example.com/?a#b", "https://hq.example.com/x/", "none"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var w Wording
		w.text, _ = ParseTemplate(SettingText, text, EscapeNothing)
		w.console, _ = ParseConsole(text)
		n := w.RenderOrDefault(Example("a1", "hq", EventDigest, "critical", text, noon))
		if link, err := url.Parse(n.Link); err != nil || link.User != nil || link.RawQuery != "" || strings.ContainsAny(n.Title, "\r\n") {
			t.Errorf("the link is %q, and the title %q", n.Link, n.Title)
		}
	})
}
