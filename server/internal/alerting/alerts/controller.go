package alerts

import (
	"cmp"
	"context"
	"slices"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

// definitions is the controller of alert definitions.
type definitions struct {
	controller.Passive
	*Config
	engine *engine
}

// Check refuses a definition that cannot be evaluated, and records its author.
func (d definitions) Check(_ context.Context, p *controller.Proposal) error {
	which := ""
	if p.At != nil {
		which = p.At.SettingNamed(settingBuiltin).Text()
	}
	if p.Op == controller.OpRemove {
		if _, ofTenant := isolation.Above(p.Tree, p.Path); which != "" && !ofTenant { // a tenant's must go with the tenant
			return &model.Error{Kind: model.KindUnsupported, Detail: "a built-in definition cannot be removed", Remedy: "set enabled to false"}
		}
		return nil
	}

	if err := cmp.Or(CheckPlace(p), refuseWritten(p)); err != nil {
		return err
	}
	for i, s := range p.Settings {
		if v, given := builtin.ValueIn(checks.Scope(p.Path), which, s.Name); given && s.Value.IsNone() {
			p.Settings[i].Value = v
		}
	}

	if name := changedInBuiltin(p.After); which == builtinChecks && name != "" {
		return invalid.Setting(name, "use `banyan checks set`", "each check has its own value for this setting")
	}
	if s, err := parseSpec(p.After); err != nil {
		return err
	} else if s.rule != nil {
		if _, err := d.Query.Selectors(s.rule.Query); err != nil {
			return invalid.Setting(series.SettingQuery, "write PromQL like avg_over_time(temperature[1h]) > 80", "%s", err.Error())
		}
	}

	if p.Op == controller.OpCreate || changesAuthor(p.Settings, p.After) {
		return runas.Sign(p)
	}
	return nil
}

// CheckPlace refuses the folders that other modules interpret, and paths too long to have a child.
func CheckPlace(p *controller.Proposal) error {
	_, tooLong := p.Path.Child(lifecycle.Digest(""))
	if tooLong != nil || slices.ContainsFunc(controller.OwnPlaces, func(place controller.OwnPlace) bool { return place.Path.Contains(p.Path) }) {
		return invalid.Input("choose one like /alerts/NAME", "%s", "a context of the kind "+p.Schema.Kind+" cannot be at this path")
	}
	return nil
}

// openAlerts is the controller of the alerts that this node owns.
type openAlerts struct {
	controller.Passive
	engine *engine
}

// Check refuses every change but the removal that comes with that of the definition.
func (openAlerts) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	return &model.Error{Kind: model.KindUnsupported, Detail: "the state of an alert is written by the node", Remedy: "use banyan alerts ack, shelve, assign or comment"}
}

// Call applies a user's action, and returns when it is committed.
func (o openAlerts) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	given := controller.ArgumentsOf(arguments)
	action := lifecycle.Action{
		Name: function, Alert: given[lifecycle.ParameterID].Text(), Token: given[lifecycle.ParameterToken].Text(), Comment: given[lifecycle.ParameterComment].Text(),
		Assignee: given[lifecycle.ParameterAssignee].Text(), Until: given[lifecycle.ParameterUntil].Time(), Stage: int(given[lifecycle.ParameterStage].Int64()),
	}
	if function == lifecycle.ClearByHand && !o.engine.mayAcceptLoss(at.Path, by) {
		return nil, model.Errorf(model.KindDenied, "clearing it accepts that its limits raise no alerts, so it needs operate on all of those")
	}
	action.By, action.Via = controller.Actor(by, o.engine.Name)
	return nil, o.engine.act(ctx, at.Path, action)
}
