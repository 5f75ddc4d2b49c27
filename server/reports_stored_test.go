package server

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// storedRuns returns the IDs of the stored runs that a principal is shown.
func (r *running) storedRuns(who access.Principal, report string) (ids []string) {
	r.t.Helper()
	answer, err := r.execute(who, router.Request{Op: controller.OpCall, Path: model.MustPath(report), Name: "stored"})
	if err != nil {
		r.t.Fatal(err)
	}
	results := controller.ArgumentsOf(answer.Results)
	if !results["sources"].IsNone() {
		r.t.Error("a user is sent the sources")
	}
	for _, row := range results["runs"].Table().Rows {
		ids = append(ids, row[0].Text())
	}
	return ids
}

func TestHeavyScheduledReportsAreStoredWithoutMail(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.simulator("/devices/a")
	tcpPort, _, _ := trap(t, func(net.Conn) {})
	n.must(creation("/channels/broken", "email", "server=127.0.0.1:"+tcpPort, "tls=none", "from=hq@example.com", "to=ops@example.com"))
	start := time.Now().UTC()
	schedule := fmt.Sprintf("schedule=%d,%d * * * *", start.Add(20*time.Minute).Minute(), start.Add(25*time.Minute).Minute())
	states := map[string]string{"/reports/plain": "ok", "/reports/mailed": "failing"}
	n.must(creation("/reports/plain", "availability-report", "period=1m", "timezone=UTC", schedule))
	n.must(router.Request{Op: controller.OpSet, Path: model.MustPath("/reports/plain"), Name: "retention", Value: model.Duration(10 * time.Minute)})
	n.must(creation("/reports/mailed", "availability-report", "period=1m", "timezone=UTC", schedule, "channel=/channels/broken"))
	variable := func(report, name string) model.Value {
		env := n.env()
		return env.Variable(model.MustPath(report), name)
	}
	restart := func(ahead time.Duration) {
		if err := n.stop(); err != nil {
			t.Fatal(err)
		}
		n = runNodeWith(t, n.dir, n.password, func(cfg *config.Config) { cfg.Now = func() time.Time { return time.Now().Add(ahead) } })
	}
	for report := range states {
		waittest.Until(t, "the report is scheduled", func() bool { return variable(report, "state").Text() == "ok" })
	}
	restart(30 * time.Minute)
	for report, state := range states {
		waittest.Until(t, report+" has stored both runs", func() bool {
			return variable(report, "stored_runs").Int64() == 2 && variable(report, "state").Text() == state
		})
	}

	restart(55 * time.Minute)
	waittest.Until(t, "the retention has ended", func() bool { return len(n.storedRuns(n.admin(), "/reports/plain")) == 0 })
	ids := n.storedRuns(n.admin(), "/reports/mailed")
	if len(ids) != 2 || ids[0] <= ids[1] {
		t.Fatalf("after a restart, the runs are %v", ids)
	}
	answer := n.rest(n.token, http.MethodGet, "/report?saved=/reports/mailed&stored="+ids[1], "")
	if !bytes.HasPrefix(answer.raw, []byte("%PDF")) || !bytes.HasSuffix(bytes.TrimSpace(answer.raw), []byte("%%EOF")) {
		t.Errorf("the download: %d %.200s", answer.status, answer.raw)
	}
	n.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/reports/mailed")})
	waittest.Until(t, "the files of a removed report are deleted", func() bool {
		left := 0
		return n.env().Store.Records(t.Context(), "report-files", "", func(string, []byte) error { left++; return nil }) == nil && left == 0
	})
}

