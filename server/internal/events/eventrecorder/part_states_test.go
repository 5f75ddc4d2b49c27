package eventrecorder

import (
	"testing"

	"banyan/model"
)

func TestOnlyAFaultOfAPartIsAWarning(t *testing.T) {
	for want, states := range map[model.Severity][]string{
		model.SeverityInfo:    {"ok", "up"},
		model.SeverityNotice:  {"normal", "active", "established", "online", "presentOK", "noFault", "printing", "7"},
		model.SeverityWarning: {"critical", "warning", "notFunctioning", "presentNotOK", "predictiveFailure", "lowerLayerDown", "abnormal"},
		model.SeverityError:   {"failed"},
	} {
		for _, state := range states {
			if got := severityOfPart(state); got != want {
				t.Errorf("%s is %s, not %s", state, got, want)
			}
		}
	}
}
