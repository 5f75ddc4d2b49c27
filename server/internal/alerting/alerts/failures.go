package alerts

import (
	"time"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/template"
)

const settingAgainAfter = "notify_again_after"

func (s *spec) parseAgainAfter(get func(string) model.Value) error {
	s.againAfter = get(settingAgainAfter).Duration()
	if s.againAfter != 0 && (len(s.watches) == 0 || s.levels != nil) {
		return invalid.Setting(settingAgainAfter, "use it with watch and a condition, like when='value != 0'", "it is for exit codes and states, not for thresholds, queries or events")
	}
	return nil
}

// repeatFailure marks an active alert as worsened when a sample reports a different failure, or the
// same one after notify_again_after. An acknowledgement therefore covers only the failure that the
// user saw.
func (e *engine) repeatFailure(in *instance) {
	r := in.Record
	if !in.Active() || in.Verdict() != lifecycle.Raise || r.Missing {
		return
	}

	differs := template.Text(in.value) != r.Value
	persists := time.Duration(e.now-max(r.Since, r.WorseAt)) >= in.def.againAfter && r.ShelvedUntil == 0
	if differs || persists {
		e.describeVariable(in, r)
		in.Worsen(e.step(in, nil), r.Message)
		e.schedule(in)
	}
}