func TestHeavyStoredReportsAreOnlyForThoseWhoMaySeeTheirContent(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := startNode(t), makeNode(t, "site")
	for _, q := range []router.Request{
		creation("/devices/open", "folder"), creation("/devices/open/a", "simulator"), creation("/devices/open/secret", "simulator"), creation("/devices/private", "simulator"),
		creation("/reports/a", "table", "paths=/devices/open/a", "variables=setpoint", "format=csv"),
		creation("/reports/open", "table", "paths=/devices/open/*", "variables=setpoint", "group_by=all", "format=csv"),
		creation("/reports/query", "query-report", `query=sum(setpoint{path=~"/devices/open/.*"})/60`, "format=csv"),
		creation("/reports/all", "availability-report", "format=csv"),
	} {
		if _, err := site.execute(q); err != nil {
			t.Fatal(err)
		}
	}
	ids := map[string]string{}
	for _, name := range []string{"a", "open", "query", "all"} {
		ids[name] = site.call("/reports/"+name, "store")["id"].Text()
	}
	invitation := (&linkedNode{Node: hq.Node, t: t}).call("/links", "invite", textArgument("name", "site"), textArgument("role", "consumer"), textArgument("mount", "/site"))
	site.call("/links", "join", textArgument("token", invitation["token"].Text()), textArgument("paths", "/reports/**,/devices/open/**"))
	bob := hq.user("bob", rule("/site/devices/open/secret", model.RightNone), rule("/**", model.RightView))
	for _, c := range []struct {
		who            access.Principal
		token, allowed string
	}{{hq.admin(), hq.token, "a open query"}, {bob, hq.login("bob", "correct horse"), "a"}} {
		for name, id := range ids {
			report, want := "/site/reports/"+name, slices.Contains(strings.Fields(c.allowed), name)
			waittest.Until(t, "the report is mounted", func() bool {
				_, err := hq.execute(c.who, router.Request{Op: controller.OpCall, Path: model.MustPath(report), Name: "stored"})
				return err == nil
			})
			answer := hq.rest(c.token, http.MethodGet, "/report?saved="+report+"&stored="+id, "")
			_, err := hq.execute(c.who, router.Request{Op: controller.OpCall, Path: model.MustPath(report), Name: "download", Arguments: []model.Argument{textArgument("id", id)}})
			if listed := hq.storedRuns(c.who, report); (len(listed) == 1) != want || (answer.status == http.StatusOK) != want || (err == nil) != want {
				t.Errorf("%s, %s: listed %v, download %d %s, function %v", c.who.Chain, name, listed, answer.status, answer.raw, err)
			}
			if name == "a" && !strings.Contains(string(answer.raw), "/devices/open/a,site,") {
				t.Errorf("the file is %q", answer.raw)
			}
		}
	}

	// A node of 0.2.0 forwards the call as its user wrote it, and would pass on the answer unchecked.
	call := router.Request{ID: [16]byte{1}, Op: controller.OpCall, Path: model.MustPath("/site/reports/a"), Name: "stored"}
	if _, err := hq.router.Forward.Forward(t.Context(), bob, call); model.KindOf(err) != model.KindUnsupported {
		t.Errorf("without the relay: %v", err)
	}
	call.Arguments = []model.Argument{{Name: "relayed", Value: model.Bool(true)}}
	if _, err := hq.execute(bob, call); model.KindOf(err) != model.KindInvalid {
		t.Errorf("with the relay's argument from a user: %v", err)
	}
}

func TestReportsShowLabelsAndTheLogo(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	device := creation("/devices/m17", "simulator")
	device.Label = "Boiler <room>"
	n.must(device)
	var file bytes.Buffer
	if err := png.Encode(&file, image.NewGray(image.Rect(0, 0, 30, 10))); err != nil {
		t.Fatal(err)
	}
	logo := func(image []byte) router.Request {
		q := creation("/reports/logo", "logo")
		q.Arguments = []model.Argument{{Name: "image", Value: model.Bytes(image)}}
		return q
	}
	for _, wrong := range []router.Request{
		logo(file.Bytes()[:50]), creation("/reports/r", "alert-report", "logo=/devices/m17"),
	} {
		if _, err := n.execute(n.admin(), wrong); model.KindOf(err) != model.KindInvalid {
			t.Errorf("%s: %v", wrong.Kind, err)
		}
	}
	n.must(logo(file.Bytes()))
	for _, settings := range [][]string{{"type=availability"}, {"type=consumption", "variables=setpoint"}, {"type=table", "variables=setpoint"}} {
		if _, page := n.report(n.token, append(settings, "format=html")...); !strings.Contains(page, "Boiler &lt;room&gt;") || !strings.Contains(page, "data:image/png") {
			t.Errorf("%v lacks the label or the logo: %s", settings, page)
		}
		if _, rows := n.report(n.token, settings...); !strings.HasPrefix(rows, "/devices/m17") || strings.Contains(rows, "Boiler") {
			t.Errorf("%v: the columns of CSV have changed: %s", settings, rows)
		}
	}
	if _, page := n.report(n.token, "type=alerts", "logo=none", "format=html"); strings.Contains(page, "<img") {
		t.Error("logo=none has a logo")
	}
}
