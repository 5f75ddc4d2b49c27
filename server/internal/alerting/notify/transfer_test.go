package notify

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/server/internal/alerting/notify/message"
)

func TestMembersTakeTurnsAtADeadReceiver(t *testing.T) {
	var state turns
	var got []string
	began, leader := time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC), "a"
	for minute := range 48 * 60 {
		others := slices.DeleteFunc([]string{"a", "b", "c"}, func(member string) bool { return member == leader })
		if member, after := state.next(leader, others, time.Time{}, began.Add(time.Duration(minute)*time.Minute)); member != "" {
			leader, state = member, after
			got = append(got, fmt.Sprint(member, minute))
		}
	}
	if want := "b0 c1 a16 b17 a77 c78 a318 b319 a1279 c1280 a2720 b2721"; strings.Join(got, " ") != want {
		t.Errorf("the leaders and their minutes are %v, want %s", got, want)
	}

	member, after := state.next(leader, []string{"a"}, state.At.Add(time.Minute), state.At.Add(firstRoundPause))
	if member != "a" || after.Pause != firstRoundPause {
		t.Errorf("after a delivery, the next outage goes to %q with a pause of %s", member, after.Pause)
	}
}

func TestOnlyAnUnansweredPageMovesTheLeadership(t *testing.T) {
	for name, c := range map[string]struct {
		event, tenant   string
		unreached, want bool
	}{
		"no answer": {message.EventRaised, "", true, true},
		"a refusal": {message.EventRaised, "", false, false},
		"an end":    {message.EventResolved, "", true, false},
		"a tenant":  {message.EventRaised, "acme", true, false},
	} {
		now, l := time.Now(), &lane{tenant: c.tenant}
		l.append(&delivery{Notification: *message.Sample("id", "hq", c.event, "critical", "hot", now)})
		l.noteReach(&failure{Unreached: c.unreached}, now)
		if early, late := l.isCutOff(now.Add(time.Second)), l.isCutOff(now.Add(transferAfter)); early || late != c.want {
			t.Errorf("%s: cut off at once: %t, and later: %t", name, early, late)
		}
	}
}
