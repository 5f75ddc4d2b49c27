package topologies

import (
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
)

func TestHeavyLevelsOfACheckAreOneAlert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		n.expectChecks("hq", "heat", "a ok 60 80 default", "b ok 60 100 default, device")
		r.put("a", rackRow{"up", 60, 0})
		n.expect(25*time.Second, "hq")
		n.expectChecks("hq", "heat", "a warning 60 80 default", "b ok 60 100 default, device")
		a := n.expect(10*time.Second, "hq", "r1: a is at 60 °C")[0]
		n.expectSeverity(a, "warning")
		if a.GetPath() != "/sites/berlin/devices/r1/slots/a" || a.GetNode() != "berlin" || a.GetLabels()["check"] != "heat" {
			n.Errorf("HQ has %v", a)
		}
		_, err := n.act("hq", &apiv1.ActOnAlertRequest{Id: a.GetId(), Action: "acknowledge"})
		n.must(err)

		r.put("a", rackRow{"up", 85, 0}) // the critical level has a delay of its own, which a restart pauses
		n.expect(24*time.Second, "hq", "r1: a is at 60 °C [admin@hq]")
		n.must(n.Kill("berlin"))
		time.Sleep(time.Minute)
		n.restart("berlin")
		n.expect(4*time.Second, "berlin", "r1: a is at 60 °C [admin@hq]")
		n.expectSeverity(n.expect(18*time.Second, "berlin", "r1: a is at 85 °C")[0], "critical")
		n.restart("berlin")
		r.put("a", rackRow{"up", 77, 0})
		n.expectSeverity(n.expect(time.Minute, "hq", "r1: a is at 85 °C")[0], "critical")
		r.put("a", rackRow{"up", 57, 0})
		n.expectSeverity(n.expect(5*time.Second, "hq", "r1: a is at 57 °C")[0], "warning")
		r.put("a", rackRow{"up", 56.9, 0})
		if end := n.expect(5*time.Second, "hq", "r1: a is at 57 °C [cleared]")[0]; end.GetId() != a.GetId() || end.GetWorsened() != 1 || end.GetEndReason() != "" {
			n.Errorf("it ends as %v", end)
		}
	})
}

func TestHeavyCheckIsResolvedOnlyByRecovery(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		for reason, end := range map[string]func(){
			"its thresholds were changed": func() { n.mustCallChecks("hq", "set", "path=/devices/r1", "check=heat", "warning=75") },
			"its check was disabled":      func() { n.mustCallChecks("hq", "set", "path=/devices/r1", "check=heat", "enabled=false") },
			"its device was disabled":     func() { n.set("berlin", "/devices/r1:enabled", "false") },
		} {
			n.set("berlin", "/devices/r1:enabled", "true")
			n.mustCallChecks("hq", "set", "path=/devices/r1", "check=heat", "warning=default", "enabled=true")
			r.put("a", rackRow{"up", 70, 0})
			id := n.expect(70*time.Second, "hq", "r1: a is at 70 °C")[0].GetId()
			end()
			n.expect(5*time.Second, "hq")
			n.expectTimeline(id, "raised; withdrawn "+reason+"; closed "+reason)
		}
	})
}

func TestHeavyDeadDeviceIsOnePageAndKeepsWhatWasLearned(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		n.expectChecks("hq", "link", "a ok - - default", "b unused - - default")
		r.put("c", rackRow{"up", 70, 0})
		id := n.expect(40*time.Second, "hq", "r1: c is at 70 °C")[0].GetId()
		r.change(func() { r.dead, r.rows["a"] = true, rackRow{"down", 20, 0} })
		n.expect(30*time.Second, "hq", "r1 is down", "r1: c is at 70 °C [unknown] [root-cause]")
		n.expectChecks("hq", "link", "a unknown - - default", "b unknown - - default", "c unknown - - default")
		n.restart("berlin")
		n.expect(5*time.Minute, "hq", "r1 is down", "r1: c is at 70 °C [unknown] [root-cause]")
		n.expectChecks("hq", "", "r1 unknown - - default")
		r.change(func() { r.dead = false })
		alerts := n.expect(2*time.Minute, "hq", "r1: a is down", "r1: c is at 70 °C")
		if alerts[1].GetId() != id {
			n.Error("the alert was raised anew")
		}

		n.mustCallChecks("hq", "accept", "path=/devices/r1")
		n.expectTimeline(alerts[0].GetId(), "raised; cleared admin@hq hq>berlin accepted as the expected state; closed")
		n.restart("berlin")
		n.expect(time.Minute, "hq", "r1: c is at 70 °C")
		n.expectChecks("hq", "link", "a unused - - default", "b unused - - default", "c ok - - default")
	})
}

