package oncall

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/auth/contact"
	"banyan/server/internal/core/isolation"
	"banyan/tree"
)

// A tenant's users live at the front node, and its rotas and channels on a worker. The worker must page
// while the front node is down, so it has a copy of the users' contact settings, in a secret setting of
// the tenant. The copy has no rights: it has addresses only for users who may view all of the tenant.

// copiedUser is one user in that copy.
type copiedUser struct {
	Problem  string            `json:"problem,omitempty"`
	Settings map[string]string `json:"settings,omitempty"`
}

// tenantMember looks a tenant's user up: in the copy on a worker, and else among this node's users.
func (d Directory) tenantMember(name string) (member, bool) {
	tenant, there := isolation.At(d.cfg.Tree, d.home)
	if !there {
		return unknownUser(name)
	}
	if tenant.SettingNamed(isolation.SettingContactsVersion).Text() == "" {
		if user, there := userIn(d.cfg.Tree, name); there && d.cfg.Belongs(&user, &tenant) {
			return d.tenantMemberOf(&user, &tenant), true
		}
		return unknownUser(name)
	}

	members, err := d.copies.get(&tenant, func() (map[string]member, error) { return d.readCopy(&tenant) })
	if err != nil {
		return unreachable("the addresses of the tenant's users cannot be read: " + err.Error()), true
	}
	if m, there := members[name]; there {
		return m, true
	}
	return unknownUser(name)
}

func (s *Service) tenantMemberOf(user, tenant *tree.Context) member {
	m := s.memberOf(user)
	if m.problem == "" && !s.viewsAll(user, tenant) {
		return unreachable(user.Path.Base() + " may not view all of the tenant")
	}
	return m
}

func (s *Service) viewsAll(user, tenant *tree.Context) bool {
	home := isolation.Home(tenant.Path, tenant.SettingNamed(isolation.SettingWorker).Text())
	return s.cfg.Router.Decider().Covers(auth.Principal(user.Path.Base(), s.cfg.Name), model.MustPattern(home.String()+"/*/**"), model.RightView)
}

func (s *Service) readCopy(tenant *tree.Context) (map[string]member, error) {
	stored, err := s.cfg.Store.Secret(context.Background(), tenant.ID, isolation.SettingContacts) // see cardOf
	if err != nil {
		return nil, err
	}
	var users map[string]copiedUser
	if json.Unmarshal([]byte(stored.Text()), &users) != nil { // its error may quote an address
		return nil, model.Errorf(model.KindCorrupt, "the front node's copy is malformed")
	}

	members := map[string]member{}
	for name, user := range users {
		card, err := contact.Parse(func(setting string) string { return user.Settings[setting] })
		if members[name] = (member{card, user.Problem}); err != nil {
			members[name] = unreachable("the addresses of " + name + " cannot be read: " + err.Error())
		}
	}
	return members, nil
}

// CopyForWorker returns the value of the setting contacts for a tenant's users.
func (s *Service) CopyForWorker(ctx context.Context, tenant *tree.Context, users []tree.Context) (model.Value, error) {
	copied := map[string]copiedUser{}
	for i := range users {
		one := copiedUser{Problem: s.tenantMemberOf(&users[i], tenant).problem}
		if one.Problem == "" {
			var err error
			if one.Settings, err = s.contactTexts(ctx, &users[i]); err != nil {
				return model.Value{}, err
			}
		}
		copied[users[i].Path.Base()] = one
	}
	encoded, err := json.Marshal(copied)
	return model.String(string(encoded)), err
}

// VersionOfCopy changes whenever CopyForWorker does. It depends on no address, since a tenant's users can
// read it, and could try all phone numbers.
func (s *Service) VersionOfCopy(tenant *tree.Context, users []tree.Context) string {
	sum := sha256.New()
	for i := range users {
		fmt.Fprintln(sum, users[i].ID, users[i].Version, s.tenantMemberOf(&users[i], tenant).problem)
	}
	return fmt.Sprintf("%x", sum.Sum(nil)[:12])
}

// Reaches reports whether a personal channel of this node, or of the user's tenant, can deliver to a user.
func (s *Service) Reaches(name string) bool {
	user, there := userIn(s.cfg.Tree, name)
	if !there {
		return false
	}
	tenant, belongs := s.tenantOfUser(&user)
	return len(s.directoryAt(user.Path).Channels(name)) > 0 || belongs && len(s.directoryAt(tenant.Path).Channels(name)) > 0
}

// tenantOfUser returns the tenant to which a user belongs.
func (s *Service) tenantOfUser(user *tree.Context) (tree.Context, bool) {
	name, _, _ := strings.Cut(user.Path.Base(), ".")
	path, _ := isolation.Root.Child(name) // the root if it is no name
	tenant, there := isolation.At(s.cfg.Tree, path)
	return tenant, there && s.cfg.Belongs(user, &tenant)
}
