package statuspages

import (
	"context"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/store"
	"banyan/tree"
)

// The values of the variable visibility.
const (
	published   = "published"
	unpublished = "unpublished"
	notAllowed  = "not-allowed"
)

// A page is served at urlPrefix and its name, or at urlPrefix, tenantPrefix and its tenant's name.
const (
	urlPrefix    = "/status/"
	tenantPrefix = "tenants/"
)

// publicationOf returns the value that the setting publication has while a page is published. It
// includes the page's ID, so that a copy of the page is not published. It also includes the last
// restore, so that a restore unpublishes the page, which may have been withdrawn after the backup.
func (s *Service) publicationOf(page *tree.Context) string {
	return page.ID.String() + " " + auth.LastRestore(s.cfg.Store)
}

func (s *Service) visibilityOf(page *tree.Context) string {
	tenant, inside := isolation.Above(s.cfg.Tree, page.Path)
	switch {
	case inside && !tenant.SettingNamed(isolation.SettingAllowStatusPage).Bool():
		return notAllowed
	case page.SettingNamed(settingPublication).Text() != s.publicationOf(page):
		return unpublished
	}
	return published
}

// Call publishes or unpublishes a page.
func (s *Service) Call(ctx context.Context, page *tree.Context, function string, _ []model.Argument, by access.Principal) ([]model.Argument, error) {
	if err := refuseLink(by); err != nil {
		return nil, err
	}
	set := store.Set{Target: controller.Target(page), Settings: []store.Setting{{Name: settingPublication}}}
	var results []model.Argument
	if function == functionPublish {
		if s.visibilityOf(page) == notAllowed {
			return nil, &model.Error{
				Kind: model.KindDenied, Detail: "the provider has not allowed this tenant a status page",
				Remedy: "ask the provider to turn on the tenant's setting " + isolation.SettingAllowStatusPage,
			}
		}
		set.Settings[0].Value = model.String(s.publicationOf(page))
		results = []model.Argument{{Name: variableURL, Value: model.String(s.urlOf(page.Path))}}
	}

	if _, err := s.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: []store.Change{set}}); err != nil {
		return nil, err
	}
	return results, nil
}

func (s *Service) urlOf(page model.Path) string {
	if page.Parent() == folder {
		return s.cfg.Console() + urlPrefix + page.Base()
	}
	return s.cfg.Console() + urlPrefix + tenantPrefix + page.Parent().Base()
}

// publishedAt returns the published page that the path of a URL names.
func (s *Service) publishedAt(urlPath string) (tree.Context, bool) {
	name, isOurs := strings.CutPrefix(strings.TrimSuffix(urlPath, "/"), urlPrefix)
	path, err := folder.Child(name)
	if tenant, ofTenant := strings.CutPrefix(name, tenantPrefix); ofTenant {
		path, err = isolation.Root.Child(tenant)
		if err == nil {
			path, err = path.Child(tenantPage)
		}
	}
	if !isOurs || err != nil {
		return tree.Context{}, false
	}

	page, exists := s.cfg.Tree.Lookup(path)
	isOwnPage := exists && controller.Own(&page) && page.Schema.Kind == kindPage
	return page, isOwnPage && s.visibilityOf(&page) == published
}
