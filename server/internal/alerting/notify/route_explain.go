package notify

import (
	"cmp"
	"context"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/maintenance"
	"banyan/server/internal/alerting/notify/explanation"
	"banyan/server/internal/alerting/notify/paging"
	"banyan/server/internal/alerting/notify/standby"
	"banyan/server/internal/alerting/oncall/rota"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/tags"
	"banyan/tree"
)

var routeTestFunction = model.Function{
	Name: functionTest, Right: model.RightView, Idempotent: true, Description: "Lists the channels that this route would notify of an alert. It sends nothing.",
	Parameters: []model.Field{
		{Name: "path", Type: model.TypeRef, Description: "The context that the alert is about."},
		{Name: "severity", Type: model.TypeString, Optional: true, Description: "Of the alert, by default warning."},
		{Name: "definition", Type: model.TypeRef, Optional: true, Description: "The path of its definition. Without it, any definition is assumed."},
		{Name: settingLabels, Type: model.TypeString, Optional: true, Description: "Its labels, like check=port-down. Without them, any are assumed."},
		{Name: "at", Type: model.TypeTime, Optional: true, Description: "When it is raised, by default now."},
	},
	Results: []model.Field{
		{Name: "channels", Type: model.TypeTable, Description: "Each channel with its role (first, escalation or fallback), its delay and its state."},
		{Name: "reason", Type: model.TypeString, Description: "Why none would be notified, or on what it depends."},
	},
}

var routeTestColumns = []model.Column{
	{Name: "channel", Type: model.TypeString}, {Name: "role", Type: model.TypeString}, {Name: "after", Type: model.TypeDuration}, {Name: "state", Type: model.TypeString},
}

// Call runs a function of a route.
func (c routes) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	given := controller.ArgumentsOf(arguments)
	switch function {
	case functionCheck:
		return c.service.checkRoute(ctx, at)
	case standby.FunctionReport:
		return nil, c.service.reportLink(ctx, at, by, given[standby.ParameterUp].Bool(), given[standby.ParameterName].Text())
	case explanation.Function.Name:
		return c.service.standing(ctx, at, given[explanation.ParameterAlert].Text(), by)
	}
	return c.service.testRoute(at, given, by)
}

// testRoute answers which channels the route would notify.
func (s *Service) testRoute(at *tree.Context, given controller.Arguments, by access.Principal) ([]model.Argument, error) {
	r, err := newRoute(at.Path.String(), at.SettingNamed)
	if err != nil {
		return nil, err
	}
	if s.inTenant(at.Path) {
		r.within, _ = isolation.PlaceOf(at.Path)
	}

	o := &observed{}
	subject, inside := given["path"].Ref()
	definition, defined := given["definition"].Ref()
	o.path, o.definition = subject.Path, definition.Path
	if o.severity, err = model.ParseSeverity(cmp.Or(given["severity"].Text(), model.SeverityWarning.String())); err != nil {
		return nil, err
	}
	if o.Alert.Labels, err = tags.ParseLabels(given[settingLabels].Text()); err != nil {
		return nil, err
	}
	decider := s.cfg.Router.Decider()
	o.Alert.Tags = tags.NewReader(s.cfg.Tree, decider, by).At(o.path)
	when := cmp.Or(given["at"].Time(), model.TimeOf(s.cfg.Now()))

	reason, matches := r.explain(o, at.SettingNamed(settingEnabled).Bool(), when)
	if window, covered := maintenance.Find(s.cfg.Tree, decider, by, o.path, when); matches && covered {
		reason = "the maintenance window " + window.String() + " covers it"
		matches = false
	}

	supposed := &alerts.Alert{Path: o.path, Definition: o.definition}
	supposed.Root, supposed.Context = s.placeOfAlert(o)
	if problem := s.withholds(r, supposed, when.Std()); matches && problem != "" {
		reason, matches = problem, false
	}
	if !inside || !defined && !given["definition"].IsNone() {
		reason, matches = "its node does not see that alert", false
	}

	table := &model.Table{Columns: routeTestColumns}
	for _, st := range r.stages() {
		if !matches {
			break
		}
		state, visible := s.stageState(r, st, supposed, by, when.Std())
		if path, _ := model.ParsePath(st.target); visible && state == "" {
			state = s.cfg.Variable(path, "state").Text()
		}
		table.Rows = append(table.Rows, []model.Value{model.String(st.target), model.String(st.role), model.Duration(st.after), model.String(state)})
	}
	return []model.Argument{{Name: "channels", Value: model.TableValue(table)}, {Name: "reason", Value: model.String(reason)}}, nil
}

