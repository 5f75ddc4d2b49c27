package auth

import (
	"slices"
	"sync"
	"sync/atomic"

	"banyan/access"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// Policies keeps the authorizer in sync with the users, roles and grants in the tree. It rebuilds
// the authorizer on the first use after a change, so every request that follows a confirmed change
// is checked against it.
type Policies struct {
	node          string
	Tree          *tree.Tree
	Subjects      access.Subjects
	Grants        func() map[string]*access.Grant
	authors       func() map[access.AuthorKey]*access.Restriction
	tenures       func(*access.Decider) access.Tenures
	syncObservers func() // brings all observers of the tree up to date, including Policies
	releases      *releases.Node
	log           hclog.Logger

	wanted  atomic.Uint64 // counts changes
	current atomic.Pointer[versionedDecider]
	mu      sync.Mutex // serializes rebuilds
}

// versionedDecider pairs an authorizer with the change count that it reflects, so that both are replaced
// atomically. With a separate dirty flag, one caller could clear the flag while another still used
// the old authorizer.
type versionedDecider struct {
	*access.Decider
	changes uint64
}

// Changed marks the authorizer as outdated after a change to users, roles or grants.
func (p *Policies) Changed() { p.wanted.Add(1) }

// Decider returns the current authorizer.
func (p *Policies) Decider() *access.Decider {
	if made := p.current.Load(); made != nil && made.changes == p.wanted.Load() {
		return made.Decider
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	changes := p.wanted.Load()
	if made := p.current.Load(); made != nil && made.changes == changes {
		return made.Decider
	}
	decider := p.deciderOf(p.read())
	if p.tenures != nil {
		decider = decider.WithTenures(p.tenures(decider))
	}
	p.current.Store(&versionedDecider{decider, changes})
	return decider
}

func (p *Policies) deciderOf(cfg access.Config) *access.Decider {
	cfg.Subjects = p.Subjects
	if p.authors != nil {
		cfg.Authors = p.authors()
	}
	decider, err := access.New(cfg)
	if err != nil {
		// Fail closed: keeping the old authorizer would keep revoked rights alive.
		p.log.Error("access rules cannot be compiled; all access is denied", "error", err)
		decider, _ = access.New(access.Config{Node: p.node})
	}
	return decider
}

func (p *Policies) configWithoutUsers() access.Config {
	return access.Config{
		Node: p.node, People: map[string]*access.Policy{}, FromLink: map[string]bool{}, Foreign: map[access.Person]*access.Policy{}, Grants: p.Grants(),
	}
}

// read collects the access configuration from the tree. A user with invalid rules gets no rights.
func (p *Policies) read() access.Config {
	cfg := p.configWithoutUsers()
	roles, rotas := p.Roles(p.Tree), rotaRules(p.Tree)
	for _, c := range controller.DirectlyBelow(p.Tree, controller.UsersPath) {
		if c.Schema.Kind == controller.KindUser && c.SettingNamed(SettingEnabled).Bool() {
			p.addPerson(&cfg, p.Tree, &c, roles, rotas)
		}
	}
	p.readForeign(p.Tree, &cfg)
	return cfg
}

func (p *Policies) addPerson(cfg *access.Config, view controller.View, c *tree.Context, roles, rotas map[string][]access.Rule) {
	policy, err := policyOf(c, roles, rotas[c.Path.Base()])
	if err != nil {
		p.log.Error("a user's rules cannot be used", "user", c.Path, "error", err)
		policy, _ = access.NewPolicy(nil)
	}
	cfg.People[c.Path.Base()] = policy
	cfg.FromLink[c.Path.Base()] = isMarkedFromLink(view, c)
}

// readForeign collects the rules for users of other nodes.
func (p *Policies) readForeign(view controller.View, cfg *access.Config) {
	for _, c := range controller.DirectlyBelow(view, controller.UsersPath) {
		if c.Schema.Kind != controller.KindForeign {
			continue
		}
		person, err := access.ParsePerson(c.SettingNamed(SettingPerson).Text())
		if err != nil {
			p.log.Error("a foreign user cannot be read, so those without rules of their own may only view", "user", c.Path, "error", err)
			cfg.Unlisted, _ = access.NewPolicy(nil)
			continue
		}
		policy, err := policyOf(&c, nil, nil)
		if err != nil {
			p.log.Error("a foreign user's rules cannot be used", "user", c.Path, "error", err)
			policy, _ = access.NewPolicy(nil)
		}
		cfg.Foreign[person] = policy
	}
}

// For returns the authorizer that would apply to one principal if the tree were view. It uses the
// current grants, because a request cannot change its own peer's grant.
func (p *Policies) For(view controller.View, who access.Principal) *access.Decider {
	cfg := p.configWithoutUsers()
	if who.Link != "" {
		p.readForeign(view, &cfg)
	} else if path, err := controller.UsersPath.Child(who.Chain.Person.Name); err == nil {
		if c, there := view.Lookup(path); there && isEnabledUser(&c) {
			roles := map[string][]access.Rule{}
			for _, name := range controller.SplitList(c.SettingNamed(SettingRoles).Text()) {
				roles[name], _ = p.role(view, name)
			}
			p.addPerson(&cfg, view, &c, roles, rotaRules(view))
		}
	}
	return p.deciderOf(cfg).WithTenures(p.Decider().Tenures())
}

// policyOf builds a user's policy from their own rules, their roles and, if one of those has a
// related rule, the rules for their rotas.
func policyOf(c *tree.Context, roles map[string][]access.Rule, ownRotas []access.Rule) (*access.Policy, error) {
	rules, err := rulesOf(c.SettingNamed(SettingRules))
	if err != nil {
		return nil, err
	}
	var has []access.Role
	all := slices.Clone(rules)
	for _, name := range controller.SplitList(c.SettingNamed(SettingRoles).Text()) {
		has = append(has, access.Role{Name: name, Rules: roles[name]})
		all = append(all, roles[name]...)
	}

	capacity := max(access.MaxRules-len(all), 0)
	if len(ownRotas) > 0 && slices.ContainsFunc(all, takesRelated) {
		has = append(has, access.Role{Name: RoleOwnRotas, Rules: ownRotas[:min(len(ownRotas), capacity)]})
	}
	return access.NewPolicy(rules, has...)
}

// Roles returns the rules of all roles in a tree, by name.
func (p *Policies) Roles(view controller.View) map[string][]access.Rule {
	roles := map[string][]access.Rule{}
	for _, c := range controller.DirectlyBelow(view, controller.RolesPath) {
		if c.Schema.Kind == controller.KindRole {
			roles[c.Path.Base()] = p.rulesOfRole(&c)
		}
	}
	return roles
}

// role returns the rules of one role, and whether the role exists.
func (p *Policies) role(view controller.View, name string) ([]access.Rule, bool) {
	path, err := controller.RolesPath.Child(name)
	if err != nil {
		return nil, false
	}
	c, there := view.Lookup(path)
	if !there || !controller.Own(&c) || c.Schema.Kind != controller.KindRole {
		return nil, false
	}
	return p.rulesOfRole(&c), true
}

func (p *Policies) rulesOfRole(c *tree.Context) []access.Rule {
	rules, err := rulesOf(c.SettingNamed(SettingRules))
	if err != nil {
		p.log.Error("a role's rules cannot be used", "role", c.Path, "error", err)
	}
	return rules
}
