package tenants

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"banyan/internal/net/egress"
	"banyan/internal/settingsfile"
	"banyan/internal/text/tenantpath"
	"banyan/internal/text/yamlfile"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/oncall"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/enrolment"
	"banyan/server/internal/federation/links"
	"banyan/store"
	"banyan/tree"
)

// templateTokenLifetime is the default for the probes of a template, whose tokens have yet to be sent to the sites.
const templateTokenLifetime = 7 * 24 * time.Hour

// templatePlan is what a tenant lacks of its template. Its paths are below /tenants/NAME, wherever the home is.
type templatePlan struct {
	tenant   *settingsfile.Edit // nil if the tenant exists
	contexts []*settingsfile.Edit
	users    []settingsfile.TemplateUser
	probes   []plannedProbe
}

type plannedProbe struct {
	path  model.Path
	terms []model.Argument // of its invitation
	edit  *settingsfile.Edit
}

// plan compares the template with the tree. Of existing contexts it changes only those that every tenant
// starts with, so a repeat does not undo what the tenant has done since.
func (o *onboarding) plan() (*templatePlan, error) {
	template, err := settingsfile.ReadTenantTemplate(o.given.Text("file", "template"), []byte(o.given.Text("template", "")), o.path, o.values)
	if err != nil {
		return nil, err
	}
	initial := o.initialContexts()
	planned, err := template.Plan(o.state(template.Paths(), initial), settingsfile.Options{
		ForOtherNode: true, Leave: func(model.Path, string) bool { return true },
		Secret: func(name string) (string, bool) {
			value, known := o.secrets[name]
			return value, known
		},
	})
	if err != nil {
		return nil, err
	}

	p := &templatePlan{users: template.Users}
	if len(p.users) == 0 {
		p.users = []settingsfile.TemplateUser{{Name: "admin", Right: model.RightAdminister.String()}}
	}
	for _, batch := range planned.Batches {
		for _, e := range batch.Edits {
			if err := o.addEdit(p, e, initial[e.Path] != ""); err != nil {
				return nil, err
			}
		}
	}
	p.contexts = o.inOrder(p.contexts)
	return p, nil
}

var pathInText = regexp.MustCompile(`/[\w./-]+`)

// inOrder puts each edit after that of its parent, and after those of the contexts that its settings name.
func (o *onboarding) inOrder(edits []*settingsfile.Edit) (ordered []*settingsfile.Edit) {
	waiting := map[string]*settingsfile.Edit{}
	for _, e := range edits {
		waiting[tenantpath.Shorten(e.Path.String(), o.path)] = e
	}
	var add func(path string)
	add = func(path string) {
		path = tenantpath.Shorten(path, o.path)
		e := waiting[path]
		if e == nil {
			return
		}
		add(e.Path.Parent().String())
		if waiting[path] == nil { // the parent names it
			return
		}
		delete(waiting, path)
		for _, setting := range e.Settings {
			for _, named := range pathInText.FindAllString(setting.Value.String(), -1) {
				if !strings.HasPrefix(tenantpath.Shorten(named, o.path), path+"/") {
					add(named)
				}
			}
		}
		ordered = append(ordered, e)
	}
	for _, e := range edits {
		add(e.Path.String())
	}
	return ordered
}

func (o *onboarding) addEdit(p *templatePlan, e *settingsfile.Edit, isInitial bool) error {
	if e.Path == o.path {
		if e.Op == settingsfile.Create {
			p.tenant = e
			if worker, given := o.given[isolation.SettingWorker]; given {
				e.Settings = append(without(e.Settings, isolation.SettingWorker), model.Argument{Name: isolation.SettingWorker, Value: worker})
			}
		} else if e.Label != nil || len(without(e.Settings, isolation.SettingWorker)) > 0 { // it may be another customer
			return &model.Error{
				Kind: model.KindExists, Detail: "a tenant " + o.path.Base() + " exists, with another label or other settings than the template gives",
				Remedy: "choose another name; change an existing tenant with banyan set or banyan apply",
			}
		}
		return nil
	}

	if e.Kind == isolation.KindProbe {
		terms := e.Settings
		if controller.ArgumentsOf(terms)["expires"].IsNone() {
			terms = append(terms, model.Argument{Name: "expires", Value: model.Duration(templateTokenLifetime)})
		}
		p.probes = append(p.probes, plannedProbe{e.Path, terms, e})
		e.Settings = nil
		if tenant, there := isolation.At(o.Tree, o.path); there && o.Router.Has(o.below(homeOf(&tenant), e.Path)) {
			return nil
		}
	}
	if e.Op == settingsfile.Create || isInitial {
		p.contexts = append(p.contexts, e)
	}
	return nil
}

