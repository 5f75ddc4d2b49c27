package pagerduty

import (
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/index"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

func TestAcknowledgementAppliesOnlyToWhatWasPaged(t *testing.T) {
	now := time.Now()
	earlier, later := model.TimeOf(now.Add(-time.Minute)), model.TimeOf(now.Add(time.Minute))
	raised := index.Entry{Kind: lifecycle.Raised, Time: earlier}
	for name, test := range map[string]struct {
		severity string
		worsened int
		timeline []index.Entry
		want     bool
	}{
		"plain":                 {"critical", 0, []index.Entry{raised}, true},
		"the site's clock runs": {"critical", 0, []index.Entry{{Kind: lifecycle.Raised, Time: later}}, true},
		"the second page":       {"critical", 1, []index.Entry{raised, {Kind: lifecycle.Worsened, Time: earlier}}, true},
		"the first page":        {"warning", 1, []index.Entry{raised, {Kind: lifecycle.Worsened, Time: earlier}}, false},
		"worse since":           {"critical", 1, []index.Entry{raised, {Kind: lifecycle.Worsened, Time: later}}, false},
		"taken back":            {"critical", 0, []index.Entry{raised, {Kind: lifecycle.Unacknowledged, Time: later}}, false},
		"before the timeline":   {"critical", 0, []index.Entry{{Kind: lifecycle.Commented, Time: later}}, false},
	} {
		a := &alerts.Alert{Severity: model.SeverityCritical, Worsened: test.worsened, Timeline: test.timeline}
		if got := (acknowledgement{severity: test.severity, time: now}).applies(a); got != test.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
