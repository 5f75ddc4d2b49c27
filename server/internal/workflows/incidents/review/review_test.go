package review

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/reporting/reports/document"

	"google.golang.org/protobuf/proto"
)

var opened = time.Date(2026, 11, 3, 2, 0, 0, 0, time.UTC)

func minute(n int) string { return opened.Add(time.Duration(n) * time.Minute).Format(time.RFC3339) }

// node answers with one incident, two entries at a time, and with the same past for each variable.
type node struct {
	detail     *apiv1.GetIncidentResponse
	past       *apiv1.HistoryResponse
	historyErr error
	afterPage  func()
}

func flood() *node {
	return &node{
		afterPage: func() {},
		detail: &apiv1.GetIncidentResponse{
			Incident: &apiv1.Incident{
				Id: "ab12", Title: "Flooded basement", State: "resolved", Severity: "critical", Node: "berlin", Owner: "alice@hq",
				OpenedAt: minute(0), AcknowledgedAt: minute(4), ResolvedAt: minute(80),
			},
			Alerts: []*apiv1.IncidentAlert{{Path: "/devices/sump", Variable: "level", Label: "Sump", Node: "berlin", State: "cleared", Since: minute(0)}},
			Steps:  []*apiv1.IncidentStep{{Number: 1, Text: "Isolate", DoneBy: "bob@berlin", DoneAt: minute(9)}, {Number: 2, Text: "Dry"}},
			Timeline: []*apiv1.IncidentEntry{
				{Summary: "opened it", Written: minute(0), Arrived: minute(0)},
				{Text: "<b>pump 2</b>", By: "alice@hq", Written: minute(5), Arrived: minute(50)},
				{Summary: "mitigated it", Overruled: "it was reopened", Written: minute(6), Arrived: minute(50)},
				{Summary: "resolved it", Written: minute(80), Arrived: minute(80)},
			},
		},
		past: &apiv1.HistoryResponse{Unit: "cm", Step: "1m0s", Recording: true, Initial: new(10.0), Rollups: []*apiv1.HistoryRollup{
			{Time: minute(0), Min: new(40.0), Max: new(95.0), Last: new(90.0)},
			{Time: minute(30), Gap: true},
			{Time: minute(60), Min: new(12.0), Max: new(12.0), Last: new(12.0)},
		}},
	}
}

func (n *node) service() *Service {
	return New(Config{
		Node: "hq",
		Now:  func() time.Time { return opened.Add(day) },
		Incident: func(_ context.Context, q *apiv1.GetIncidentRequest) (*apiv1.GetIncidentResponse, error) {
			page := proto.CloneOf(n.detail)
			rest := page.Timeline[q.SkipEntries:]
			page.Timeline = rest[:min(2, len(rest))]
			page.MoreEntries = uint32(len(rest) - len(page.Timeline))
			n.afterPage()
			return page, nil
		},
		History: func(context.Context, *apiv1.HistoryRequest) (*apiv1.HistoryResponse, error) {
			return n.past, n.historyErr
		},
	})
}

func (n *node) render(t *testing.T, format string) string {
	t.Helper()
	file, err := n.service().Review(t.Context(), "ab12", format, "Asia/Tokyo")
	if err != nil {
		t.Fatal(err)
	}
	return string(file.Content)
}

func TestReviewHasEachFactOnce(t *testing.T) {
	for format, facts := range map[string][]string{
		"json": {
			`"Time to acknowledge","value":"4m 0s"`, `"Time to mitigate","value":"–"`, `"Time to resolve","value":"1h 20m"`,
			`"2026-11-03 11:05:00","2026-11-03 11:50:00","alice@hq"`, `"bob@berlin","2026-11-03 11:09:00"`,
		},
		"html": {"Asia/Tokyo", "&lt;b&gt;pump 2", "overruled: it was reopened", "not done", ">Acknowledged</text>"},
		"csv":  {"opened it", "note: <b>pump 2", "mitigated it", "resolved it"},
		"":     {"%PDF-"},
		"xlsx": nil,
	} {
		content := flood().render(t, format)
		for _, fact := range facts {
			if count := strings.Count(content, fact); count != 1 {
				t.Errorf("format %q has %s %d times", format, fact, count)
			}
		}
		if strings.Contains(content, "Incomplete") {
			t.Errorf("format %q is incomplete", format)
		}
	}
}

