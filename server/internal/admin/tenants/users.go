package tenants

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/store"
	"banyan/tree"
)

var validUser = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}$`)

// rights are those that a tenant's user can have. Configure is left out: a worker could not tell
// it from administer.
var rights = []model.Right{model.RightView, model.RightOperate, model.RightAdminister}

// rulesOf returns the rules of a tenant's user.
func rulesOf(tenant *tree.Context, right model.Right) model.Value {
	rules := isolation.Rules(tenant.Path, right)
	if home := homeOf(tenant); home != tenant.Path {
		rules = append(rules, isolation.Rules(home, right)...)
	}
	return auth.RulesValue(rules)
}

// belongs reports whether a user is a tenant's. The name alone does not decide, since the provider
// may have a user called acme.support.
func belongs(user, tenant *tree.Context) bool {
	if user.Schema.Kind != controller.KindUser || !strings.HasPrefix(user.Path.Base(), tenant.Path.Base()+".") {
		return false
	}
	rules := user.SettingNamed(auth.SettingRules).Table()
	return rules != nil && len(rules.Rows) > 0 && slices.ContainsFunc(rules.Rows[0], model.String(tenant.Path.String()).Equal)
}

func usersOf(in controller.View, tenant *tree.Context) (users []tree.Context) {
	in.Walk(controller.UsersPath, func(at model.Path) bool { return at == controller.UsersPath }, func(c *tree.Context) bool {
		if belongs(c, tenant) {
			users = append(users, *c)
		}
		return true
	})
	return users
}

// usersController lets a tenant's administrators manage its users, without any right on /users. It
// goes through the controller of users, which refuses to touch anyone with more rights than the caller.
type usersController struct {
	controller.Passive
	*Service
}

// Call runs a function on the users of the tenant above the context.
func (u usersController) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	tenant, there := isolation.Above(u.Tree, at.Path)
	if !there {
		return nil, access.NotFound("call", model.Address{Path: at.Path, Name: function})
	}
	if function == functionList {
		return u.listUsers(&tenant), nil
	}
	given := controller.ArgumentsOf(arguments)
	if function == functionAudit || function == functionTunnels {
		return u.listAudit(ctx, &tenant, function, given, by)
	}
	prefix := tenant.Path.Base() + "."
	name := strings.TrimPrefix(given.Text("name", ""), prefix)
	if !validUser.MatchString(name) {
		return nil, model.Errorf(model.KindInvalid, "a user's name has up to 64 letters, digits, dots, hyphens and underscores")
	}
	path := model.MustPath(controller.UsersPath.String() + "/" + prefix + name)
	if function == functionAdd {
		results, err := u.addUser(ctx, &tenant, path, given.Text("right", "view"), by)
		if err == nil && u.reachable(tenant.SettingNamed(isolation.SettingWorker).Text()) {
			_ = u.sendContacts(ctx, &tenant) // so that a rota can name the user at once; placeAll retries, and reports a failure
		}
		return results, err
	}
	user, there := u.Tree.Lookup(path)
	if !there || !belongs(&user, &tenant) {
		return nil, model.Errorf(model.KindInvalid, "the tenant has no user %s", path.Base())
	}
	switch function {
	case functionRemove:
		return nil, u.changeUser(ctx, &controller.Proposal{By: by, Op: controller.OpRemove, Path: path, At: &user}, func([]store.Setting) store.Change {
			return store.Remove{Target: controller.Target(&user), Below: true, Expected: user.Version}
		})
	case functionPassword:
		password := auth.DrawPassword()
		p := &controller.Proposal{By: by, Op: controller.OpSet, Path: path, At: &user, Settings: []model.Argument{{Name: auth.SettingPassword, Value: model.String(password)}}}
		return credentials(path, password, u.changeUser(ctx, p, func(settings []store.Setting) store.Change {
			return store.Set{Target: controller.Target(&user), Settings: settings, Expected: user.Version}
		}))
	}
	terms := []model.Argument{{Name: "name", Value: model.String("by " + by.Chain.String())}, {Name: "lifetime", Value: given["lifetime"]}}
	results, err := u.Kinds[controller.KindUser].Controller.Call(ctx, &user, auth.FunctionCreateToken, terms, by)
	return slices.DeleteFunc(results, func(a model.Argument) bool { return a.Name != "token" && a.Name != "expires" }), err
}

func (s *Service) listUsers(tenant *tree.Context) []model.Argument {
	table := &model.Table{Columns: []model.Column{
		{Name: "user", Type: model.TypeString}, {Name: "right", Type: model.TypeString}, {Name: "enabled", Type: model.TypeBool},
	}}
	for _, user := range usersOf(s.Tree, tenant) {
		right := "custom" // the provider has changed the rules
		for _, r := range rights {
			if user.SettingNamed(auth.SettingRules).Equal(rulesOf(tenant, r)) && user.SettingNamed(auth.SettingRoles).Text() == "" {
				right = r.String()
			}
		}
		table.Rows = append(table.Rows, []model.Value{model.String(user.Path.Base()), model.String(right), user.SettingNamed(auth.SettingEnabled)})
	}
	slices.SortFunc(table.Rows, func(a, b []model.Value) int { return strings.Compare(a[0].Text(), b[0].Text()) })
	return []model.Argument{{Name: "users", Value: model.TableValue(table)}}
}

func (s *Service) addUser(ctx context.Context, tenant *tree.Context, path model.Path, rightName string, by access.Principal) ([]model.Argument, error) {
	right, err := model.ParseRight(rightName)
	if err != nil || !slices.Contains(rights, right) {
		return nil, model.Errorf(model.KindInvalid, "the right of a tenant's user is view, operate or administer")
	}
	password := auth.DrawPassword()
	p := &controller.Proposal{By: by, Op: controller.OpCreate, Path: path, Settings: []model.Argument{
		{Name: auth.SettingPassword, Value: model.String(password)}, {Name: auth.SettingRules, Value: rulesOf(tenant, right)},
	}}
	taken := model.Errorf(model.KindExists, "there is already a user %s", path.Base())
	if s.Router.Has(path) {
		return nil, taken
	}
	return credentials(path, password, s.AdmitUser(ctx, tenant, func() error {
		if s.Router.Has(path) {
			return taken
		}
		return s.changeUser(ctx, p, func(settings []store.Setting) store.Change {
			return store.Create{ID: s.Commits.NewID(), Path: path, Schema: p.Schema.Hash, Settings: settings}
		})
	}))
}

var _ auth.Tenants = (*Service)(nil)

// Belongs implements auth.Tenants.
func (*Service) Belongs(user, tenant *tree.Context) bool { return belongs(user, tenant) }

// Rules implements auth.Tenants.
func (*Service) Rules(tenant *tree.Context, right model.Right) model.Value {
	return rulesOf(tenant, right)
}

// AdmitUser implements auth.Tenants.
func (s *Service) AdmitUser(ctx context.Context, tenant *tree.Context, create func() error) error {
	// A user gets rights on a worker only once the tenant exists there, since the tenant confines them.
	if !s.await(ctx, func() bool {
		home, there := s.Tree.Lookup(homeOf(tenant))
		return there && home.Schema.Kind == isolation.Kind
	}) {
		return s.errNotPlaced(tenant)
	}
	s.placing.Lock()
	defer s.placing.Unlock()
	if now, there := isolation.At(s.Tree, tenant.Path); !there || now.ID != tenant.ID {
		return model.Errorf(model.KindConflict, "the tenant was removed")
	}
	if limit := tenant.SettingNamed(settingMaxUsers).Int64(); int64(len(usersOf(s.Tree, tenant))) >= limit {
		return isolation.Exceeded(limit, "users", settingMaxUsers)
	}
	return create()
}

// changeUser has a proposal checked by the controller of users, and commits the change for it.
func (s *Service) changeUser(ctx context.Context, p *controller.Proposal, change func([]store.Setting) store.Change) error {
	kind := s.Kinds[controller.KindUser]
	relied := s.Policies.Relied(ctx, p.By, p.Path)
	p.Schema = kind.Schema
	p.Tree = s.Tree
	p.Rights = s.Router.Decider()
	if err := kind.Controller.Check(ctx, p); err != nil {
		return err
	}
	settings := make([]store.Setting, len(p.Settings))
	for i, a := range p.Settings {
		settings[i] = store.Setting{Name: a.Name, Value: a.Value}
	}
	_, err := s.Commits.Do(ctx, store.Commit{Conditions: relied, Changes: []store.Change{store.PutSchema{Schema: kind.Schema}, change(settings)}})
	if err == nil && p.Done != nil {
		p.Done()
	}
	return err
}

func credentials(user model.Path, password string, err error) ([]model.Argument, error) {
	if err != nil {
		return nil, err
	}
	return []model.Argument{{Name: "user", Value: model.String(user.Base())}, {Name: "password", Value: model.String(password)}}, nil
}
