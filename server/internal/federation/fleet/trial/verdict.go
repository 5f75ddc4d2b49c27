package trial

// Verdict is the state or the outcome of a trial. Verdicts are stored and cross links, so none may
// be renamed.
type Verdict string

// The verdicts before a trial has ended.
const (
	Ready   Verdict = "ready"   // the site has recorded its settings, and the change has not arrived
	Busy    Verdict = "busy"    // an earlier trial may still have to roll something back
	Running Verdict = "running" // the change is being watched
	// TakenBack means that settings were rolled back, and that the effect is not known yet.
	TakenBack Verdict = "taken-back"
)

// The verdicts of a trial that has ended.
const (
	Passed    Verdict = "passed"
	Unchanged Verdict = "unchanged"  // the version has changed nothing at this site
	Recovered Verdict = "recovered"  // devices answer again after the rollback
	StillDown Verdict = "still-down" // no device answers after the rollback
	Lost      Verdict = "lost"       // devices stopped answering, and nothing could be rolled back
	Flood     Verdict = "flood"      // the site has raised many new alerts
	Less      Verdict = "less"       // the site monitors less than before
	Unproven  Verdict = "unproven"   // a changed device has not had its good polls
	Missing   Verdict = "missing"    // the site knows no such trial, as after a restore
)

// TookBack reports whether the site has rolled settings back.
func (v Verdict) TookBack() bool { return v == TakenBack || v == Recovered || v == StillDown }

// Watching reports whether the change has arrived, and the trial has not ended.
func (v Verdict) Watching() bool { return v == Running || v == TakenBack }

// Report is what a site says about its trial.
type Report struct {
	Verdict Verdict `json:"verdict"`
	Detail  string  `json:"detail,omitempty"`
	Alerts  int     `json:"alerts,omitempty"` // new ones that concern what was changed
}