func without(settings []model.Argument, names ...string) []model.Argument {
	return slices.DeleteFunc(slices.Clone(settings), func(a model.Argument) bool { return slices.Contains(names, a.Name) })
}

// initialContexts returns the kinds of the contexts that the tenant starts with.
func (o *onboarding) initialContexts() map[model.Path]string {
	kinds := map[model.Path]string{model.MustPath(o.path.String() + "/alerts/device-down"): alerts.KindDefinition}
	for _, folder := range folders {
		kinds[model.MustPath(o.path.String()+"/"+folder[0])] = controller.KindFolder
	}

	nobody := model.MustPath(isolation.Root.String() + "/_") // no tenant has this name, so it lacks everything
	byHash := map[model.SchemaHash]string{}
	for name, kind := range o.Kinds {
		byHash[kind.Schema.Hash] = name
	}
	for _, change := range o.missingChecks(nobody) {
		if create, is := change.(store.Create); is {
			relative, _ := nobody.Below(create.Path)
			path, _ := o.path.Join(relative) // it has at most four short segments
			kinds[path] = byHash[create.Schema]
		}
	}
	return kinds
}

// state describes those of a template's contexts that exist, or will once the tenant does. It leaves probes out,
// and gives their kind the parameters of an invitation as settings, so that each plan has their terms.
func (o *onboarding) state(paths []model.Path, initial map[model.Path]string) *settingsfile.State {
	state := &settingsfile.State{Kinds: map[string]*settingsfile.Kind{}, Contexts: map[model.Path]*settingsfile.Context{}}
	for name, k := range o.Kinds {
		kind := &settingsfile.Kind{Name: name, Creatable: !k.Fixed}
		for _, s := range k.Schema.Settings {
			kind.Settings = append(kind.Settings, settingsfile.Setting{Name: s.Name, Type: s.Type, Default: s.Default, Secret: s.Secret})
		}
		state.Kinds[name] = kind
	}
	probe := state.Kinds[isolation.KindProbe]
	for _, f := range inviteParameters {
		probe.Settings = append(probe.Settings, settingsfile.Setting{Name: f.Name, Type: f.Type})
	}

	tenant, exists := isolation.At(o.Tree, o.path)
	for _, path := range paths {
		c, there := o.Tree.Lookup(path)
		if exists && !there {
			c, there = o.Tree.Lookup(o.below(homeOf(&tenant), path))
		}
		switch {
		case exists && there && c.Schema.Kind != isolation.KindProbe && state.Kinds[c.Schema.Kind] != nil:
			state.Contexts[path] = describe(path, &c, state.Kinds[c.Schema.Kind])
		case !exists && initial[path] != "":
			state.Contexts[path] = &settingsfile.Context{Path: path, Kind: state.Kinds[initial[path]]}
		}
	}
	return state
}

func describe(path model.Path, c *tree.Context, kind *settingsfile.Kind) *settingsfile.Context {
	described := &settingsfile.Context{Path: path, Kind: kind, Label: c.Label, Usual: c.Label, Values: map[string]model.Value{}, Secrets: map[string]bool{}}
	for _, s := range kind.Settings {
		if s.Secret {
			described.Secrets[s.Name] = true // so that a repeat needs no value for it
		} else {
			described.Values[s.Name] = c.SettingNamed(s.Name)
		}
	}
	return described
}

// validate finds what would be refused, before anything is created. The contexts of a new tenant are tried in
// a dry run that creates it on this node, even if it is meant for a worker.
func (o *onboarding) validate(ctx context.Context, p *templatePlan) error {
	if problems := slices.Concat(o.checkUsers(p), o.checkTerms(p), o.checkLimits(p)); len(problems) > 0 {
		return refusal(model.KindInvalid, problems)
	}
	if p.tenant == nil {
		return nil
	}
	if err := o.apply(ctx, []*settingsfile.Edit{p.tenant}, o.path, true); err != nil {
		return err
	}

	local := *p.tenant
	local.Settings = append(without(local.Settings, isolation.SettingWorker, settingReserveWorker), model.Argument{Name: isolation.SettingWorker, Value: model.String("")})
	edits := []*settingsfile.Edit{&local}
	for _, e := range p.contexts {
		if e.Op == settingsfile.Create {
			edits = append(edits, e)
		}
	}

	var users []string
	for _, u := range p.users {
		users = append(users, o.path.String()+"/users/"+o.loginOf(u))
	}
	return o.apply(oncall.Expecting(ctx, users), edits, o.path, true)
}

