package server

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

// listsTargets waits until the targets API gives a text: each target's pool, job, health and URL, and the dropped counts.
func (r *running) listsTargets(token, query, want string) {
	r.t.Helper()
	waittest.Eventually(r.t, func() error {
		var answer struct {
			Data struct {
				ActiveTargets []struct {
					ScrapePool        string
					Labels            struct{ Job string }
					Health, ScrapeURL string
				}
				DroppedTargetCounts map[string]int
			}
		}
		_, body := r.post("/prometheus/api/v1/targets"+query, token, "")
		if err := json.Unmarshal(body, &answer); err != nil || fmt.Sprint(answer.Data) != want {
			return fmt.Errorf("%q: got %v, want %s: %s", query, answer.Data, want, body)
		}
		return nil
	})
}

func TestTargetsAPIShowsWhatTheCallerMaySee(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := startNode(t), makeNode(t, "site")
	exporter, _ := serveTargets(t, "a 1\n")
	closed := "http://" + porttest.Reserve(t)
	createFromText(t, hq.Node, "/devices/own", "prometheus", "url="+closed, "poll_interval=1s")
	createFromText(t, site.Node, "/devices/hidden", "prometheus", "url="+exporter, "poll_interval=1s")
	createFromText(t, site.Node, "/devices/apps", "prometheus-targets", "poll_interval=1s",
		"static_configs=- {targets: ['"+strings.TrimPrefix(exporter, "http://")+"', test], labels: {job: web, kind: vm}}",
		"relabel_configs=- {source_labels: [__address__], regex: test, action: drop}")
	above := &linkedNode{Node: hq.Node, t: t}
	invitation := above.call("/links", "invite", textArgument("name", "site"), textArgument("role", "consumer"), textArgument("mount", "/site"))
	site.call("/links", "join", textArgument("token", invitation["token"].Text()), textArgument("paths", "/devices/apps/**"))

	own, mounted := "{own {own} down "+closed+"}", "{apps {web} up "+exporter+"/metrics}"
	for _, names := range []string{"false", "true"} {
		hq.ok(hq.token, "set /system:prometheus_names", names)
		hq.listsTargets(hq.token, "", "{["+own+" "+mounted+"] map[apps:1]}")
	}
	hq.listsTargets(hq.token, "?scrapePool=own", "{["+own+"] map[]}")
	hq.listsTargets(hq.token, "?state=dropped", "{[] map[apps:1]}")

	hq.user("carol", rule("/devices/own/scrape.target", model.RightView))
	hq.listsTargets(hq.login("carol", "correct horse"), "", "{[{own {own} down }] map[]}")
	if status, _ := hq.post("/prometheus/api/v1/targets", "", ""); status != http.StatusUnauthorized {
		t.Errorf("without a token: %d", status)
	}

	hq.ok(hq.token, "set /devices/own:enabled", "false")
	site.stop()
	hq.listsTargets(hq.token, "", "{[{own {own} unknown "+closed+"} {apps {web} unknown "+exporter+"/metrics}] map[]}")
}