func TestHeavyMostSpecificOverrideApplies(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		apply := func(edit *apiv1.Edit) {
			_, err := n.at("berlin").Tree.Apply(n.Context(), &apiv1.ApplyRequest{Edits: []*apiv1.Edit{edit}})
			n.must(err)
			time.Sleep(5 * time.Second)
		}
		n.mustCallChecks("hq", "set", "tags=role=access", "check=heat", "warning=41", "critical=91")
		n.expectChecks("hq", "heat", "a ok 60 80 default", "b ok 60 100 default, device")
		apply(&apiv1.Edit{Path: "/system", Operation: &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{Tags: map[string]string{"role": "access"}}}})
		n.expectChecks("hq", "heat", "a ok 41 91 override", "b ok 41 91 override")
		n.mustCallChecks("hq", "set", "path=/devices/r1", "check=heat", "warning=42")
		n.mustCallChecks("hq", "set", "path=/devices/r1/slots/b", "check=heat", "warning=43")
		n.expectChecks("hq", "heat", "a ok 42 91 override", "b ok 43 91 override")

		r.change(func() { r.dead, r.rows["a"] = true, rackRow{"down", 20, 0} })
		c := n.at("berlin")
		_, err := apiv1connect.NewCatalogServiceClient(c.http, c.url).Move(n.Context(), &apiv1.MoveRequest{Path: "/devices/r1", To: "/devices/r2"})
		n.must(err)
		r.change(func() { r.dead = false })
		n.expect(20*time.Second, "hq", "r2: a is down")
		n.expectChecks("hq", "heat", "a ok 42 91 override", "b ok 43 91 override")
		n.mustCallChecks("hq", "unset", "tags=role=access", "check=heat")
		n.mustCallChecks("hq", "set", "path=/devices/r2", "check=heat", "warning=default")
		n.expectChecks("hq", "heat", "a ok 60 80 default", "b ok 43 100 override, device")

		for arguments, want := range map[string]string{
			"check=haet warning=1":                      `there is no check "haet"`,
			"check=heat warning=70 critical=60":         "the warning threshold 70 is beyond the critical threshold 60",
			"check=expiry warning=3 critical=7":         "the warning threshold 3 is beyond the critical threshold 7",
			"check=heat warning=200":                    "the warning threshold 200 is beyond",
			"check=link warning=1":                      "has no thresholds",
			"check=heat warning=hot":                    "cannot be read",
			"check=heat hysteresis=-1":                  "negative",
			"check=heat":                                "nothing is to be set",
			"check=heat delay=1s path=/devices/nothing": "no such device",
			"check=heat delay=1s path=/users":           "not a device",
		} {
			if _, err := n.callChecks("hq", "set", strings.Fields(arguments)...); err == nil || !strings.Contains(err.Error(), want) {
				n.Errorf("%s: got %v, want %q", arguments, err, want)
			}
		}
	})
}

func TestHeavyChecksObeyTheRightsOfEveryTier(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "operate", func(n *alertNetwork, _ *rack) {
		n.expectChecks("partial@hq", "heat", "a ok 60 80 default")
		n.mustCallChecks("partial@hq", "accept", "path=/devices/r1/slots/a")
		if _, err := n.callChecks("partial@hq", "accept", "path=/devices/r1"); err == nil || !strings.Contains(err.Error(), "operate is needed") {
			n.Errorf("a user accepts a part that is hidden from them: %v", err)
		}
		if _, err := n.callChecks("hq", "set", "path=/devices/r1", "check=heat", "delay=1s"); err == nil {
			n.Error("an export that allows operate takes an override")
		}
	})
}

