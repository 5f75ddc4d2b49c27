package oncall

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/auth/contact"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/store"
	"banyan/tree"
)

const maxBodyBytes = 8 << 10

// routes returns the HTTP routes for a user's own account. They are not functions of a context,
// because a user needs no right on their own context.
func (s *Service) routes() []controller.Route {
	return []controller.Route{
		s.accountRoute("GET /v1/contact", s.showContact),
		s.accountRoute("POST /v1/contact", s.changeContact),
		s.accountRoute("POST /v1/rota-feed", s.issueFeed),
		s.accountRoute("DELETE /v1/rota-feed", s.revokeFeed),
		{Pattern: "GET " + feedPath, Requirement: access.Requirement{Who: access.Public}, Handler: handler(s.serveFeed)},
	}
}

// handler answers an error as the REST API does.
type handler func(http.ResponseWriter, *http.Request) error

// ServeHTTP implements http.Handler.
func (h handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	r.Body = http.MaxBytesReader(w, r.Body, maxBodyBytes)
	if err := h(w, r); err != nil {
		rest.Refuse(w, rest.Interrupted(r.Context(), err))
	}
}

func (s *Service) accountRoute(pattern string, answer func(r *http.Request, user *tree.Context) (any, error)) controller.Route {
	serve := func(w http.ResponseWriter, r *http.Request) error {
		user, err := s.accountOf(r)
		if err != nil {
			return err
		}
		body, err := answer(r, &user)
		if err != nil {
			return err
		}

		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(body) // it fails only when the client has gone
		return nil
	}
	return controller.Route{Pattern: pattern, Requirement: access.Requirement{Who: access.Authenticated}, Handler: handler(serve)}
}

// accountOf returns the caller's user, or the one in the parameter "user". Managing another user's
// account needs the same rights as setting their password, because whoever sets an address receives
// the alerts that its user sees.
func (s *Service) accountOf(r *http.Request) (tree.Context, error) {
	who := auth.CallerOf(r.Context()).Principal
	if who.Scope != nil {
		return tree.Context{}, &model.Error{Kind: model.KindDenied, Detail: "a display or a token with a scope cannot manage an account", Remedy: "log in as the user"}
	}

	name := cmp.Or(r.URL.Query().Get("user"), who.Chain.Person.Name)
	user, there := userIn(s.cfg.Tree, name)
	if there && name == who.Chain.Person.Name {
		return user, nil
	}

	decider := s.cfg.Router.Decider()
	question := access.Question{Principal: who, Entity: access.Entity{Path: user.Path, Kind: controller.KindUser}, Need: model.RightAdminister}
	if there && !decider.Decide(question).Allowed {
		if tenant, belongs := s.tenantOfUser(&user); belongs {
			users, _ := tenant.Path.Join(controller.UsersPath) // three short segments always fit
			question.Entity = access.Entity{Path: users, Kind: isolation.KindUsers}
		}
	}
	if !there || !decider.Decide(question).Allowed {
		return user, model.Errorf(model.KindDenied, "there is no user %.64q whom you may administer", name)
	}
	rules, err := auth.PolicyRules(s.cfg.Policies, &user)
	if err != nil {
		return user, err
	}
	return user, decider.CanGrant(who, rules)
}

// commit makes changes to an account, with a row in the audit log.
func (s *Service) commit(r *http.Request, user *tree.Context, what string, changes ...store.Change) error {
	caller := auth.CallerOf(r.Context())
	row := store.Audit{
		Who: audit.Text(caller.Principal.Chain.String()), From: audit.Text(caller.From), Operation: controller.OpSet.String(),
		Path: user.Path.String(), What: audit.Text(what), Outcome: audit.OutcomeDone,
	}
	_, err := s.cfg.Commits.Do(r.Context(), store.Commit{Changes: append(audit.AuditChanges(row), changes...)})
	return err
}

func (s *Service) showContact(r *http.Request, user *tree.Context) (any, error) {
	texts, err := s.contactTexts(r.Context(), user)
	if err != nil {
		return nil, err
	}

	name := user.Path.Base()
	d := s.directoryAt(user.Path)
	if tenant, belongs := s.tenantOfUser(user); belongs {
		d = s.directoryAt(tenant.Path)
	}

	served := []contact.Medium{}
	for _, c := range d.personalChannels() {
		served = append(served, c.medium)
	}
	slices.Sort(served)
	return map[string]any{"user": name, "settings": texts, "served": slices.Compact(served), "problem": d.problemOf(name)}, nil
}

// changeContact sets what the body names. An empty text removes a setting.
func (s *Service) changeContact(r *http.Request, user *tree.Context) (any, error) {
	var given map[string]string
	if err := json.NewDecoder(r.Body).Decode(&given); err != nil || len(given) == 0 {
		return nil, invalid.Input(`write it like {"email": "name@example.com"}`, "the body must be a JSON object of texts, of at most %d bytes", maxBodyBytes)
	}
	if _, err := contact.Parse(func(setting string) string { return given[setting] }); err != nil {
		return nil, err
	}

	names := slices.Sorted(maps.Keys(given))
	p := &controller.Proposal{Op: controller.OpSet, At: user, Schema: user.Schema}
	for _, name := range names {
		if !slices.ContainsFunc(contact.Settings(), func(known model.Setting) bool { return known.Name == name }) {
			return nil, invalid.Input("use email, phone, xmpp, telegram, ntfy, quiet_hours or timezone", "%.40q is not a contact setting", name)
		}
		setting := model.Argument{Name: name}
		if given[name] != "" {
			setting.Value = model.String(given[name])
		}
		p.Settings = append(p.Settings, setting)
	}
	kind := s.cfg.Kinds[controller.KindUser]
	kind.Supply(p)

	set := store.Set{Target: controller.Target(user), Expected: user.Version}
	for _, a := range p.Settings {
		set.Settings = append(set.Settings, store.Setting{Name: a.Name, Value: a.Value})
	}
	if err := s.commit(r, user, strings.Join(names, ", "), set); err != nil {
		return nil, err
	}
	s.publish()

	changed, err := s.accountOf(r)
	if err != nil {
		return nil, err
	}
	return s.showContact(r, &changed)
}
