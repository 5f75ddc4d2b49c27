package topologies

import (
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

func lostPart(name, checks string) string {
	return "r1: the watched part " + name + " is gone or unreadable " + checks
}

func TestHeavyLostPartIsUnknownUntilAccepted(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for name, c := range map[string]struct {
		lose         func(*rack)
		check, names string
	}{
		"gone":                {func(r *rack) { delete(r.rows, "c") }, "heat", "(changes, heat, link)"},
		"no longer qualifies": {func(r *rack) { r.rows["c"] = rackRow{"odd", 20, 100} }, "heat", "(heat)"},
		"no longer reported":  {func(r *rack) { r.rows["c"] = rackRow{"up", 20, 0} }, "changes", "(changes)"},
		"unreadable":          {func(r *rack) { r.rows["c"] = rackRow{"up", 20, -1} }, "changes", "(changes)"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inRacks(t, "configure", func(n *alertNetwork, r *rack) {
				n.mustCallChecks("hq", "set", "check=part-lost", "delay=1m")
				n.set("berlin", "/alerts/checks:close_after", "0s")
				lose := func() {
					r.put("c", rackRow{"up", 20, 100})
					n.expect(10*time.Second, "hq")
					r.change(func() { c.lose(r) })
					n.expect(50*time.Second, "hq")
					if got := n.checkCells("hq", c.check, "label", "state", "lost"); !strings.Contains(got, "c unknown true") {
						n.Fatalf("the list has %q", got)
					}
					n.expect(30*time.Second, "hq", lostPart("c", c.names))
				}
				lose()
				r.put("c", rackRow{"up", 20, 100})
				n.expect(15*time.Second, "hq")

				lose()
				n.must(n.Kill("berlin"))
				n.restart("berlin")
				id := n.expect(2*time.Minute, "hq", lostPart("c", c.names))[0].GetId()
				n.mustCallChecks("hq", "accept", "path=/devices/r1/slots/c")
				n.expect(2*time.Second, "hq")
				if got := n.timeline("berlin", id); !strings.Contains(got, "cleared admin@hq") {
					n.Errorf("the timeline is %s", got)
				}
				n.restart("berlin")
				n.expect(3*time.Minute, "hq")
				if got := n.checkCells("hq", c.check, "lost"); strings.Contains(got, "true") {
					n.Errorf("after accepting, the list has %q", got)
				}
			})
		})
	}
}

func TestHeavyFurtherLossIsNotifiedAgain(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		n.mustCallChecks("hq", "set", "check=part-lost", "delay=1m")
		r.change(func() { delete(r.rows, "a") })
		id := n.expect(80*time.Second, "hq", lostPart("a", "(heat, link)"))[0].GetId()
		_, err := n.act("hq", &apiv1.ActOnAlertRequest{Id: id, Action: "acknowledge"})
		n.must(err)
		n.restart("berlin")
		n.expect(2*time.Minute, "hq", lostPart("a", "(heat, link) [admin@hq]"))

		const both = "r1: 2 watched parts are gone or unreadable (heat, link)"
		r.change(func() { delete(r.rows, "b") })
		n.expect(50*time.Second, "hq", both+" [admin@hq]")
		if a := n.expect(3*time.Minute, "hq", both)[0]; a.GetId() != id || a.GetWorsened() != 1 {
			n.Errorf("HQ has %v", a)
		}
	})
}

func TestHeavyHiddenPartStaysHiddenWhenItIsLost(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		r.change(func() { delete(r.rows, "b") })
		time.Sleep(10 * time.Second)
		n.expectChecks("hq", "heat", "a ok 60 80 default", "b unknown 60 80 default")
		n.expectChecks("partial@hq", "heat", "a ok 60 80 default")
		for _, path := range []string{"path=/devices/r1", "path=/devices/r1/slots/b"} {
			if answer, err := n.callChecks("partial@hq", "accept", path); err == nil {
				n.Errorf("a user accepts a part that is hidden from them: %v", answer)
			}
		}
	})
}

func TestHeavyLostPartIsNamedOnlyToThoseWhoSeeIt(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		n.mustCallChecks("hq", "set", "check=part-lost", "delay=10s")
		r.change(func() { delete(r.rows, "b") })
		n.expect(30*time.Second, "hq", lostPart("b", "(heat)"))
		n.expect(0, "partial@hq")
		if got := n.checkCells("partial@hq", "part-lost", "detail"); strings.Contains(got, "part b") {
			n.Errorf("the list has %q", got)
		}

		r.change(func() { delete(r.rows, "a") })
		n.expect(30*time.Second, "partial@hq", "r1: 2 watched parts are gone or unreadable (heat, link)")
		r.put("b", rackRow{"up", 20, 0})
		n.expect(30*time.Second, "partial@hq", lostPart("a", "(heat, link)"))
	})
}

func TestHeavyRenamedPartIsNotLost(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		n.mustCallChecks("hq", "set", "check=part-lost", "delay=10s")
		r.change(func() {
			r.aliases, r.rows["old"] = map[string]string{"old": "serial 7", "new": "serial 7"}, rackRow{"up", 20, 0}
		})
		n.expect(10*time.Second, "hq")
		r.change(func() {
			r.rows["new"] = r.rows["old"]
			delete(r.rows, "old")
		})
		n.expect(time.Minute, "hq")
		r.change(func() { delete(r.rows, "new") })
		n.expect(time.Minute, "hq", lostPart("new", "(heat, link)"))
	})
}

