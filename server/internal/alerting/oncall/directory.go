package oncall

import (
	"context"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/oncall/rota"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/auth/contact"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/tree"
)

// IsTarget reports whether a route can name a context of this kind in place of a channel.
func IsTarget(kind string) bool { return kind == Kind || kind == controller.KindUser }

// Directory is the users, rotas and personal channels of the node, or those of one tenant. Nothing in one
// directory can name or reach anything in another.
type Directory struct {
	*Service
	home model.Path // the tenant, or the root
}

// DirectoryOf returns the directory of a channel, or of a route's target.
func (s *Service) DirectoryOf(target string) Directory { return s.directoryAt(rota.PathOf(target)) }

func (s *Service) directoryAt(path model.Path) Directory {
	home, _ := isolation.PlaceOf(path)
	return Directory{s, home}
}

// OfTenant reports whether the directory is a tenant's. Each of its users who can be notified may view all
// of the tenant.
func (d Directory) OfTenant() bool { return !d.home.IsRoot() }

// IsRota reports whether a target lies in the folder of rotas of the node or of a tenant.
func IsRota(target string) bool { return isIn(Folder, rota.PathOf(target)) }

// IsUser is IsRota for the folder of users. A tenant's users have no context there.
func IsUser(target string) bool { return isIn(controller.UsersPath, rota.PathOf(target)) }

func isIn(folder, path model.Path) bool {
	home, _ := isolation.PlaceOf(path)
	below, _ := home.Below(path)
	return below.Parent() == folder
}

// StandsForUser reports whether a route's target is a rota or a user, or was one before its removal.
func (s *Service) StandsForUser(target string) bool {
	if c, there := s.cfg.Tree.Lookup(rota.PathOf(target)); there {
		return IsTarget(c.Schema.Kind)
	}
	return IsUser(target) || IsRota(target)
}

// Who returns the user whom the path of a rota or a user stands for at a time, or else why there is
// nobody. Both are empty for any other path. For a later user of a rota, see rota.SplitTarget.
func (s *Service) Who(target string, at time.Time) (user, problem string) {
	path, d := rota.PathOf(target), s.DirectoryOf(target)
	c, there := s.cfg.Tree.Lookup(path)
	switch {
	case IsUser(target) && (!there || c.Schema.Kind == controller.KindUser):
		if problem := d.problemOf(path.Base()); problem != "" {
			return "", problem
		}
		return path.Base(), ""
	case IsRota(target) && !there:
		return "", "there is no rota " + path.String()
	case !there || c.Schema.Kind != Kind || !controller.Own(&c):
		return "", ""
	}

	r, err := s.rotaAt(&c)
	if err != nil {
		return "", "nobody is on call: " + err.Error()
	}
	if _, places := rota.SplitTarget(target); places > 0 {
		reachable := slices.DeleteFunc(r.Successors(at), func(user string) bool { return d.problemOf(user) != "" })
		if len(reachable) < places {
			return "", "the rota has no further user who can be notified"
		}
		return reachable[places-1], ""
	}
	user = r.At(at).User
	if problem := d.problemOf(user); problem != "" {
		return "", "nobody is on call: " + problem
	}
	return user, ""
}

// member is a user in a directory.
type member struct {
	card    *contact.Card // empty if there is a problem
	problem string        // why the user is not notified, whatever their addresses
}

func unreachable(problem string) member { return member{&contact.Card{}, problem} }

func (d Directory) member(name string) (m member, there bool) {
	if d.OfTenant() {
		return d.tenantMember(name)
	}
	user, there := userIn(d.cfg.Tree, name)
	if !there {
		return unknownUser(name)
	}
	return d.memberOf(&user), true
}

func unknownUser(name string) (member, bool) { return unreachable("there is no user " + name), false }

func (s *Service) memberOf(user *tree.Context) member {
	name := user.Path.Base()
	if !user.SettingNamed(auth.SettingEnabled).Bool() {
		return unreachable(name + " is disabled")
	}
	card, err := s.cardOf(user)
	if err != nil {
		return unreachable("the addresses of " + name + " cannot be read: " + err.Error())
	}
	return member{card: card}
}

// Has reports whether the directory has a user.
func (d Directory) Has(name string) bool {
	_, there := d.member(name)
	return there
}

// problemOf says why a scheduled user cannot be notified, or is empty.
func (d Directory) problemOf(name string) string {
	switch m, _ := d.member(name); {
	case name == "":
		return "no shift covers this time"
	case m.problem != "":
		return m.problem
	case len(m.card.Addresses) == 0:
		return name + " has no address"
	case len(d.Channels(name)) == 0:
		return "no enabled channel with personal=true can reach " + name
	}
	return ""
}

// Channels returns the paths of the personal channels for which a user has an address.
func (d Directory) Channels(name string) (paths []string) {
	card := d.usableCard(name)
	for _, c := range d.personalChannels() {
		if card.Addresses[c.medium] != "" {
			paths = append(paths, c.path.String())
		}
	}
	slices.Sort(paths)
	return paths
}

// Address returns an enabled user's address, or "". It must not be shown or logged.
func (d Directory) Address(name string, medium contact.Medium) string {
	return d.usableCard(name).Addresses[medium]
}

// Zone returns the time zone that a user has chosen, or nil.
func (d Directory) Zone(name string) *time.Location { return d.usableCard(name).Zone() }

// Resting reports whether a user is in their quiet hours, and on call for no rota of the directory.
func (d Directory) Resting(name string, at time.Time) bool {
	return d.usableCard(name).Quiet(at) && !slices.ContainsFunc(d.ownRotas(), func(c tree.Context) bool {
		r, err := d.rotaAt(&c)
		return err == nil && d.directoryAt(c.Path) == d && r.At(at).User == name
	})
}

// usableCard returns a user's contact card. It is empty if the user cannot be notified; problemOf
// says why.
func (d Directory) usableCard(name string) *contact.Card {
	m, _ := d.member(name)
	return m.card
}

func (s *Service) cardOf(user *tree.Context) (*contact.Card, error) {
	return s.cards.get(user, func() (*contact.Card, error) {
		// A read that a stop interrupts would look like a user without an address.
		texts, err := s.contactTexts(context.Background(), user)
		if err != nil {
			return nil, err
		}
		return contact.Parse(func(setting string) string { return texts[setting] })
	})
}

// contactTexts returns a user's contact settings, with the addresses in the clear.
func (s *Service) contactTexts(ctx context.Context, user *tree.Context) (map[string]string, error) {
	texts := map[string]string{}
	for _, setting := range contact.Settings() {
		value := user.SettingNamed(setting.Name)
		if setting.Secret && user.Schema.SettingIndex(setting.Name) >= 0 {
			var err error
			if value, err = s.cfg.Store.Secret(ctx, user.ID, setting.Name); err != nil {
				return nil, err
			}
		}
		texts[setting.Name] = value.Text()
	}
	return texts, nil
}

func userIn(view controller.View, name string) (tree.Context, bool) {
	path, err := controller.UsersPath.Child(name)
	if err != nil {
		return tree.Context{}, false
	}
	c, there := view.Lookup(path)
	return c, there && controller.Own(&c) && c.Schema.Kind == controller.KindUser
}