func TestLongNoteIsNotCut(t *testing.T) {
	for _, word := range []string{"Überlauf ", "ж"} {
		n := flood()
		want := 8000 / len(word)
		n.detail.Timeline[1].Text = strings.Repeat(word, want)
		if got := strings.Count(n.render(t, "html"), word); got != want {
			t.Errorf("%q appears %d times of %d", word, got, want)
		}
	}
}

func TestChartShowsOnlyKnownValues(t *testing.T) {
	check := func(n *node, want map[string]string) {
		t.Helper()
		var doc struct{ Charts []document.Chart }
		if err := json.Unmarshal([]byte(n.render(t, "json")), &doc); err != nil {
			t.Fatal(err)
		}
		chart := doc.Charts[0]
		for clock, value := range want {
			got := "none"
			if p := chart.Series[0].Points[slices.Index(chart.Categories, "Nov 3 "+clock)]; p.Value != nil {
				got = fmt.Sprint(*p.Value)
			}
			if got != value {
				t.Errorf("at %s: got %s, want %s", clock, got, value)
			}
		}
	}

	n := flood()
	check(n, map[string]string{"10:40": "10", "11:00": "95", "11:29": "90", "11:45": "none", "12:39": "12"})

	n.past.Missing = []*apiv1.MissingNode{{Name: "berlin"}}
	check(n, map[string]string{"11:29": "90", "12:00": "12", "12:01": "none"})

	n.past.Step = "30m0s"
	check(n, map[string]string{"10:30": "10", "11:00": "95", "11:30": "none", "12:00": "12"})
}

func TestReviewNamesWhatItLacks(t *testing.T) {
	for want, change := range map[string]func(*node){
		"No answer from berlin": func(n *node) { n.detail.Incident.Unknown = true },
		"No answer from bremen": func(n *node) { n.detail.Included = []*apiv1.Incident{{Node: "bremen", Unknown: true}} },
		"is not resolved":       func(n *node) { n.detail.Incident.State = "open" },
		"still wait":            func(n *node) { n.detail.Incident.Pending = 1 },
		"Who was notified":      func(n *node) { n.detail.Warnings = []string{"who was notified is unknown"} },
		"no values":             func(n *node) { n.past = &apiv1.HistoryResponse{} },
		"No chart of Sump":      func(n *node) { n.historyErr = model.Errorf(model.KindNotFound, "hidden") },
		"Left out: /d: v11.": func(n *node) {
			for i := range maxCharts {
				n.detail.Alerts = append(n.detail.Alerts, &apiv1.IncidentAlert{Path: "/d", Variable: fmt.Sprint("v", i)})
			}
		},
	} {
		n := flood()
		change(n)
		file, err := n.service().Review(t.Context(), "ab12", "json", "")
		if err != nil {
			t.Fatal(err)
		}
		if len(file.Problems) != 1 || !strings.Contains(file.Problems[0], want) {
			t.Errorf("got %q, want %q", file.Problems, want)
		}
	}
}

func TestLateEntryBetweenPagesIsNoticed(t *testing.T) {
	n := flood()
	n.afterPage = func() {
		n.detail.Timeline = slices.Insert(n.detail.Timeline, 1, &apiv1.IncidentEntry{Text: "late"})
		n.afterPage = func() {}
	}
	if _, err := n.service().Review(t.Context(), "ab12", "", ""); model.KindOf(err) != model.KindConflict {
		t.Errorf("got %v", err)
	}
}

func TestBadParametersAreNamed(t *testing.T) {
	for _, bad := range []struct{ format, zone string }{{format: "docx"}, {zone: "Mars/Olympus"}} {
		_, err := flood().service().Review(t.Context(), "ab12", bad.format, bad.zone)
		if model.KindOf(err) != model.KindInvalid || !strings.Contains(err.Error(), bad.format+bad.zone) {
			t.Errorf("%+v: got %v", bad, err)
		}
	}
}

func TestMergedIncidentBeginsWithItsFirstPart(t *testing.T) {
	detail := flood().detail
	detail.Incident.ActiveAlerts = 5
	detail.Included = []*apiv1.Incident{{OpenedAt: minute(-30), AcknowledgedAt: minute(-10)}, {OpenedAt: minute(1)}}
	doc := newReview(detail, opened.Add(day)).doc

	got := fmt.Sprint(doc.Figures, doc.Warnings)
	for _, want := range []string{"acknowledge " + document.Text(20*time.Minute), "resolve " + document.Text(110*time.Minute), "not ended: 5"} {
		if !strings.Contains(got, want) {
			t.Errorf("%s lacks %q", got, want)
		}
	}
}
