package tenants

import (
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/internal/net/egress"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/workflows/incidents/keeper"
	"banyan/store"
	"banyan/tree"
)

// minimums are the lowest values of the quotas.
var minimums = map[string]int64{
	settingMaxDevices: 0, settingMaxEvents: 0, settingMaxStorage: 1 << 20, settingMaxContexts: 10, settingMaxUsers: 1, isolation.SettingMaxProbes: 0,
}

type tenantController struct {
	controller.Passive
	*Service
}

// Check validates a tenant's settings, and chooses the worker of a new one.
func (t tenantController) Check(ctx context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		if err := cmp.Or(t.checkSettled(p.Path), checkRemove(p)); err != nil {
			return err
		}
		return t.markRemoval(ctx, p)
	}
	if err := checkSettings(p); err != nil {
		return err
	}
	t.admitting.Lock()
	defer t.admitting.Unlock()
	if p.Op == controller.OpCreate {
		if err := t.checkCreate(ctx, p); err != nil {
			return err
		}
	} else if !p.After(isolation.SettingWorker).Equal(p.At.SettingNamed(isolation.SettingWorker)) {
		return &model.Error{
			Kind: model.KindUnsupported, Name: isolation.SettingWorker, Detail: "this setting changes only with a move",
			Remedy: "use banyan tenants move " + p.Path.Base() + " --worker NAME",
		}
	}
	// The node passes the settings on to the worker, so the caller must be allowed to set them there.
	home := isolation.Home(p.Path, p.After(isolation.SettingWorker).Text())
	question := access.Question{Principal: p.By, Entity: access.Entity{Path: home, Kind: isolation.Kind}, Need: model.RightConfigure}
	if !p.Rights.Decide(question).Allowed {
		return model.Errorf(model.KindDenied, "configure is also needed on the tenant's worker")
	}
	if _, given := p.Given(settingReserveWorker); given || p.Op == controller.OpCreate {
		return t.admitPlacement(p)
	}
	return nil
}

func checkSettings(p *controller.Proposal) error {
	if _, err := egress.Parse(p.After(isolation.SettingAllow).Text()); err != nil {
		return err
	}
	for _, s := range tenantSchema.Settings {
		if minimum, quota := minimums[s.Name]; quota && p.After(s.Name).Int64() < minimum {
			return model.Errorf(model.KindInvalid, "%s must be at least %d", s.Name, minimum)
		}
	}
	if p.After(isolation.SettingMinPollInterval).Duration() < 0 {
		return model.Errorf(model.KindInvalid, "%s must not be negative", isolation.SettingMinPollInterval)
	}
	return checkContactSettings(p)
}

func (t tenantController) checkCreate(ctx context.Context, p *controller.Proposal) error {
	if p.Path.Parent() != isolation.Root {
		return controller.Misplaced(isolation.Kind, isolation.Root)
	}
	if !isolation.ValidName.MatchString(p.Path.Base()) {
		return model.Errorf(model.KindInvalid, "a tenant's name has up to 40 lower-case letters, digits and hyphens, and does not start with a hyphen")
	}
	if p.By.Link != "" && !isolation.IsWorker(p.Tree, model.Root) {
		return &model.Error{Kind: model.KindDenied, Detail: "the node " + t.Name + " is not marked as a worker", Remedy: isolation.MarkRemedy}
	}
	if t.Transfers.HasLeft(ctx, p.Path) {
		return model.Errorf(model.KindConflict, "a tenant of this name has stopped here for a move, which has not ended")
	}
	if hasAnything(p.Tree, p.Path) || hasMountPoint(p.Tree, p.Path) { // existing contexts were not checked against a tenant's restrictions
		return model.Errorf(model.KindExists, "there is already something at or below %s", p.Path)
	}
	if err := t.checkSuccessor(p); err != nil {
		return err
	}
	if err := t.adoptSettings(p); err != nil {
		return err
	}
	if err := t.chooseWorker(ctx, p); err != nil {
		return err
	}
	if p.After(isolation.SettingWorker).Text() == "" && !p.Trial {
		// History is stored by path, and a new tenant must not inherit any.
		if done, err := t.History.Forget(ctx, p.Path); err != nil {
			return err
		} else if !done {
			return &model.Error{Kind: model.KindUnavailable, Detail: "the history of a former tenant of this name is still being deleted", Remedy: "try again in a minute"}
		}
	}
	p.Done = func() {
		if err := t.provision(context.WithoutCancel(ctx), p.Path, p.By.Link == ""); err != nil {
			t.Log.Error("a tenant's folders were not created; the next start tries again", "tenant", p.Path, "error", err)
		}
	}
	return nil
}

func hasAnything(in controller.View, path model.Path) (found bool) {
	in.Walk(path, nil, func(*tree.Context) bool {
		found = true
		return false
	})
	return found
}

// hasMountPoint reports whether a mount is set at, above or below a path, even if nothing is there yet.
func hasMountPoint(in controller.View, path model.Path) bool {
	for point := range controller.MountPoints(in) {
		if path.Contains(point) || point.Contains(path) {
			return true
		}
	}
	return false
}

