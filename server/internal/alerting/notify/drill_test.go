package notify

import (
	"strings"
	"testing"

	"banyan/server/internal/alerting/notify/message"
)

func TestEveryMessageOfADrillIsMarked(t *testing.T) {
	t.Parallel()
	for _, preset := range []string{"banyan", "slack", "teams", "telegram", "ntfy", "pagerduty"} {
		for _, wording := range [][]string{nil, {"title={{.Severity}}", "text={{.Alert.Path}}"}} {
			c := mustChannel(t, KindWebhook, append(wording, "preset="+preset, "url=http://127.0.0.1:9/topic", "token=t", "to=1")...)
			for _, event := range events {
				worded, body, err := c.preview(message.Example("drill-1", "hq", event, "error", "hot", noon))
				want := "[DRILL]"
				if preset == "pagerduty" && message.IsEnd(event) {
					want = `"resolve"`
				} else if preset == "pagerduty" && event == eventAcknowledged {
					want = "drill-1"
				}
				if err != nil || !strings.Contains(body, want) || !strings.HasPrefix(message.Brief(worded), "[DRILL]") {
					t.Errorf("%s by %s: %s, %v", event, preset, body, err)
				}
			}
		}
	}
}

func TestDigestWithARealAlertDoesNotReadAsADrill(t *testing.T) {
	n := message.Example("drill-1", "hq", eventDigest, "error", "Drill", noon)
	n.Alerts[1] = message.Alert{ID: "real", Event: eventRaised, Severity: "warning", Message: "hot", Active: true}
	if title := (message.Wording{}).RenderOrDefault(n).Title; strings.Contains(strings.ToLower(title), "drill") {
		t.Errorf("the title is %q", title)
	}
}
