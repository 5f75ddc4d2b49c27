package rules

import (
	"testing"
	"time"

	"banyan/model"
)

// TestAwayLetsAbsenceWait checks that an absence rule waits a whole window after a long downtime, and
// only a little longer after a short one.
func TestAwayLetsAbsenceWait(t *testing.T) {
	for _, c := range []struct{ away, told time.Duration }{
		{0, time.Hour}, {time.Second, time.Hour + 20*time.Second}, {10 * time.Minute, 90 * time.Minute}, {10 * time.Hour, 11*time.Hour + 20*time.Minute},
	} {
		e := &Engine{}
		if err := e.Set([]Rule{{ID: ruleID, When: `name == "beat"`, Unless: `name == "beat"`, By: []string{"source"}, Count: 1, Window: time.Hour, Severity: model.SeverityInfo}}); err != nil {
			t.Fatal(err)
		}
		beat := happen("0 a beat")
		e.Observe(beat)
		from := beat.Committed + model.Time(20*time.Minute)
		e.Away(Away{from, from + model.Time(c.away)})
		told := beat.Committed + model.Time(c.told+Slack)
		e.Advance(told)
		if len(e.Findings()) > 0 {
			t.Errorf("after %s away it is told too soon", c.away)
		}
		e.Advance(told + 1)
		if len(e.Findings()) != 1 {
			t.Errorf("after %s away it is not told after %s", c.away, c.told)
		}
	}
}
