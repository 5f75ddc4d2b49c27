package notify

import (
	"strings"
	"testing"
	"time"

	"banyan/server/internal/alerting/notify/message"
)

func TestChannelSaysWhetherItReachesSome(t *testing.T) {
	t.Parallel()
	deferring := func(recipients ...string) *map[string]string {
		all := map[string]string{}
		for _, recipient := range recipients {
			all[recipient] = "try later"
		}
		return &all
	}
	for name, c := range map[string]struct {
		answer  string
		refused *failure
		some    bool
		names   string
	}{
		"a mailbox is gone":     {"SMTP 250, but not delivered to ben (550)", nil, true, "ben (550)"},
		"a chat user is gone":   {"", &failure{Text: "ben: gone", Refused: "ben: gone", Permanent: true, Partial: true}, true, "ben: gone"},
		"one is deferred":       {"", &failure{Text: "try later", Partial: true, Deferred: deferring("ben")}, true, "ben: try later"},
		"each has another fate": {"", &failure{Text: "try later", Refused: "ben (550)", Partial: true, Deferred: deferring("cy")}, true, "ben (550); cy: try later"},
		"gone or deferred":      {"", &failure{Text: "try later", Refused: "ben (550)", Deferred: deferring("ann", "cy")}, false, "ben (550)"},
		"all are deferred":      {"", &failure{Text: "try later", Deferred: deferring("ann", "ben", "cy")}, false, "try later"},
		"the password is wrong": {"", &failure{Text: "SMTP 535", Permanent: true}, false, "SMTP 535"},
	} {
		b := newBench(t, channel{recipients: []string{"ann", "ben", "cy"}})
		b.tell(eventRaised, "", "pump:error")
		b.q.lane("ops").take(b.now)
		b.q.attempted(b.q.lane("ops"), c.answer, c.refused, b.now)
		b.save()

		for range 2 {
			d := &dispatcher{queue: b.q, channels: map[string]*boundContext{"ops": {}}}
			state, detail := d.channelState("ops")
			saysSome := strings.HasPrefix(detail, message.ReachesSome)
			if state != stateFailing || saysSome != c.some || !strings.Contains(detail, c.names) {
				t.Errorf("%s: the channel is %s: %s", name, state, detail)
			}

			forecast := &Forecast{refusing: map[laneKey]string{}}
			forecast.noteChannel("ops", b.q.lane("ops"))
			if problem := forecast.refusing[laneKey{channel: "ops"}]; (problem == "") != c.some {
				t.Errorf("%s: coverage finds %q", name, problem)
			}
			b.restart()
		}
	}
}

func TestChannelWhoseRecipientsFailOneByOneReachesNobody(t *testing.T) {
	t.Parallel()
	b := newBench(t, channel{recipients: []string{"ann", "ben"}})
	refusals := map[string]*failure{"ann": {Text: "try later"}}
	b.answer = func(_, recipient string) *failure { return refusals[recipient] }
	for _, want := range []bool{true, false} {
		b.tell(eventRaised, "", "pump:error")
		b.run(time.Minute)
		if l := b.q.lane("ops"); l.delivers() != want {
			t.Errorf("it must deliver: %v, with the problem %q", want, l.trouble())
		}
		refusals["ben"] = refusals["ann"]
	}
}
