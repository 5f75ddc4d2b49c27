package tenants

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/internal/settingsfile"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/links"
	"banyan/tree"
)

const (
	functionAddTenant         = "add_tenant"
	functionTemplateVariables = "template_variables"
)

var templateParameters = []model.Field{
	text("template", false, "The text of a tenant template."), text("file", true, "What to call the template in errors."),
}

// SystemFunctions are the functions that this module adds to /system.
var SystemFunctions = []model.Function{{
	Name: functionAddTenant, Right: model.RightAdminister, Local: true,
	Description: "Adds a tenant with its users, contexts and probes from a template. Repeated, it adds what is missing.",
	Parameters: append([]model.Field{
		text("name", false, "The tenant's name."),
		text("variables", true, "The values of the template's variables, as a JSON object of strings."),
		{Name: "secrets", Type: model.TypeString, Optional: true, Secret: true, Description: "The secrets that the template names, as YAML or JSON."},
		text(isolation.SettingWorker, true, "The worker to place it on, instead of the template's or the least loaded."),
		{Name: "dry_run", Type: model.TypeBool, Optional: true, Description: "Only validates the template."},
	}, templateParameters...),
	Results: []model.Field{
		text("home", false, "Where the tenant's contexts are."),
		{Name: "credentials", Type: model.TypeString, Secret: true,
			Description: "A JSON list of kind (user or probe), name and value: the password or token, shown only once. It is empty for what an earlier call has added."},
	},
}, {
	Name: functionTemplateVariables, Right: model.RightAdminister, Local: true, Idempotent: true,
	Description: "Lists the variables of a tenant template.", Parameters: templateParameters,
	Results: []model.Field{{Name: "variables", Type: model.TypeTable, Description: "The columns are name, default and required."}},
}}

// Calls implements SystemFunctions.
func (s *Service) Calls() map[string]controller.SystemCall {
	return map[string]controller.SystemCall{functionAddTenant: s.addTenant, functionTemplateVariables: listVariables}
}

func listVariables(_ context.Context, _ access.Principal, given controller.Arguments) ([]model.Argument, error) {
	variables, err := settingsfile.TemplateVariables(given.Text("file", "template"), []byte(given.Text("template", "")))
	table := &model.Table{Columns: []model.Column{
		{Name: "name", Type: model.TypeString}, {Name: "default", Type: model.TypeString}, {Name: "required", Type: model.TypeBool},
	}}
	for _, v := range variables {
		table.Rows = append(table.Rows, []model.Value{model.String(v.Name), model.String(v.Default), model.Bool(v.Required)})
	}
	return []model.Argument{{Name: "variables", Value: model.TableValue(table)}}, err
}

// onboarding is one call of add_tenant. It changes everything through the router, with the caller's rights.
type onboarding struct {
	*Service
	by      access.Principal
	given   controller.Arguments
	path    model.Path // of the tenant's own context
	values  map[string]string
	secrets map[string]string

	credentials []credential
}

// credential is a user's password or a probe's token.
type credential struct {
	Kind  string `json:"kind"`
	Name  string `json:"name"`
	Value string `json:"value"`
}

func (s *Service) addTenant(ctx context.Context, by access.Principal, given controller.Arguments) ([]model.Argument, error) {
	name := given.Text("name", "")
	if !isolation.ValidName.MatchString(name) {
		return nil, model.Errorf(model.KindInvalid, "a tenant's name has up to 40 lower-case letters, digits and hyphens, and does not start with a hyphen")
	}
	o := &onboarding{Service: s, by: by, given: given, path: model.MustPath(isolation.Root.String() + "/" + name)}
	if err := json.Unmarshal([]byte(given.Text("variables", "{}")), &o.values); err != nil {
		return nil, model.Errorf(model.KindInvalid, "variables is not a JSON object of strings")
	}
	var err error
	o.secrets, err = settingsfile.ReadSecrets("secrets", []byte(given.Text("secrets", "")), func(string) ([]byte, error) {
		return nil, errors.New("the node reads no files for a tenant")
	})
	if err != nil {
		return nil, err
	}

	// The plan for an existing tenant shows its settings, so the caller must be one who could create it.
	if !s.Router.Decider().CoversBelow(by, isolation.Root, model.RightAdminister) {
		return nil, model.Errorf(model.KindDenied, "administer on %s/** is needed", isolation.Root)
	}
	p, err := o.plan()
	if err != nil {
		return nil, err
	}
	if err := o.validate(ctx, p); err != nil || given["dry_run"].Bool() {
		return nil, err
	}
	return o.run(ctx, p)
}

// run creates what a valid plan lacks. Users come before contexts, since rotas name them.
func (o *onboarding) run(ctx context.Context, p *templatePlan) ([]model.Argument, error) {
	if p.tenant != nil {
		if err := o.apply(ctx, []*settingsfile.Edit{p.tenant}, o.path, false); err != nil {
			return nil, err
		}
	}
	tenant, there := isolation.At(o.Tree, o.path)
	if !there {
		return nil, model.Errorf(model.KindConflict, "the tenant was removed")
	}

	if err := o.fill(ctx, &tenant, p.users); err != nil {
		o.removeNewUsers(context.WithoutCancel(ctx))
		return nil, model.Errorf(model.KindOf(err), "the tenant exists, but is incomplete until this is repeated: %w", err)
	}
	credentials, err := json.Marshal(o.credentials)
	return []model.Argument{{Name: "home", Value: model.String(homeOf(&tenant).String())}, {Name: "credentials", Value: model.String(string(credentials))}}, err
}

