package coverage

import (
	"cmp"
	"slices"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/notify"
)

// A limit is blind if the value that it watches is bad, gone or silent, so that it cannot raise an alert.
// The definition blind-limit reports that.

// unreportedLimit is a limit whose blindness no tier so far would notify anybody of.
type unreportedLimit struct {
	alerts.SupposedLimit
	Heard bool `json:"heard,omitempty"` // the limit's own alert would reach somebody
}

// addBlindness notes a limit that is blind now, or would not learn that its value has stopped.
func (v *survey) addBlindness(e *entry, w *alerts.Watch) {
	if v.countVisible([]model.Path{w.Unnoticed}) > 0 && !w.Unnoticed.IsRoot() {
		e.Silence = cmp.Or(e.Silence, note{Cause: causeSilence, About: w.Unnoticed})
	}
	if v.countVisible([]model.Path{w.Blind}) > 0 && !w.Blind.IsRoot() {
		e.Silence = note{Cause: causeBlind, About: w.Blind}
	}
}

func (v *survey) addLimits(e *entry, w *alerts.Watch) {
	for _, l := range w.Limits {
		if _, visible := v.visible(l.Limit.Definition); visible {
			e.Limits = append(e.Limits, unreportedLimit{SupposedLimit: l})
		}
	}
}

// dropReportedLimits removes the limits whose blindness this node would notify somebody of.
func (r *routing) dropReportedLimits(e *entry) {
	var unreported []unreportedLimit
	for _, l := range e.Limits {
		own, ownExists := r.supposedAt(e, l.Limit)
		blind, blindExists := r.supposedAt(e, l.Blind)
		if ownExists && blindExists {
			blind.Blinded = []lifecycle.Blinded{{Definition: own.Definition, Path: own.Path, Severity: own.Severity}}
			if slices.ContainsFunc(r.forecast.Of(blind), mayReach) {
				continue
			}
		}
		l.Heard = l.Heard || ownExists && slices.ContainsFunc(r.forecast.Of(own), mayReach)
		unreported = append(unreported, l)
	}
	e.Limits = unreported
}

func mayReach(p notify.Prospect) bool { return !p.Standby && (p.Hidden || p.Problem == "") }

// supposedAt returns the alert of a definition about a device, if that would be at this node.
func (r *routing) supposedAt(e *entry, supposed alerts.Supposed) (*alerts.Alert, bool) {
	about := r.Subjects.Of(supposed.Definition)
	if about == nil || supposed.Local && !about.Root.IsRoot() {
		return nil, false
	}
	here := origin{supposed.Definition, about.Root}
	return (&alert{Supposed: supposed}).hypothetical(e, here, here), true
}

// watchedOf returns the evidence that a device is watched. It is a problem instead if a limit is blind, or
// could become blind unnoticed.
func watchedOf(e *entry) evidence {
	if e.Silence != (note{}) {
		return evidence{Problem: e.Silence}
	}
	for _, l := range e.Limits {
		switch {
		case l.Blind.Definition.IsRoot():
			return evidence{Problem: note{Cause: causeBlindOff, About: l.Limit.Definition}}
		case l.Heard:
			return evidence{Doubt: e.Notified.Doubt, Problem: note{Cause: causeBlindUnheard, About: l.Limit.Definition}}
		}
	}
	return e.Watched
}