func TestHeavyQuietChecksAndOlderBuiltinsGiveOneAlert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		n.set("berlin", "/checks:notify", "false")
		expires := time.Date(2026, 1, 4, 12, 0, 0, 0, time.UTC)
		r.change(func() { r.certificate, r.rows["a"] = expires, rackRow{"down", 20, 0} })
		alerts := n.expect(70*time.Second, "hq", "the certificate of r1 expires at 2026-01-04 12:00:00 UTC", "r1: a is down [maintenance]")
		if alerts[1].GetCause() != "/sites/berlin/checks" {
			n.Errorf("the cause is %s", alerts[1].GetCause())
		}
		n.set("hq", "/sites/berlin/checks:notify", "true")
		for range 2 {
			a := n.expect(time.Minute, "hq", "r1: 2 days left", "r1: a is down")[0]
			n.expectSeverity(a, "critical")
			if a.GetId() != alerts[0].GetId() || a.GetDefinition() != "/sites/berlin/alerts/certificate-expiring" || a.GetWorsened() != 1 {
				n.Errorf("HQ has %v", a)
			}
			n.restart("berlin")
		}
	})
}

func TestHeavyHealthyChecksCommitNothing(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "view", func(n *alertNetwork, r *rack) {
		commits := func() string {
			answer, err := n.at("berlin").Tree.Get(n.Context(), &apiv1.GetRequest{Address: "/system:commits"})
			n.must(err)
			return answer.GetValue().String()
		}
		time.Sleep(15 * time.Second)
		commits()
		time.Sleep(15 * time.Second)
		before := commits()
		for heat := range 20 {
			r.put("a", rackRow{"up", float64(heat), 0})
			time.Sleep(2 * time.Second)
		}
		if after := commits(); after != before {
			n.Errorf("the commits went from %s to %s", before, after)
		}
	})
}

func TestHeavyDefinitionsHaveLevelsAndNoticeMistakes(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "view", func(n *alertNetwork, r *rack) {
		const slots = "watch=/devices/*/slots/*:"
		n.set("berlin", "/alerts/checks:enabled", "false")
		n.create("berlin", "/alerts/cold", "alert", slots+"heat", "warning_at=10", "critical_at=-5", "hysteresis=2", "direction=below", "close_after=0s",
			"message={device} {label} {value} <= {threshold}")
		for _, step := range []struct {
			heat           float64
			want, severity string
		}{{10, "r1 a 10 <= 10", "warning"}, {-6, "r1 a -6 <= -5", "critical"}, {-3, "r1 a -6 <= -5", "critical"}, {12, "r1 a 12 <= 10", "warning"}} {
			r.put("a", rackRow{"up", step.heat, 0})
			n.expectSeverity(n.expect(5*time.Second, "berlin", step.want)[0], step.severity)
		}
		r.put("a", rackRow{"up", 12.5, 0})
		n.expect(5*time.Second, "berlin")

		n.create("berlin", "/alerts/typed", "alert", slots+"link", "when=value == 2")
		time.Sleep(2 * time.Second)
		if got := n.get("berlin", "/alerts/typed:problem"); got != "its condition can never hold: value is text, and is compared with a number" {
			n.Errorf("the problem is %q", got)
		}
		n.set("berlin", "/alerts/typed:watch", "/devices/*/slots/*:*")
		time.Sleep(2 * time.Second)
		if got := n.get("berlin", "/alerts/typed:problem"); got != "" {
			n.Errorf("it can hold for some variables, and the problem is %q", got)
		}

		n.create("berlin", "/alerts/fell", "alert", slots+"link", `when=value == "down" && previous == "up"`, `clear=value == "up"`, "delay=40s", "message=fell")
		for _, link := range []string{"down", "up", "down"} { // the first time is too short
			r.put("a", rackRow{link, 20, 0})
			n.expect(25*time.Second, "berlin")
		}
		n.restart("berlin")
		n.expect(30*time.Second, "berlin", "fell")
	})
}

func TestHeavyQueriesHaveLevels(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "view", func(n *alertNetwork, r *rack) {
		n.create("berlin", "/alerts/warm", "alert", "query=max(heat)", "every=2s", "warning_at=30", "critical_at=40", "hysteresis=2", "close_after=0s", "message={value}")
		for _, step := range []struct {
			heat           float64
			want, severity string
		}{{30, "30", "warning"}, {45, "45", "critical"}, {39, "45", "critical"}, {29, "29", "warning"}} {
			r.put("a", rackRow{"up", step.heat, 0})
			n.expectSeverity(n.expect(20*time.Second, "berlin", step.want)[0], step.severity)
		}
		r.put("a", rackRow{"up", 27, 0})
		n.expect(20*time.Second, "berlin")
	})
}
