package server

import (
	"strings"
	"testing"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/auth"
)

func TestHeavyRouteSendsWhatItsAuthorSees(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, in := startNode(t), newInbox(t)
	without := func(device string) []access.Rule {
		return []access.Rule{rule("/devices/"+device+"/**", model.RightNone), rule("/**", model.RightConfigure)}
	}
	n.user("eva", without("vault")...)
	n.ok(n.token, "set /alerts/route-failing:delay", "0s")
	n.ok(n.token, "create /channels/c webhook", "url=http://"+in.address)
	n.ok(n.token, "create /alerts/hot alert", "watch=/devices/*:setpoint", "when=value > 80")
	n.ok(n.login("eva", "correct horse"), "create /routes/r route", "channel=/channels/c", "paths=/devices", "group_wait=0s", "group_interval=0s")
	raise := func(device string) {
		n.ok(n.token, "create /devices/"+device+" simulator", "poll_interval=1h")
		n.ok(n.token, "call /devices/"+device+":poll_now")
		n.ok(n.token, "set /devices/"+device+":setpoint", "91")
	}
	lacks := func(text string) {
		t.Helper()
		if strings.Contains(in.String(), text) {
			t.Fatalf("the route has sent %s: %s", text, in.String())
		}
	}

	raise("vault")
	raise("pump")
	n.untilText(in.String, "/devices/pump")
	lacks("vault")
	for device, want := range map[string]string{"pump": "", "vault": "its author may not see that alert"} {
		if got := n.ok(n.token, "call /routes/r:test", "path=/devices/"+device)["reason"]; got != want {
			t.Errorf("the test for %s says %q", device, got)
		}
	}
	for _, a := range n.alerts.Open() {
		got := n.ok(n.token, "call /routes/r:explain", "alert="+a.ID)
		if (got["reason"] == "author") != (a.Path.Base() == "vault") {
			t.Errorf("the explanation for %s is %v", a.Path, got)
		}
	}

	n.must(setRequest("/users/eva", auth.SettingRules, auth.RulesValue(without("pump"))))
	n.untilText(in.String, "/devices/vault")
	n.untilText(in.String, "may no longer see it")

	// Once it is stopped it sends nothing but its own failure, although its paths do not match that.
	n.ok(n.token, "call /system:stop_authored", "user=eva")
	raise("oven")
	n.untilText(in.String, "its author is gone")
	lacks("oven")
	n.ok(n.token, "set /routes/r:channel", "/channels/c")
	n.untilText(in.String, "/devices/oven")
}
