package sinks

import (
	"strings"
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

func TestActionOfAnEarlierReleaseIsSentWithoutItsSecret(t *testing.T) {
	const fieldsColumn = 9
	event := model.KeptEvent{Event: model.Event{Name: "act", Fields: []model.Argument{
		{Name: "name", Value: model.String("url")}, {Name: "what", Value: model.String("http://h/?api_key=Tulip123")},
	}}}
	record := eventRecord(&event, model.LogEvent, eventOrigin{}, func(v model.Value) model.Value { return v })
	if got := record.Values[fieldsColumn].Text(); !strings.Contains(got, "api_key=~masked~") {
		t.Errorf("the fields are %s", got)
	}
}