func TestHeavyAlertOutlastsItsPart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		r.put("a", rackRow{"up", 70, 0})
		id := n.expect(40*time.Second, "hq", "r1: a is at 70 °C")[0].GetId()
		r.change(func() { delete(r.rows, "a") })
		n.expect(time.Minute, "hq", "r1: a is at 70 °C [unknown]")
		n.restart("berlin")
		n.expect(5*time.Minute, "hq", "r1: a is at 70 °C [unknown]")

		r.change(func() { r.dead = true }) // nothing can be accepted of a device that does not answer
		time.Sleep(time.Minute)
		n.mustCallChecks("hq", "accept", "path=/devices/r1")
		r.change(func() { r.dead = false })
		n.expect(3*time.Minute, "hq", "r1: a is at 70 °C [unknown]")

		preview, err := n.callChecks("hq", "accept", "path=/devices/r1", "dry_run=true")
		n.must(err)
		if !strings.Contains(preview.String(), "/sites/berlin/devices/r1/slots/a") {
			n.Errorf("the preview is %v", preview)
		}
		n.expect(10*time.Second, "hq", "r1: a is at 70 °C [unknown]")
		n.mustCallChecks("hq", "accept", "path=/devices/r1")
		n.expect(time.Minute, "hq")
		if got := n.timeline("berlin", id); !strings.HasSuffix(got, "accepted as the expected state; closed") {
			n.Errorf("the timeline is %s", got)
		}
	})
}

func TestHeavyIntendedSilenceIsNoLoss(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		n.mustCallChecks("hq", "set", "check=part-lost", "delay=10s")
		r.put("container", rackRow{"virtual", 70, 0})
		n.expect(70*time.Second, "hq", "r1: container is at 70 °C")
		r.change(func() { delete(r.rows, "container") })
		n.expect(time.Minute, "hq")

		r.put("a", rackRow{"up", 20, 100})
		n.expect(10*time.Second, "hq")
		r.put("a", rackRow{"testing", 20, 0}) // suspended, and without a value
		n.expect(time.Minute, "hq")

		n.set("berlin", "/devices/r1:only", "b")
		n.expect(3*time.Minute, "hq")
		n.expectChecks("hq", "heat", "b ok 60 100 default, device")

		n.mustCallChecks("hq", "set", "check=heat", "enabled=false")
		n.expect(5*time.Second, "hq")
		r.change(func() { delete(r.rows, "b") })
		n.expect(time.Minute, "hq")
	})
}

func TestHeavyPeakIsExpectedUntilAccepted(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		at := func(speed float64) { r.change(func() { r.speeds = map[string]float64{"p": speed} }) }
		for _, speed := range []float64{100, 1000} {
			at(speed)
			n.expect(10*time.Second, "hq")
		}
		n.must(n.Kill("berlin"))
		at(100)
		n.restart("berlin")
		n.expect(time.Minute, "hq", "r1: p runs at 100 instead of 1000")
		n.expectChecks("hq", "slow", "p warning 1000 - learned")
		n.mustCallChecks("hq", "accept", "path=/devices/r1")
		n.expect(time.Minute, "hq")
		n.expectChecks("hq", "slow", "p ok 100 - learned")
	})
}

func TestHeavyOverridesSelectRowsAndSetTheSeverity(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		r.put("b", rackRow{"up", 20, 100})
		n.mustCallChecks("hq", "set", "check=link", "severity=info")
		n.mustCallChecks("hq", "set", "check=link", "alias=*UPLINK*,!*old*", "severity=critical")
		n.mustCallChecks("hq", "set", "check=heat", "name=B", "severity=warning")
		r.change(func() { r.aliases = map[string]string{"a": "uplink to core", "b": "old uplink"} })
		n.expect(10*time.Second, "hq")
		r.put("a", rackRow{"down", 20, 0})
		time.Sleep(10 * time.Second) // the newer alert is listed first
		r.put("b", rackRow{"down", 120, 100})
		for range 2 {
			alerts := n.expect(time.Minute, "hq", "r1: a is down", "r1: b is at 120 °C", "r1: b is down")
			for i, want := range []string{"critical", "warning", "info"} {
				n.expectSeverity(alerts[i], want)
			}
			n.restart("berlin")
		}
		n.mustCallChecks("berlin", "unset", "check=link", "alias=!*old*, *UPLINK*")
		n.expectSeverity(n.expect(time.Minute, "hq", "r1: b is at 120 °C", "r1: b is down", "r1: a is down")[2], "info")

		for argument, want := range map[string]string{"severity=loud": "is not a severity", "name=!": "stands alone"} {
			if _, err := n.callChecks("berlin", "set", "check=link", "delay=1s", argument); err == nil || !strings.Contains(err.Error(), want) {
				n.Errorf("%s: got %v, want %q", argument, err, want)
			}
		}
	})
}