// checkRemove refuses to leave users, probes or contexts behind, which the next tenant of the name would get.
func checkRemove(p *controller.Proposal) error {
	if probes := isolation.Probes(p.Tree)[p.Path]; len(probes) > 0 {
		return &model.Error{Kind: model.KindConflict, Detail: "the tenant has a probe, on the link " + probes[0].Link, Remedy: "use banyan tenants remove " + p.Path.Base()}
	}
	if home := homeOf(p.At); len(usersOf(p.Tree, p.At)) > 0 || home != p.Path && hasAnything(p.Tree, home) {
		return &model.Error{Kind: model.KindConflict, Detail: "the tenant has users, or contexts on a worker", Remedy: "use banyan tenants remove " + p.Path.Base()}
	}
	return nil
}

// folders are those that a tenant starts with.
var folders = [][2]string{
	{"alerts", "Alert definitions"}, {"channels", "Channels"}, {"dashboards", "Dashboards"}, {"devices", "Devices"}, {"reports", "Reports"}, {"routes", "Routes"},
}

// provision creates the initial contexts of a new tenant, where the paths are free. Users are managed on
// the node where the tenant was created, and not on its worker.
func (s *Service) provision(ctx context.Context, path model.Path, withUsers bool) error {
	tenant, there := isolation.At(s.Tree, path)
	if !there {
		return nil
	}
	var changes []store.Change
	add := func(below, kind, label string, settings []store.Setting) {
		at := model.MustPath(path.String() + "/" + below)
		schema := s.Kinds[kind].Schema
		if _, taken := s.Tree.Lookup(at); !taken {
			changes = append(changes, store.PutSchema{Schema: schema}, store.Create{ID: s.Commits.NewID(), Path: at, Label: label, Schema: schema.Hash, Settings: settings})
		}
	}
	if withUsers {
		add("users", isolation.KindUsers, "Users", nil)
	}
	if homeOf(&tenant) == path {
		for _, folder := range folders {
			add(folder[0], controller.KindFolder, folder[1], nil)
		}
		add("alerts/device-down", alerts.KindDefinition, "", deviceDown(path))
		changes = append(changes, s.missingChecks(path)...)
	} else {
		changes = append(changes, keeper.MissingFolder(&s.Env, path)...)
	}
	err := s.create(ctx, &tenant, changes)
	if err == nil && withUsers {
		_, err = s.noteAuditScope(ctx, &tenant)
	}
	return err
}

// create commits what the node makes in a tenant, unless the tenant is gone.
func (s *Service) create(ctx context.Context, tenant *tree.Context, changes []store.Change) error {
	if len(changes) == 0 {
		return nil
	}
	_, err := s.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes, Conditions: []store.Condition{{Target: store.ByID(tenant.ID)}}})
	return err
}

// deviceDown returns the settings of a definition like the node's device-down, for a tenant.
func deviceDown(tenant model.Path) (settings []store.Setting) {
	for name, value := range builtin.Definitions["device-down"] {
		if name == "watch" {
			value = model.String(tenant.String() + value.Text())
		}
		settings = append(settings, store.Setting{Name: name, Value: value})
	}
	return settings
}

// provisionAll completes the tenants whose creation a crash interrupted, and those from a release
// without checks.
func (s *Service) provisionAll(ctx context.Context) error {
	if err := s.loadRemovals(ctx); err != nil {
		return err
	}
	s.eachTenant(func(tenant *tree.Context, _ *account) {
		if children, _ := s.Tree.Children(tenant.Path, "", 1); len(children) > 0 {
			s.completeChecks(ctx, tenant)
			return
		}
		if err := s.provision(ctx, tenant.Path, true); err != nil {
			s.Log.Error("a tenant's folders were not created", "tenant", tenant.Path, "error", err)
		}
	})
	s.noteAuditScopes(ctx)
	return s.loadMoves(ctx)
}

// Call runs a function of a tenant.
func (t tenantController) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	given := controller.ArgumentsOf(arguments)
	switch function {
	case functionAddEvent:
		return nil, t.addEvent(ctx, at, given)
	case functionMove:
		return t.beginMove(ctx, at, given, by)
	case functionCancelMove:
		return nil, t.cancelMove(ctx, at.Path.Base())
	}
	if slices.ContainsFunc(fleetFunctions, func(f model.Function) bool { return f.Name == function }) {
		return t.callFleet(ctx, at, function, given, by)
	}
	if function == functionAdopt {
		return nil, t.adopt(ctx, at, given.Text(isolation.SettingWorker, ""), by)
	}
	if given.Text("name", "") != at.Path.Base() {
		return nil, model.Errorf(model.KindInvalid, "to confirm, give name=%s", at.Path.Base())
	}
	return t.delete(ctx, at, by, given["dry_run"].Bool())
}

func (s *Service) addEvent(ctx context.Context, tenant *tree.Context, given controller.Arguments) error {
	severity, err := model.ParseSeverity(given.Text("severity", "info"))
	if err != nil {
		return err
	}
	event := model.Event{
		Time: model.TimeOf(s.Now()), Name: given.Text("name", "message"), Source: given.Text("source", ""), Severity: severity, Message: given["message"].Text(),
	}
	if err := event.Validate(); err != nil {
		return err
	}
	_, err = s.Logs.All[model.LogEvent].Offer(ctx, tenant.ID, []model.Event{event}, nil)
	return err
}

// workerTimeout bounds each wait for a worker.
const workerTimeout = 8 * time.Second

// await waits until the tree meets a condition, and reports whether it did in time.
func (s *Service) await(ctx context.Context, holds func() bool) bool {
	ctx, cancel := context.WithTimeout(ctx, workerTimeout)
	defer cancel()
	return s.Commits.Pulse.Until(ctx, holds)
}
