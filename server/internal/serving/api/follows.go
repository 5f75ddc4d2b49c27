package api

import (
	"strings"
	"sync"

	"banyan/access"
	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
	"banyan/tree/subscription"
)

// maxViews limits the views, each of which takes memory for every context in the tree.
const maxViews = 64

// viewCache shares views among subscribers with the same path and rights.
type viewCache struct {
	tree *tree.Tree

	mu    sync.Mutex // guards views and their users
	Views map[string]*followedView
}

// followedView is a view with subscribers.
type followedView struct {
	*subscription.View
	key   string
	path  model.Path
	users int
}

// acquire returns a user's view of a subtree, and creates it if necessary.
func (f *viewCache) acquire(p *auth.Policies, who access.Principal, path model.Path) (*followedView, error) {
	key, err := followKey(p, who, path)
	if err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if v := f.Views[key]; v != nil {
		v.users++
		return v, nil
	}
	if len(f.Views) >= maxViews {
		return nil, model.Errorf(model.KindExhausted, "%d different subtrees have subscriptions, which is the limit", maxViews)
	}
	rules, err := personRules(p, who)
	if err != nil {
		return nil, err
	}
	policy, err := access.NewPolicy(rules)
	if err != nil {
		return nil, err
	}
	if f.Views == nil {
		f.Views = map[string]*followedView{}
	}
	selection := userSelection{key, path, policy, who.Scope, p.Subjects}
	v := &followedView{View: subscription.NewView(f.tree, model.Root, selection), key: key, path: path, users: 1}
	if !selection.sees(access.EverythingBelow(model.Root)) {
		sight := subjects.Sight{Tree: f.tree, Sees: selection.sees}
		v.Mask = func(c *tree.Context, name string, value model.Value) model.Value {
			return sight.Setting(p.Subjects, model.Address{Path: c.Path, Name: name}, value)
		}
	}
	f.Views[key] = v
	return v, nil
}

// release drops a reference to a view, and removes the view with the last one.
func (f *viewCache) release(v *followedView) {
	f.mu.Lock()
	defer f.mu.Unlock()
	v.users--
	if v.users == 0 && f.Views[v.key] == v {
		delete(f.Views, v.key)
	}
}

// followKey identifies what a user may see below a path. It is equal for users with the same scope
// and the same rules in the same order.
func followKey(p *auth.Policies, who access.Principal, path model.Path) (string, error) {
	rules, err := personRules(p, who)
	if err != nil {
		return "", err
	}
	var key strings.Builder
	key.WriteString(path.String())
	write := func(rules []access.Rule) {
		for _, r := range rules {
			// Rights above view make no difference here.
			sees := "0"
			if r.Right >= model.RightView {
				sees = "1"
			}
			if r.Related {
				sees += "+"
			}
			key.WriteString("\n" + sees + r.Pattern.String())
		}
	}
	write(rules)
	if who.Scope != nil {
		key.WriteString("\nwithin")
		write(who.Scope.Rules())
	}
	if who.Scope.HidesAddresses() {
		key.WriteString("\nwithout addresses")
	}
	return key.String(), nil
}

func personRules(p *auth.Policies, who access.Principal) ([]access.Rule, error) {
	user, enabled := auth.EnabledUser(p.Tree, who.Chain.Person.Name)
	if !enabled {
		return nil, model.Errorf(model.KindUnauthenticated, "the caller is no longer a user of this node")
	}
	return auth.PolicyRules(p, &user)
}

// userSelection selects what a user may see below a path.
type userSelection struct {
	key      string
	path     model.Path
	policy   *access.Policy
	scope    *access.Scope
	subjects access.Subjects
}

var (
	_ subscription.Naming      = userSelection{}
	_ subscription.Summarizing = userSelection{}
)

// Key identifies the selection.
func (s userSelection) Key() string { return s.key }

// Selects reports whether a context is in the view.
func (s userSelection) Selects(path model.Path, kind string) bool {
	return s.path.Contains(path) && s.Names(path, kind)
}

// Names reports whether a context is visible, even outside the subtree, where a reference may
// point.
func (s userSelection) Names(path model.Path, kind string) bool {
	e := access.Entity{Path: path, Kind: kind}
	if s.Varies(kind) {
		if e.Subject = s.subjects.Of(path); e.Subject == nil {
			return false // it has just been removed
		}
	}
	return s.sees(e)
}

func (s userSelection) sees(e access.Entity) bool {
	if e.Subject == nil && access.HasSubject(e.Kind) {
		e.Subject = s.subjects.Of(e.Path)
	}
	right, _ := s.policy.MatchEntity(&e)
	left, _ := s.scope.MatchEntity(&e)
	return min(right, left) >= model.RightView
}

// HidesSummaries reports whether a context's summary variables may cover contexts that the user
// cannot see.
func (s userSelection) HidesSummaries(path model.Path, kind string) bool {
	return !s.sees(access.AnySummary(s.subjects, path, kind))
}

// Declared returns the declaration of a kind.
func (s userSelection) Declared(kind string) *model.Schema { return s.subjects.Declared(kind) }

// Varies reports whether the visibility of a context of this kind also depends on its subject.
func (s userSelection) Varies(kind string) bool {
	return access.HasSubject(kind) && kind != access.KindAlert
}

// Schema leaves out the entries that the scope hides. Secrets can stay: the tree does not have their values.
func (s userSelection) Schema(schema *model.Schema) (*model.Schema, error) {
	if !s.scope.HidesAddresses() {
		return schema, nil
	}
	return proto.DeriveSchema(schema, func(_ model.EntrySort, name string) bool { return !s.scope.HidesEntry(schema.Kind, name) })
}

func notFollowed(path model.Path) error { return access.NotFound("follow", model.Address{Path: path}) }

// Count returns how many views have subscribers. It is for tests.
func (f *viewCache) Count() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.Views)
}
