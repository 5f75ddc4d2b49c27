package server

import (
	"banyan/access"
	"banyan/tree"
)

// Auth is the users of a node: their rights, sessions, tokens and rate limits.
type Auth struct {
	policies *policies
	sessions *sessions
	tokens   *tokens
	limits   *limits
}

// authConfig is what Auth is made of.
type authConfig struct {
	Env
	Audit *auditor
	// Grants returns what this node has granted to its peers, by link.
	Grants func() map[string]*access.Grant
}

// newAuth makes the module. Nothing is read from the tree before the first request.
func newAuth(cfg authConfig) *Auth {
	return &Auth{
		policies: &policies{node: cfg.Name, tree: cfg.Tree, log: cfg.Log.Named("access"), grants: cfg.Grants, heard: cfg.Commits.tell},
		sessions: newSessions(cfg.Name, cfg.Now, cfg.Tree, cfg.Store, cfg.Audit),
		tokens: &tokens{
			node: cfg.Name, now: cfg.Now, tree: cfg.Tree, store: cfg.Store, commits: cfg.Commits, kinds: cfg.Kinds, audit: cfg.Audit,
			log: cfg.Log.Named("tokens"), wake: make(chan struct{}, 1),
		},
		limits: newLimits(cfg.Tree, cfg.Now),
	}
}

// Module registers users, roles and tokens with a node.
func (a *Auth) Module() Module {
	user := &users{policies: a.policies, sessions: a.sessions, tokens: a.tokens}
	return Module{
		Name: "auth",
		Kinds: []Declaration{
			{Schema: userSchema, Kind: Kind{Controller: user, Whole: true, Confidential: true}},
			{Schema: roleSchema, Kind: Kind{Controller: &roles{policies: a.policies}}},
			{Schema: foreignSchema, Kind: Kind{Controller: &foreigners{policies: a.policies}}},
			{Schema: tokenSchema, Kind: Kind{Controller: a.tokens}},
		},
		Observe: a.observe,
		Tasks:   []Task{{Name: "tokens", Run: a.tokens.Run}},
	}
}

// observe marks what is derived from users and roles as outdated.
func (a *Auth) observe(changed []tree.Context, removed []tree.Tombstone) {
	people := false
	for i := range changed {
		people = people || usersPath.Contains(changed[i].Path) || rolesPath.Contains(changed[i].Path)
	}
	for i := range removed {
		people = people || usersPath.Contains(removed[i].Path) || rolesPath.Contains(removed[i].Path)
	}
	if people {
		a.policies.Changed()
		a.tokens.changed()
	}
	a.limits.observe(changed, removed)
}
