package notify

import (
	"strings"
	"testing"
	"time"

	"banyan/server/internal/alerting/notify/message"
)

// tellFailure queues an event of channel-failing for the channel ops.
func (b *bench) tellFailure(event, about, detail string) {
	a := Alert{
		ID: "own", Path: about, Definition: "/alerts/channel-failing", Severity: "critical", Since: noon, Active: event != eventResolved,
		Message: "the channel cannot deliver notifications: " + detail,
	}
	b.q.add(delivery{Notification: Notification{Event: event, Alerts: []Alert{a}}, Channel: "ops"}, b.now)
}

func TestChannelThatDeliversDoesNotReportItsFailureAsActive(t *testing.T) {
	t.Parallel()
	asRaised := []string{"raised own", "raised door", "resolved own"}
	for _, c := range []struct {
		merges        bool
		about, detail string
		want          []string
	}{
		{true, "ops", "SMTP 451", []string{"digest door=raised own=missed"}},
		{true, "spare", "SMTP 451", []string{"raised own door", "resolved own"}},
		{true, "ops", message.ReachesSome + "ben", []string{"raised own door", "resolved own"}},
		{false, "ops", "HTTP 503", asRaised},
	} {
		b := newBench(t, channel{merges: c.merges})
		b.fail(&failure{Text: "SMTP 451"})
		b.tell(eventRaised, "", "door:error")
		b.run(time.Minute)
		b.tellFailure(eventRaised, c.about, c.detail)
		b.run(time.Minute)
		b.fail(nil)
		b.run(2 * time.Minute)
		b.tellFailure(eventResolved, c.about, c.detail)
		b.run(time.Minute)
		b.expect("ops", c.want...)

		title := message.Wording{}.RenderOrDefault(&b.got["ops"][0]).Title
		if len(c.want) == 1 && !strings.HasPrefix(title, "[ERROR]") {
			t.Errorf("the digest has the title %s", title)
		}
	}
}

func TestOwnFailureThatOutlastsTheDigestIsEndedAgain(t *testing.T) {
	t.Parallel()
	b := newBench(t, channel{merges: true})
	b.q.lane("ops").problem = "SMTP 550"
	for _, event := range []string{eventRaised, eventReminder, eventResolved} {
		b.tellFailure(event, "ops", "SMTP 550")
		b.run(time.Minute)
	}
	b.expect("ops", "digest own=missed", "reminder own", "resolved own")
}