func refusal(kind model.ErrorKind, problems yamlfile.Problems) error {
	for i := range problems {
		problems[i].Remedy = cmp.Or(problems[i].Remedy, "correct the template")
	}
	return &model.Error{Kind: kind, Err: problems}
}

func (o *onboarding) checkUsers(p *templatePlan) (problems yamlfile.Problems) {
	tenant, exists := isolation.At(o.Tree, o.path)
	for _, u := range p.users {
		problem := u.At
		right, _ := model.ParseRight(u.Right) // none if it is invalid
		path, _ := controller.UsersPath.Child(o.loginOf(u))
		other, taken := o.Tree.Lookup(path)
		switch {
		case !validUser.MatchString(u.Name):
			problem.Text = "a user's name has up to 64 letters, digits, dots, hyphens and underscores"
		case !slices.Contains(rights, right):
			problem.Text = "the right of a tenant's user is view, operate or administer"
		case taken && (!exists || !belongs(&other, &tenant)):
			problem.Text = "there is already a user " + path.Base()
		default:
			continue
		}
		problems = append(problems, problem)
	}
	return problems
}

// checkTerms validates the invitations of probes.
func (*onboarding) checkTerms(p *templatePlan) (problems yamlfile.Problems) {
	for _, probe := range p.probes {
		terms := controller.ArgumentsOf(probe.terms)
		_, err := enrolment.AsksOf(terms)
		if lifetime := terms["expires"].Duration(); lifetime < time.Minute || lifetime > pki.MaxTokenLifetime {
			err = fmt.Errorf("expires is from 1m to %.0fh", pki.MaxTokenLifetime.Hours())
		}
		if err = cmp.Or(err, links.CheckAddresses(terms.Text("addresses", ""))); err != nil {
			problem, _ := probe.edit.Place("")
			problem.Text = err.Error()
			problems = append(problems, problem)
		}
	}
	return problems
}

// checkLimits validates the allow-list, and refuses a template that exceeds its own quotas, which a dry run
// does not notice.
func (o *onboarding) checkLimits(p *templatePlan) (problems yamlfile.Problems) {
	if p.tenant == nil {
		return nil
	}
	counts := map[string]int{settingMaxUsers: len(p.users), isolation.SettingMaxProbes: len(p.probes), settingMaxContexts: len(p.contexts) + len(folders)}
	for _, e := range p.contexts {
		if e.Op == settingsfile.Create && o.Kinds.IsDevice(e.Kind) {
			counts[settingMaxDevices]++
		}
	}

	settings := controller.ArgumentsOf(p.tenant.Settings)
	if _, err := egress.Parse(settings.Text(isolation.SettingAllow, "")); err != nil {
		problem, _ := p.tenant.Place(isolation.SettingAllow)
		problem.Text = err.Error()
		problems = append(problems, problem)
	}
	for _, s := range tenantSchema.Settings {
		limit := settings[s.Name]
		if limit.IsNone() {
			limit = s.Default
		}
		if count := counts[s.Name]; count > 0 && int64(count) > limit.Int64() {
			problem, _ := p.tenant.Place(s.Name)
			problem.Text = fmt.Sprintf("the template needs %s of at least %d", s.Name, count)
			problems = append(problems, problem)
		}
	}
	return problems
}

// apply commits edits below a home, all or none. Its refusals name their lines in the template.
func (o *onboarding) apply(ctx context.Context, edits []*settingsfile.Edit, home model.Path, dryRun bool) error {
	if len(edits) == 0 {
		return nil
	}
	request := router.Request{Op: controller.OpApply, DryRun: dryRun}
	for _, e := range edits {
		edit := router.Edit{Op: controller.OpSet, Path: o.below(home, e.Path), Kind: e.Kind, Label: e.Label, Tags: e.Tags, Settings: e.Settings}
		if e.Op == settingsfile.Create {
			edit.Op = controller.OpCreate
		}
		request.Edits = append(request.Edits, edit)
	}

	_, err := o.Router.Execute(ctx, o.by, request)
	refused, is := errors.AsType[*model.Error](err)
	if !is || refused.Edit < 1 {
		return err
	}
	var problems yamlfile.Problems
	for _, r := range append([]*model.Error{refused}, refused.Also...) {
		problem, _ := edits[min(max(r.Edit, 1), len(edits))-1].Place(r.Name)
		problem.Text = (&model.Error{Kind: r.Kind, Detail: r.Detail, Err: r.Err}).Error()
		problem.Remedy = r.Remedy
		problems = append(problems, problem)
	}
	return refusal(refused.Kind, problems)
}
