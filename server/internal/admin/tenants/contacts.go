package tenants

import (
	"cmp"
	"context"
	"slices"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

// contactSettings have values at a tenant's worker that the front node derives, and does not store.
var contactSettings = []model.Setting{
	model.Option(isolation.SettingConsoleURL, model.Plain, model.String(""),
		"The address at which its users open the console, for links in its messages. Empty is that of the node where they sign in; none leaves links out."),
	model.SecretOption(isolation.SettingContacts, "Written by the front node: the addresses of the tenant's users, for its worker."),
	model.TextOption(isolation.SettingContactsVersion, model.Plain, "Written by the front node: the version of contacts."),
}

func isContactSetting(name string) bool {
	return slices.ContainsFunc(contactSettings, func(s model.Setting) bool { return s.Name == name })
}

func isCopyOfContacts(_ *tree.Context, setting string) bool {
	return setting == isolation.SettingContacts || setting == isolation.SettingContactsVersion
}

func checkContactSettings(p *controller.Proposal) error {
	for _, s := range p.Settings {
		if isCopyOfContacts(nil, s.Name) && p.By.Link == "" {
			return invalid.Setting(s.Name, "leave it out", "this setting is written by the front node")
		}
	}
	_, err := message.ParseConsole(p.After(isolation.SettingConsoleURL).Text())
	return err
}

// contactsVersion is the version of a tenant's contacts, with the state from which it was computed.
type contactsVersion struct {
	text        string
	decider     *access.Decider
	userChanges uint64
}

// invalidateContacts notes that a context was created, changed or removed. mu is held.
func (s *Service) invalidateContacts(path model.Path) {
	if path.Parent() == controller.UsersPath {
		s.userChanges++
		controller.Signal(s.wakePlacer)
	}
}

// versionOfContacts reads a tenant's users again only after users or rights have changed.
func (s *Service) versionOfContacts(tenant *tree.Context) string {
	decider := s.Router.Decider()
	s.mu.Lock()
	a := cmp.Or(s.accounts[tenant.Path], &account{})
	known, current := a.contacts, contactsVersion{a.contacts.text, decider, s.userChanges}
	s.mu.Unlock()
	if known == current {
		return known.text
	}

	current.text = s.OnCall.VersionOfCopy(tenant, usersOf(s.Tree, tenant))
	s.mu.Lock()
	defer s.mu.Unlock()
	a.contacts = current
	return current.text
}

// staleContacts returns the settings in which a tenant's worker is behind, without the secret contacts. A
// worker of an older release has none of them, and an export without secrets hides contacts.
func (s *Service) staleContacts(tenant *tree.Context) (stale router.Edit, found bool) {
	stale = router.Edit{Op: controller.OpSet, Path: homeOf(tenant)}
	placed, there := s.Tree.Lookup(stale.Path)
	if !there || stale.Path == tenant.Path || placed.Schema.Kind != isolation.Kind {
		return stale, false
	}

	want := func(setting, text string) {
		if placed.SettingNamed(setting).Text() != text {
			stale.Settings = append(stale.Settings, model.Argument{Name: setting, Value: model.String(text)})
		}
	}
	if placed.Schema.SettingIndex(isolation.SettingConsoleURL) >= 0 {
		want(isolation.SettingConsoleURL, cmp.Or(tenant.SettingNamed(isolation.SettingConsoleURL).Text(), s.Console()))
	}
	if placed.Schema.SettingIndex(isolation.SettingContacts) >= 0 {
		want(isolation.SettingContactsVersion, s.versionOfContacts(tenant))
	}
	if placed.Label != tenant.Label {
		stale.Label = &tenant.Label
	}
	return stale, len(stale.Settings) > 0 || stale.Label != nil
}

// sendContacts gives a tenant's worker what its messages need: the users' addresses, the console's address
// and the tenant's label. The addresses are read after their version, so a change in between is sent again.
func (s *Service) sendContacts(ctx context.Context, tenant *tree.Context) error {
	edit, stale := s.staleContacts(tenant)
	if !stale {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, workerTimeout)
	defer cancel()

	if slices.ContainsFunc(edit.Settings, func(a model.Argument) bool { return a.Name == isolation.SettingContactsVersion }) {
		contacts, err := s.OnCall.CopyForWorker(ctx, tenant, usersOf(s.Tree, tenant))
		if err != nil {
			return err
		}
		edit.Settings = append(edit.Settings, model.Argument{Name: isolation.SettingContacts, Value: contacts})
	}

	q := router.Request{Op: controller.OpApply, Path: edit.Path.Parent().Parent(), Edits: []router.Edit{edit}, OfNode: true}
	q.Draw()
	answer, err := s.Router.Forward.Forward(ctx, placementPrincipal, q)
	if err != nil {
		return err
	}
	s.await(ctx, func() bool { // until the mirror shows it, the next round would send the same again
		placed, _ := s.Tree.Lookup(edit.Path)
		_, stale := s.staleContacts(tenant)
		return !stale || placed.Version == answer.Revision
	})
	return nil
}

// Belongs reports whether a user is a tenant's.
func Belongs(user, tenant *tree.Context) bool { return belongs(user, tenant) }