// Roles of what a route names.
const (
	roleFirst      = "first"
	roleEscalation = "escalation"
	roleFallback   = "fallback"
)

// Texts in the result of a route test.
const (
	reasonOffDuty    = "it is off duty then"
	stateMissing     = "missing"
	stateStopped     = "stopped, because the route's author is gone or may no longer see the route"
	prospectNotifies = "notifies " // and the user
	prospectWaits    = "waits for the end of the quiet hours of "
)

// stage is a channel, a rota or a user in one of its roles in a route.
type stage struct {
	target, role string
	after        time.Duration
}

// stages lists them in order, with the fallback last.
func (r *route) stages() (all []stage) {
	for _, channel := range r.Channels {
		all = append(all, stage{channel, roleFirst, 0})
	}
	for _, step := range r.Steps {
		all = append(all, stage{step.Channel, roleEscalation, step.After})
	}
	if r.Fallback != "" {
		all = append(all, stage{r.Fallback, roleFallback, r.fallbackAfter})
	}
	return all
}

// takes reports whether the route's filters select a new alert.
func (r *route) takes(o *observed) bool {
	r.match(o, nil)
	return o.Match != paging.Unmatched
}

// withholds says why a route would not send an alert that its filters select, or is empty.
func (s *Service) withholds(r *route, a *alerts.Alert, raised time.Time) string {
	switch {
	case s.visibilityOf(r, a) == alertHidden:
		return "its author may not see that alert"
	case !r.schedule.covers(raised):
		return reasonOffDuty
	}
	return ""
}

// stageState says what would become of an alert at one stage of a route. It is empty for a channel
// that the route would use, and for a target that is not visible to the caller.
func (s *Service) stageState(r *route, st stage, a *alerts.Alert, by access.Principal, raised time.Time) (state string, visible bool) {
	path := rota.PathOf(st.target)
	entity := access.Entity{Path: path, Kind: KindWebhook}
	found, there := s.cfg.Tree.Lookup(path)
	if there {
		entity.Kind = found.Schema.Kind
	}

	switch {
	case !s.cfg.Router.Decider().Decide(access.Question{Principal: by, Entity: entity, Need: model.RightView}).Allowed:
		return "", false
	case !there && !s.isTenantUser(path):
		return stateMissing, true
	case s.stopped(r, st.target):
		return stateStopped, true
	}
	return s.prospect(st.target, a, raised.Add(st.after)), true
}

// placeOfAlert returns the root of the node that would own an alert, and a path like the one that the
// alert would have. Without a definition, it supposes a check at the node that owns the subject.
func (s *Service) placeOfAlert(o *observed) (root, path model.Path) {
	for root = cmp.Or(o.definition, o.path); !root.IsRoot(); root = root.Parent() {
		if folder, _ := root.Child("alerts"); s.cfg.Router.Has(folder) {
			break
		}
	}

	checks, _ := root.Join(model.MustPath("/alerts/checks"))
	subject, _ := root.Below(o.path)
	path, _ = cmp.Or(o.definition, checks).Join(subject)
	path, _ = path.Child(lifecycle.Digest(""))
	return root, path
}

// explain reports whether the route would send an alert, and why not or on what condition.
func (r *route) explain(o *observed, enabled bool, when model.Time) (reason string, matches bool) {
	anyDefinition := o.definition.IsRoot()
	switch {
	case !enabled:
		return "it is disabled", false
	case !r.within.Contains(cmp.Or(o.definition, o.path)):
		return "it takes only the alerts of its tenant", false
	case o.severity < r.severity:
		return "it takes only " + r.severity.String() + " and above", false
	case !selects(r.paths, o.path):
		return "its paths do not match", false
	case !r.tags.Matches(o.Alert.Tags):
		return "its tags do not match", false
	case !anyDefinition && !r.namesDefinition(o):
		return "its definitions do not match", false
	case o.Alert.Labels != nil && !r.labels.Matches(o.Alert.Labels):
		return "its labels do not match", false
	case !r.schedule.covers(when.Std()):
		return reasonOffDuty, false
	case r.isStandby():
		return r.standbyCondition(), true
	case anyDefinition && len(r.definitions) > 0:
		return "only for some definitions", true
	case o.Alert.Labels == nil && !r.labels.IsZero():
		return "only for some labels", true
	}
	return "", true
}
