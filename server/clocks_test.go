package server

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/pki"
	"banyan/proto/linkv1"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/store"
	"banyan/tree"
)

const aYear = 365 * 24 * time.Hour

// settable runs a node whose clock can be set. Unlike in other tests, that does not let time pass.
func settable(t *testing.T) (n *running, setClock func(off time.Duration)) {
	n = startNode(t)
	if err := n.stop(); err != nil {
		t.Fatal(err)
	}
	var by atomic.Int64
	n = runNodeWith(t, n.dir, n.password, func(cfg *config.Config) {
		cfg.Now, cfg.WatchClock = func() time.Time { return time.Now().Round(0).Add(time.Duration(by.Load())) }, true
	})
	return n, func(off time.Duration) {
		n.store.LastClockJump() // a running node checks this every few seconds
		by.Store(int64(off))
		n.store.LastClockJump()
	}
}

func (r *running) expectAccepted(what, token string, want bool) {
	r.t.Helper()
	if status, body := r.post("/banyan.api.v1.SessionService/Who", token, "{}"); (status == http.StatusOK) != want {
		r.t.Errorf("%s: status %d: %s", what, status, body)
	}
}

func (r *running) doctorSaysBehind(token string) bool {
	return strings.Contains(r.ok(token, "call /system:doctor")["checks"], "behind the time that this node has reached")
}

func TestClockBehindRevivesNoCredential(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, setClock := settable(t)
	session := n.login(AdminName, n.password)
	short := n.ok(session, "call /users/admin:create_token", "name=short", "lifetime=1h")["token"]
	long := n.ok(session, "call /users/admin:create_token", "name=long")["token"]
	invitation, err := pki.ParseToken(n.ok(session, "call /links:invite", "name=kiel", "role=consumer", "mount=/sites/kiel", "addresses=127.0.0.1:1")["token"])
	if err != nil {
		t.Fatal(err)
	}

	setClock(13 * time.Hour) // which stands for time that passes
	for _, off := range []time.Duration{-30 * 24 * time.Hour, time.Until(time.Unix(1, 0))} {
		setClock(off)
		n.expectAccepted("an idle session", session, false)
		n.expectAccepted("an expired token", short, false)
		n.expectAccepted("a valid token", long, true)
		request := &linkv1.RedeemRequest{Name: "kiel", Secret: invitation.Secret.Reveal(), Attempt: make([]byte, sha256.Size)}
		if _, err := n.peers.Redeem(t.Context(), pki.Peer{}, request); !strings.Contains(fmt.Sprint(err), "expired") {
			t.Errorf("an expired invitation: %v", err)
		}
		if !n.doctorSaysBehind(n.login(AdminName, n.password)) {
			t.Error("the doctor does not name the clock")
		}
	}

	session = n.login(AdminName, n.password)
	fresh := n.ok(session, "call /users/admin:create_token", "name=fresh", "lifetime=1h")["token"]
	setClock(13 * time.Hour)
	n.expectAccepted("a token from 1970", fresh, true)
	if n.doctorSaysBehind(session) {
		t.Error("the doctor names a clock that is right")
	}
}

func TestCorrectedClockLocksNobodyOut(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, setClock := settable(t)
	token := n.ok(n.login(AdminName, n.password), "call /users/admin:create_token", "name=x")["token"]

	setClock(aYear)
	n.expectAccepted("a token, a year ahead", token, false)
	session := n.login(AdminName, n.password)

	setClock(0)
	n.expectAccepted("a session that would last a year", session, false)
	n.expectAccepted("a token, after the correction", token, true)
	if n.doctorSaysBehind(n.login(AdminName, n.password)) {
		t.Error("the doctor names a clock that is right")
	}
}

func TestClockAheadExpiresNoReportsOrAuditRows(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, setClock := settable(t)
	n.must(creation("/reports/daily", "availability-report", "format=csv"))
	storeRun := router.Request{Op: controller.OpCall, Path: model.MustPath("/reports/daily"), Name: "store"}
	n.must(storeRun)
	n.must(setRequest("/system", audit.SettingAuditAge, model.Duration(48*time.Hour)))
	rows := slices.Repeat([]store.Audit{{Operation: "set", Who: "x"}}, 500)
	for range audit.LeastAuditRows/len(rows) + 2 {
		if err := n.audit.Write(t.Context(), rows...); err != nil {
			t.Fatal(err)
		}
	}

	setClock(5 * aYear)
	n.audit.Trim(t.Context())
	if trimmed := n.store.AuditTrimmed().Seq; trimmed != 0 {
		t.Errorf("%d audit rows were deleted", trimmed)
	}
	n.must(storeRun)
	if runs := n.storedRuns(n.admin(), "/reports/daily"); len(runs) != 2 {
		t.Errorf("the stored runs are %v", runs)
	}
}