func (o *onboarding) fill(ctx context.Context, tenant *tree.Context, users []settingsfile.TemplateUser) error {
	home := homeOf(tenant)
	provisioned := func() bool { return hasAnything(o.Tree, model.MustPath(home.String()+"/alerts/device-down")) }
	if !o.await(ctx, provisioned) && !hasAnything(o.Tree, home) { // the tenant may have removed that definition
		return o.errNotPlaced(tenant)
	}
	for _, user := range users {
		if err := o.addUser(ctx, tenant, user); err != nil {
			return err
		}
	}

	p, err := o.plan() // against what the tenant has now
	if err != nil {
		return err
	}
	if err := o.apply(ctx, slices.DeleteFunc(slices.Clone(p.contexts), staysInFront), home, false); err != nil {
		return err
	}
	if err := o.apply(ctx, slices.DeleteFunc(p.contexts, func(e *settingsfile.Edit) bool { return !staysInFront(e) }), o.path, false); err != nil {
		return err
	}
	for _, probe := range p.probes {
		if err := o.invite(ctx, o.below(home, probe.path), probe.terms); err != nil {
			return err
		}
	}
	return nil
}

func staysInFront(e *settingsfile.Edit) bool {
	return e.Kind == isolation.KindStatusPage || e.Kind == isolation.KindStatusNotice
}

// below returns where a path of the template is, if the tenant's contexts are below home.
func (o *onboarding) below(home, path model.Path) model.Path {
	relative, _ := o.path.Below(path)
	path, _ = home.Join(relative) // the root, which no edit accepts, if it is too long
	return path
}

func (o *onboarding) call(ctx context.Context, path model.Path, function string, arguments ...model.Argument) (controller.Arguments, error) {
	response, err := o.Router.Execute(ctx, o.by, router.Request{Op: controller.OpCall, Path: path, Name: function, Arguments: arguments})
	return controller.ArgumentsOf(response.Results), err
}

func (o *onboarding) callUsers(ctx context.Context, function, name string, more ...model.Argument) (controller.Arguments, error) {
	return o.call(ctx, model.MustPath(o.path.String()+"/users"), function, append(more, model.Argument{Name: "name", Value: model.String(name)})...)
}

func (o *onboarding) addUser(ctx context.Context, tenant *tree.Context, user settingsfile.TemplateUser) error {
	login := credential{Kind: "user", Name: o.loginOf(user)}
	if !slices.ContainsFunc(usersOf(o.Tree, tenant), func(c tree.Context) bool { return c.Path.Base() == login.Name }) {
		results, err := o.callUsers(ctx, functionAdd, login.Name, model.Argument{Name: "right", Value: model.String(user.Right)})
		if err != nil {
			return err
		}
		login.Value = results.Text("password", "")
	}
	o.credentials = append(o.credentials, login)
	return nil
}

func (o *onboarding) loginOf(user settingsfile.TemplateUser) string {
	prefix := o.path.Base() + "."
	return prefix + strings.TrimPrefix(user.Name, prefix)
}

// removeNewUsers removes the users whose passwords a failed call cannot return, so that the next one does.
func (o *onboarding) removeNewUsers(ctx context.Context) {
	for _, c := range o.credentials {
		if c.Kind != "user" || c.Value == "" {
			continue
		}
		if _, err := o.callUsers(ctx, functionRemove, c.Name); err != nil {
			o.Log.Warn("a user of an incomplete tenant stays, and needs a new password", "user", c.Name, "error", err)
		}
	}
}

// invite invites a probe, unless it has joined or has a token, which may be on its way to the site.
func (o *onboarding) invite(ctx context.Context, probe model.Path, terms []model.Argument) error {
	token := credential{Kind: "probe", Name: probe.Base()}
	state := o.awaitState(ctx, probe, "")
	if state == "" {
		return model.Errorf(model.KindUnavailable, "the state of the probe %s is not known yet", probe.Base())
	}
	if state == stateUnlinked {
		results, err := o.call(ctx, probe, functionInvite, terms...)
		if err != nil {
			return err
		}
		token.Value = results.Text("token", "")
		o.awaitState(ctx, probe, stateUnlinked) // or a prompt repeat would replace the token
	}
	o.credentials = append(o.credentials, token)
	return nil
}

// awaitState waits for a probe to leave a state, and returns the one that it has then. It polls, since a
// new sample does not wake await.
func (o *onboarding) awaitState(ctx context.Context, probe model.Path, left string) string {
	ctx, cancel := context.WithTimeout(ctx, workerTimeout)
	defer cancel()
	for ; ; backoff.Sleep(ctx, 50*time.Millisecond) {
		if state := o.Variable(probe, links.VariableState).Text(); state != left || ctx.Err() != nil {
			return state
		}
	}
}
