package alerts

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/blind"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/checks"
)

// A limit is "blind" when a value that it watches has become bad, missing or silent, so that it can
// no longer raise an alert. Package blind detects this; this file turns its findings into alerts.
//
// groupOutageSuffix ends the identity of the root-cause alert for several MQTT devices that became
// blind at the same time.
const groupOutageSuffix = " many"

const blindDescription = "A value that a limit or a check watches was good, and can no longer be judged. " +
	"Repair its sensor; for a model, the coverage shows which one has stopped. If the value is gone for good, clear this alert: it returns only after the value has been good again."

// blindAlerts returns the instances of the definitions for blind limits that have a record.
func (e *engine) blindAlerts() (all []*instance) {
	for _, d := range e.definitions {
		if d.builtin != builtin.BlindLimit {
			continue
		}
		for _, in := range d.instances {
			if in.Record != nil {
				all = append(all, in)
			}
		}
	}
	return all
}

// mayAcceptLoss reports whether a user could operate every alert that the alert at a path says cannot be raised.
func (e *engine) mayAcceptLoss(at model.Path, by access.Principal) bool {
	e.lock()
	defer e.mu.Unlock()
	in := e.records[at]
	if in == nil || in.Record == nil {
		return true
	}

	user, decider := &author{Principal: by}, e.Router.Decider()
	return !slices.ContainsFunc(in.Record.Blinded, func(b lifecycle.Blinded) bool {
		subject := &access.Subject{Kind: KindOpen, Path: b.Path}
		return !user.may(decider, access.Entity{Path: lifecycle.ContextPath(b.Definition, b.Path, ""), Kind: KindOpen, Subject: subject}, model.RightOperate)
	})
}

// acceptCleared tells the monitor to accept the loss of the values whose alert a user has cleared.
// It reads the records, because they are committed before the user gets an answer.
func (e *engine) acceptCleared() {
	for _, in := range e.blindAlerts() {
		if r := in.Record; in.accepted != r.ID && !r.Active && r.Latest(lifecycle.Cleared).By != "" {
			in.accepted = r.ID
			e.blind.Accept(checks.Scope(in.def.path), in.path, strings.HasSuffix(in.identity, groupOutageSuffix))
		}
	}
}

// applyFindings raises, updates and ends the alerts about blind limits.
func (e *engine) applyFindings(findings []blind.Finding) {
	blinded := map[*instance]bool{}
	for i := range findings {
		f := &findings[i]
		d := e.blindDefinition(f.Scope)
		if d == nil {
			continue
		}
		identity := f.Subject.String()
		if f.OfMany {
			identity += groupOutageSuffix
		}

		switch in := d.group(identity, f.Subject, f.Text != ""); {
		case f.Text != "":
			blinded[in] = true
			e.raiseBlind(in, f)
		case in != nil && f.Recovered:
			in.Resolve(e.step(in, nil), "")
			e.settle(in)
		}
	}

	for _, in := range e.blindAlerts() {
		if in.Active() && !blinded[in] {
			why := "its values are no longer watched"
			if !in.Record.Behind.IsRoot() {
				why = "the outage is over, or its values are no longer watched"
			}
			in.Retire(e.step(in, nil), why)
			e.settle(in)
		}
	}
}

// raiseBlind raises or updates the alert for one finding. Its severity is that of the most severe
// blind limit, capped at the definition's.
func (e *engine) raiseBlind(in *instance, f *blind.Finding) {
	var severity model.Severity
	for _, limit := range f.Limits {
		severity = max(severity, min(limit.Severity, in.def.severity))
	}
	describe := func(r *lifecycle.Record) {
		r.Message = lifecycle.Shorten(e.labelOf(in.path)+": "+f.Text, lifecycle.MaxMessageBytes)
		r.Blinded = f.Limits
		r.Named, r.Divisible = f.Named, len(f.Named) > 1
		r.Local = in.def.local || f.Local
		if in.key == overflowKey {
			r.Message = overflowMessage(in.def)
			r.Named, r.Divisible = nil, false
			r.Blinded = nil
		}
	}
	step := e.step(in, func(r *lifecycle.Record) {
		describe(r)
		r.Severity = severity
		r.Clearable = true
		r.Behind = f.Behind
		if r.Description == "" {
			r.Description = blindDescription
		}
		if f.OfMany {
			r.Covers = []model.Path{f.Subject}
		}
		if mark := e.externalMark(builtin.BlindLimit, ""); mark != "" {
			r.Labels = map[string]string{LabelAfterUpgrade: mark}
		}
	})

	if in.Occur(step) || in.key == overflowKey {
		e.settle(in)
		return
	}

	r, before := in.Record, *in.Record
	describe(r)
	e.regrade(in, severity)
	e.setCause(in, f.Behind)
	if f.Worse && r.Worsened == before.Worsened {
		in.Worsen(step, "a further value is blind") // the timeline outlasts Named
	}
	if r.Message != before.Message || !slices.Equal(r.Blinded, before.Blinded) || !slices.Equal(r.Named, before.Named) {
		e.markDirty(in)
	}
	e.schedule(in)
}

// hasBlindLimit reports whether a limit or a check on a visible value of a device cannot be judged now.
func (e *engine) hasBlindLimit(device model.Path, viewer *author) bool {
	e.lock()
	defer e.mu.Unlock()
	return slices.ContainsFunc(e.blind.Broken(), func(broken blind.Watched) bool {
		at, kind := broken.At, ""
		if c, there := e.Tree.Lookup(at.Path); there {
			kind = c.Schema.Kind
		}
		return device.Contains(at.Path) && viewer.sees(e.decider, at.Path, kind, model.EntryVariable, at.Name)
	})
}