func TestSinkGetsAllOfAWrongClock(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, setClock := settable(t)
	dir := t.TempDir()
	createFromText(t, n.Node, "/devices/sim", "simulator", "points=1", "poll_interval=1h")
	createFromText(t, n.Node, "/sinks/samples", "parquet-sink", "directory="+dir, "every=100ms", "data=history", "variables=setpoint")

	for i, off := range []time.Duration{0, -2 * time.Hour, 0, aYear, 0} {
		setClock(off)
		value := float64(71 + i)
		waittest.Until(t, "the device runs", func() bool {
			_, err := n.execute(n.admin(), setRequest("/devices/sim", "setpoint", model.Float64(value)))
			return err == nil
		})
		waittest.Until(t, fmt.Sprint(value, " is sent"), func() bool {
			return slices.Contains(sinkRows(t, dir, "samples", "value"), fmt.Sprint(value))
		})
	}
}

func TestScheduledReportsGoOnAfterACorrection(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, setClock := settable(t)
	env, report := n.env(), model.MustPath("/reports/often")
	wake := func(name string) { n.must(creation("/reports/"+name, "availability-report", "format=csv")) }

	setClock(aYear)
	n.must(creation(report.String(), "availability-report", "format=csv", "period=1m", "schedule=* * * * *"))
	waittest.Until(t, "the report is scheduled", func() bool { return env.Variable(report, "state").Text() == "ok" })

	setClock(0)
	wake("a")
	waittest.Until(t, "the next run is soon", func() bool { return time.Until(env.Variable(report, "next_run").Time().Std()) < time.Hour })
	setClock(2 * time.Minute)
	wake("b")
	waittest.Until(t, "a run is stored", func() bool {
		return slices.ContainsFunc(n.storedRuns(n.admin(), report.String()), func(id string) bool { return id < fmt.Sprint(time.Now().Year()+1) })
	})
}

func TestAlertTimersGoOnAfterACorrection(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, setClock := settable(t)
	setClock(aYear)
	createFromText(t, n.Node, "/devices/sim", "simulator", "points=1", "poll_interval=1h")
	createFromText(t, n.Node, "/alerts/hot", "alert", "watch=/devices/sim:polls", "when=value > 0", "escalate_after=1h", "message=hot")
	createFromText(t, n.Node, "/alerts/quiet", "alert", "watch=/devices/sim:polls", "missing_for=1h", "message=quiet")
	hasAlert := func(parts ...string) func() bool {
		return func() bool {
			return len(controller.OwnWhere(n.Tree(), func(c *tree.Context) bool {
				record := c.SettingNamed(lifecycle.SettingState).Text()
				return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(record, part) })
			})) > 0
		}
	}
	waittest.Until(t, "it is raised", hasAlert("/alerts/hot"))

	setClock(0)
	waittest.Until(t, "the correction is stored", hasAlert("/alerts/hot", `"set_back"`))
	setClock(61 * time.Minute)
	waittest.Until(t, "it is escalated", hasAlert("/alerts/hot", `"escalated":true`))
	waittest.Until(t, "the silence is noticed", hasAlert("/alerts/quiet", `"missing":true`))
}

// availability returns the cells of a report's only row: path, node, availability, observed, and so on.
func (r *running) availability() []string {
	r.t.Helper()
	status, text := r.report(r.login(AdminName, r.password), "type=availability", "paths=/devices/sim", "period=3h")
	if status != http.StatusOK {
		r.t.Fatal(text)
	}
	return strings.Split(text, ",")
}

func TestAvailabilityAfterAClockWasBehind(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		added, wrong time.Duration // how far the clock is off when the device is added, and later
		complete     bool
	}{
		"added two hours behind": {-2 * time.Hour, -2 * time.Hour, true},
		"added in 1970":          {time.Until(time.Unix(1, 0)), time.Until(time.Unix(1, 0)), true},
		"ahead for a while":      {0, 2 * time.Hour, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, setClock := settable(t)
			polled := func() {
				before := n.textAt("/devices/sim:polls")
				for range 3 {
					waittest.Until(t, "it is polled", func() bool { return n.textAt("/devices/sim:polls") != before })
					before = n.textAt("/devices/sim:polls")
				}
			}
			setClock(c.added)
			createFromText(t, n.Node, "/devices/sim", "simulator", "points=1", "poll_interval=200ms")
			polled()
			setClock(c.wrong)
			polled()
			corrected := time.Now().Truncate(time.Second)
			setClock(0)
			polled()

			cells := n.availability()
			if complete := strings.HasPrefix(cells[3], "100"); complete != c.complete {
				t.Errorf("the row is %q", cells)
			}
			if from, err := time.Parse(time.RFC3339, cells[9]); c.complete && (err != nil || from.Before(corrected)) {
				t.Errorf("it counts from %s, before it existed", cells[9])
			}
		})
	}
}
