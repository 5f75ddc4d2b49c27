package rollout

import (
	"fmt"
	"slices"
	"strings"

	"banyan/server/internal/federation/fleet/trial"
)

// The phases of a roll-out.
const (
	Running  = "running"
	Waiting  = "waiting" // no site can go first
	Paused   = "paused"  // a user must review a finding
	Stopped  = "stopped" // a site has rolled the version back
	Complete = "complete"
	// Incomplete means that every site has had its turn, and some refuse the version.
	Incomplete = "incomplete"
)

// Held reports whether the roll-out is paused or stopped, until a user resumes it.
func (r *Rollout) Held() bool {
	phase, _ := r.Phase()
	return phase == Stopped || phase == Paused
}

// Phase returns the phase and its reason. The reason neither names nor quotes a site, since its
// readers may not be allowed to see every site.
func (r *Rollout) Phase() (phase, reason string) {
	verdicts, findings := map[trial.Verdict]int{}, map[string]int{}
	for _, m := range r.Members {
		verdicts[m.Verdict]++
		findings[r.pauseReason(m)]++
	}
	delete(findings, "")

	const tookBack = "changed devices stopped answering, and their connection settings were taken back"
	switch {
	case verdicts[trial.Recovered] > 0:
		return Stopped, tookBack + "; they answer again"
	case verdicts[trial.TakenBack] > 0:
		return Stopped, tookBack
	case verdicts[trial.StillDown] > 0:
		return Stopped, tookBack + "; they stay down, so the change was probably not the cause"
	case len(findings) > 0:
		var reasons []string
		for finding, sites := range findings {
			reasons = append(reasons, fmt.Sprintf("%s (sites: %d of %d)", finding, sites, len(r.Members)))
		}
		slices.Sort(reasons)
		return Paused, strings.Join(reasons, "; ")
	case r.hasAlertFlood():
		return Paused, fmt.Sprintf("%s: the change has raised %d at %d sites", floodReason, r.alerts(), len(r.Members))
	case r.Proven:
		return Complete, ""
	case r.waiting != "":
		return Waiting, r.waiting
	}
	return Running, fmt.Sprintf("ring %d", max(r.Ring, 1))
}

// Shown is Phase as users see it. It also depends on whether the assignment is enabled, and on the
// number of sites at which it fails.
func (r *Rollout) Shown(enabled bool, failed int) (phase, reason string) {
	phase, reason = r.Phase()
	switch {
	case phase == Complete && failed > 0:
		return Incomplete, fmt.Sprintf("the version is refused (sites: %d)", failed)
	case (phase == Running || phase == Waiting) && !enabled:
		return Waiting, "the assignment is paused"
	}
	return phase, reason
}

const floodReason = "a flood of new alerts"

// pauseReason returns why a member pauses the roll-out, or "".
func (r *Rollout) pauseReason(m *Member) string {
	switch {
	// The site may have rolled the version back.
	case m.Verdict == trial.Missing:
		return "a site has lost the record of its trial"

	// The version is in use everywhere else, and must reach sites that join.
	case r.Proven, m.Excused, slices.Contains(r.Accepted, m.Verdict):
		return ""
	case m.silent:
		return "there is no report of the trial"
	}

	switch m.Verdict {
	case trial.Passed, trial.Unchanged, trial.Running, Admitted, Untried:
		return ""
	case trial.Flood:
		return floodReason
	case trial.Less:
		return "less is watched than before"
	case trial.Lost:
		return "changed devices stopped answering, and nothing could be taken back"
	case trial.Unproven: // a large fleet always has some device that is down
		return onlyIf(m.First, "changed devices have had no good polls")
	case Refused:
		return onlyIf(m.First, "the version was refused")
	}
	return onlyIf(!m.Verdict.TookBack(), "the outcome of the trial is unknown")
}

func onlyIf(holds bool, reason string) string {
	if holds {
		return reason
	}
	return ""
}

// hasAlertFlood reports whether the change has raised at least one alert per site, on average.
// Small sites never have a flood of their own, even when the fleet as a whole does.
func (r *Rollout) hasAlertFlood() bool {
	return !r.Proven && !slices.Contains(r.Accepted, trial.Flood) && r.alerts() >= max(FirstSites, len(r.Members))
}

// alerts sums the members' new alerts. It skips running trials, whose alerts may be about devices
// that will be rolled back.
func (r *Rollout) alerts() (sum int) {
	for _, m := range r.Members {
		if !m.unfinished() && !m.Verdict.TookBack() {
			sum += m.Alerts
		}
	}
	return sum
}
