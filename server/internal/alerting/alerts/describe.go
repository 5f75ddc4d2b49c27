package alerts

import (
	"cmp"
	"strings"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/dependents"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/alerting/alerts/template"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

// describeVariable fills in an occurrence of an alert on a variable.
func (e *engine) describeVariable(in *instance, r *lifecycle.Record) {
	c, there := e.Tree.Lookup(in.path)
	r.Value = template.Text(in.value)
	if in.def.rootCause && there {
		r.Covers, r.Affected = e.dependents(&c)
	}
	r.Behind = e.causeOf(in, lifecycle.Raise)
	r.Missing = in.missing
	reading, _ := e.Tree.Read(model.Address{Path: in.path, Name: in.variable})
	r.Unit = reading.Unit

	message := in.def.message
	measure := r.Value
	unit := r.Unit
	if k := in.check; k != nil {
		message = template.OfCheck(k.Name, k.Message, variableNames, in.device)
		measure = cmp.Or(k.loss.message, checks.Rounded(k.reading.Measure), r.Value)
		unit = cmp.Or(k.Unit, unit)
		if k.countsLosses() {
			r.Value = "" // the state of the device says nothing about them
			k.loss.hide(r, in.path)
		}
		r.Labels = map[string]string{labelCheck: k.Name}
		r.Description = lifecycle.Shorten(cmp.Or(in.def.description, k.Description), lifecycle.MaxMessageBytes)
		if k.countsFailedPolls() {
			e.describeFailedPolls(in, r)
		}
	}
	e.markAfterUpgrade(in, r)

	label := cmp.Or(c.Label, in.path.Base())
	if in.def.builtin == builtin.UpgradeFailed {
		label, r.Named = e.placeOfFailedUpgrade()
	}

	quote := func(variable string) { // a summary can name any part of its device
		if !there {
			return
		}
		if declared := e.Kinds.Declared(c.Schema.Kind); declared.HasSummaries(c.Schema) && declared.IsSummary(variable) {
			r.Named = []model.Path{access.NameAllBelow(in.path)}
		}
	}
	quote(in.variable)
	if in.check != nil && in.check.countsFailedPolls() {
		quote(devices.VariableLastError)
	}
	lookup := func(name string) string {
		switch group, member, _ := strings.Cut(name, "."); group {
		case "device":
			device, _ := e.deviceOf(in.path)
			return cmp.Or(device.Label, device.Path.Base())
		case "measure":
			return measure
		case "threshold":
			return in.threshold()
		case "path":
			return in.path.String()
		case "name":
			return dependents.Name(e.Tree, in.path, in.def.builtin != "")
		case "label":
			return label
		case "variable":
			return in.variable
		case "value":
			return e.stateWithShare(in, r.Value)
		case "node":
			return ownerName(&c, e.Name)
		case "unit":
			return unit
		case "vars":
			quote(member)
			return template.Text(e.siblingValues(in, model.EntryVariable, []string{member})[member])
		default:
			return template.Text(e.siblingValues(in, model.EntrySetting, []string{member})[member])
		}
	}

	if k := in.check; k == nil {
		r.Message = message.Render(lookup)
	} else {
		r.Message = message.WithoutRepeat("label", lookup("label")).Render(lookup)
		measure = checks.Rounded(k.reading.Measure) // in a detail, the value does not stand in for it
		r.Message += template.Details(k.Details, variableNames, lookup)
	}
	if in.isEstimate() {
		r.Message += " (from incomplete data)"
	}

	if !in.missing {
		return
	}
	r.Limit = "no data for " + in.def.missingFor.String()
	if in.def.limit != "" { // its message is about a value, and would quote one that was in order
		r.Message = "no data from " + in.key + " for " + in.def.missingFor.String()
	}
}

// placeOfFailedUpgrade returns the name of the site that has stopped a roll-out, or else of this
// node. named is the context that a user must be allowed to see in order to see the alert.
func (e *engine) placeOfFailedUpgrade() (label string, named []model.Path) {
	if system, found := e.FailedUpgrade(); found {
		return system.Parent().String(), []model.Path{system}
	}
	return e.Name, nil
}

// refreshMessage renders the message of a check's alert again, without a notification. It does
// nothing while the value is at another level than the alert, or while the tree has a newer value.
func (e *engine) refreshMessage(in *instance) {
	if !in.Active() || in.level != in.alertLevel() || !e.latest(in.path, in.variable).Value.Equal(in.value) {
		return
	}
	e.renderAgain(in)
}

// hasNewCause reports whether an active alert of a built-in definition quotes a problem that has changed.
func (in *instance) hasNewCause() bool {
	return in.Active() && in.Verdict() == lifecycle.Raise && builtin.QuotesProblem(in.def.builtin)
}

// renderAgain brings the message of an active alert up to date, without a notification.
func (e *engine) renderAgain(in *instance) {
	r, now := in.Record, *in.Record
	e.describeVariable(in, &now)
	if now.Message != r.Message {
		r.Message = now.Message
		r.Value = now.Value
		if in.check != nil && in.check.countsLosses() {
			r.Named = now.Named
		}
		e.markDirty(in)
	}
}

// ownerName returns the name of the node that owns a context; self is this node's name.
func ownerName(c *tree.Context, self string) string {
	if len(c.Route) == 0 {
		return self
	}
	return c.Route[len(c.Route)-1].Name
}

// labelOf names a subject for readers: its device, followed by the part of it.
func (e *engine) labelOf(subject model.Path) string {
	if subject == controller.EventsPath || subject == controller.SystemPath {
		return ""
	}
	own, _ := e.Tree.Lookup(subject)
	label := cmp.Or(own.Label, subject.Base())
	for path := subject.Parent(); !path.IsRoot() && (own.Schema == nil || !subjects.IsDevice(own.Schema)); path = path.Parent() {
		if c, there := e.Tree.Lookup(path); there && subjects.IsDevice(c.Schema) {
			if device := cmp.Or(c.Label, path.Base()); label == "values" { // where devices without a profile put their fields
				label = device
			} else {
				label = device + ", " + label
			}
			break
		}
	}
	return lifecycle.Shorten(label, lifecycle.MaxValueBytes)
}

// applyDefinitionChange updates an active alert after its definition was edited.
func (e *engine) applyDefinitionChange(in *instance) {
	d, r := in.def, in.Record
	if !in.Active() || !d.running() || builtin.Received(d.builtin) {
		return
	}
	if r.Basis != "" && (r.Basis == basisOfEvents) != d.onEvents {
		in.Retire(e.step(in, nil), "its definition was changed")
		return
	}

	description, runbook := series.Guidance(r.Annotations, d.description, d.runbook)
	if in.belongsToCheck() {
		description = cmp.Or(description, r.Description)
	}
	if r.Description != description || r.Runbook != runbook {
		r.Description = description
		r.Runbook = runbook
		e.markDirty(in)
	}
	if t := in.thresholds(); !in.belongsToCheck() && t != r.Thresholds {
		r.Thresholds = t
		e.markDirty(in)
	}
	if in.hasFixedSeverity() {
		e.regrade(in, d.severity)
		r.Peak = lifecycle.Peak{} // an edit does not count as flapping
	}
}

// hasFixedSeverity reports whether the definition's severity setting alone decides the severity of
// an instance's alerts.
func (in *instance) hasFixedSeverity() bool {
	switch d := in.def; {
	// The severity is that of the event.
	case d.severity == 0:
		return false

	// The severity follows the thresholds.
	case d.levels != nil, in.belongsToCheck():
		return false

	// An alerting rule can give each series its own severity.
	case d.rule != nil:
		return !d.rule.Alerting.Grades()
	}
	return true
}

// regrade changes the severity of an active alert.
func (e *engine) regrade(in *instance, severity model.Severity) {
	r := in.Record
	was := r.Severity
	r.Severity = severity

	// The message of one level is wrong for the other.
	setByRule := in.sample != nil && in.sample.Texts != nil && in.sample.Texts.Severity == severity
	if in.hasLevels() || setByRule {
		r.Limit = in.limit()
		switch {
		case in.describe != nil:
			in.describe(r)
			e.markAfterUpgrade(in, r)
		case in.onVariable():
			e.describeVariable(in, r)
		}
	}

	if severity != was {
		in.Regrade(e.step(in, nil), was)
		e.markDirty(in)
	}
}

// maskedSetting masks what looks like a secret in a setting that a condition or a message refers to.
func (e *engine) maskedSetting(path model.Path, name string, v model.Value) model.Value {
	if v.Type() != model.TypeString {
		return v
	}
	c, there := e.Tree.Lookup(path)
	if !there {
		return model.Value{}
	}
	return router.Masked(&c, name, v)
}
