package sinks

import (
	"testing"

	"banyan/model"
)

func TestTransitionsThatSetASeverityCarryIt(t *testing.T) {
	const severityColumn = 5
	for name, want := range map[string]string{"alert_raised": `"critical"`, "alert_worsened": `"critical"`, "alert_cleared": "null"} {
		event := model.KeptEvent{Event: model.Event{Name: name, Severity: model.SeverityCritical}}
		if got := alertRecord(&event, eventOrigin{}).Values[severityColumn].AppendJSON(nil); string(got) != want {
			t.Errorf("%s has the severity %s, want %s", name, got, want)
		}
	}
}
