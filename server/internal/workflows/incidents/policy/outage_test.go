package policy

import (
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/workflows/incidents/timeline"
)

func TestWhatJoinsAnOutage(t *testing.T) {
	p := &Policy{Within: 15 * time.Minute, groupOutages: true}
	for _, c := range []struct {
		first, next, site string
		after             time.Duration
		want              bool
	}{
		{outageOfSite, outageOfDevice, "/", time.Hour, true},
		{outageOfSite, outageOfDevice, "/kiel", time.Minute, false},
		{outageOfSite, "", "/", time.Minute, false},
		{outageOfDevice, outageOfPort, "/", time.Minute, true},
		{outageOfDevice, outageOfDevice, "/", time.Hour, false},
		{outageOfPort, outageOfPort, "/", time.Minute, false},
	} {
		in, err := timeline.Begin(timeline.Entry{}, model.SeverityError, []*timeline.Alert{{ID: "a", Active: true, Outage: c.first}}, 1)
		f := &Facts{Alert: &timeline.Alert{Outage: c.next, Site: model.MustPath(c.site)}}
		if got := p.sharesOutage(in, f, model.Time(c.after)); err != nil || got != c.want {
			t.Errorf("%+v: %t, %v", c, got, err)
		}
	}

	if kind := new(Policy).OutageOf(&alerts.Alert{Definition: model.MustPath("/alerts/link-down")}); kind != "" {
		t.Errorf("a policy without the setting sees an outage of a %s", kind)
	}
}

func TestTitleHasNoHint(t *testing.T) {
	const what = "core is down (no-response): no answer"
	f := &Facts{Alert: &timeline.Alert{Label: "core", Message: what + " (the community may be wrong)"}, Definition: model.MustPath("/alerts/device-down")}
	if got := new(Policy).Title(f); got != what {
		t.Error(got)
	}
}
