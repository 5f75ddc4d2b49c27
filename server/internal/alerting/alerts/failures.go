package alerts

import (
	"time"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/template"
)

const settingAgainAfter = "notify_again_after"

// Unless a definition has notify_again_after, an alert on the outcome of a job notifies again after
// jobAgainAfter, which is less than a day so that it reports each night's run. A changed outcome
// notifies at once, but not within jobRenewalGap of the last such notification.
const jobAgainAfter, jobRenewalGap = 20 * time.Hour, time.Hour

func (s *spec) parseAgainAfter(get func(string) model.Value) error {
	given := get(settingAgainAfter)
	onCondition := len(s.watches) > 0 && s.levels == nil
	s.againAfter = given.Duration()
	s.renewsJobs = given.IsNone() && onCondition && s.builtin == "" && !s.onUnchanged
	if s.againAfter != 0 && !onCondition {
		return invalid.Setting(settingAgainAfter, "use it with watch and a condition, like when='value != 0'", "it is for exit codes and states, not for thresholds, queries or events")
	}
	return nil
}

// isJobOutcome reports whether the variable is an exit code, or the state of a task. The state of
// anything else may be a sensor's, whose changes are no new failures.
func (in *instance) isJobOutcome() bool {
	return in.variable == "exit_code" || in.kind == "task" && (in.variable == "state" || in.variable == "problem")
}

// renewal returns after how long the same failure notifies again, or 0 if the alert never does, and
// the minimum time between two such notifications.
func (in *instance) renewal() (after, gap time.Duration) {
	if in.def.renewsJobs && in.isJobOutcome() {
		return jobAgainAfter, jobRenewalGap
	}
	return in.def.againAfter, 0
}

// repeatFailure marks an active alert as worsened when its variable shows a different failure, or when
// a new sample reports the same one after notify_again_after. An acknowledgement therefore covers only
// the failure that the user saw.
func (e *engine) repeatFailure(in *instance, isNewSample bool) {
	after, gap := in.renewal()
	if after <= 0 || !in.Active() {
		return
	}
	r := in.Record
	tooSoon := r.WorseAt != 0 && time.Duration(e.now-r.WorseAt).Abs() < gap // the sweep tries again
	if in.Verdict() != lifecycle.Raise || r.Missing || tooSoon {
		return
	}

	differs := template.Text(in.value) != r.Value
	persists := isNewSample && time.Duration(e.now-max(r.Since, r.WorseAt)) >= after && r.ShelvedUntil == 0
	if differs || persists {
		e.describeVariable(in, r)
		in.Worsen(e.step(in, nil), r.Message)
		e.schedule(in)
	}
}
