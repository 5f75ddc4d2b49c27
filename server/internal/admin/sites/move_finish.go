package sites

import (
	"context"
	"maps"
	"slices"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/alerting/maintenance"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

// resaveBackoff spaces the attempts to save a definition, since each refusal is audited.
var resaveBackoff = backoff.Policy{First: advanceEvery, Max: 15 * time.Minute}

// learnAuthors records who has saved definitions at the site, which can be asked only over the old link.
// If that is down, the authors that were recorded earlier are used.
func (s *Service) learnAuthors(ctx context.Context, m *siteMove) {
	if authors, err := s.cfg.Links.AuthorsAt(ctx, m.Link); err == nil {
		maps.Copy(authors, m.Authors)
		m.Authors = authors
	}
}

// finish reroutes the history and saves the site's definitions again after the switch. It reports whether
// all of that is done.
func (s *Service) finish(ctx context.Context, m *siteMove) bool {
	if !m.Rerouted {
		s.cfg.Links.Settle(ctx)
		if err := s.cfg.History.Reroute(ctx, m.Site, m.Via, &references.Move{From: m.From, To: m.To}); err != nil {
			m.status = moveStatus{state: stateFinishing, detail: "its history cannot follow yet: " + router.ReasonOf(err)}
			return false
		}
		m.Rerouted = true
		if s.saveMove(ctx, m) != nil {
			m.Rerouted = false
			return false
		}
	}
	if s.isCutOff(m.To) {
		m.status = moveStatus{state: stateFinishing, detail: "the way through the region is not up"}
		m.retry = time.Time{}
		return false
	}

	left := runas.SavedOver(s.cfg.Tree, m.To, s.cfg.ID, m.Site)
	left = slices.DeleteFunc(left, func(c tree.Context) bool { return maintenance.Origin(c.Path, c.SettingNamed) != c.Path }) // records cannot be saved
	isOutdated := len(m.status.about) > 0 && !slices.ContainsFunc(left, func(c tree.Context) bool { return c.ID == m.status.about[0].ID })
	if isOutdated || !time.Now().Before(m.retry) {
		m.status = s.resaveAll(ctx, m, left)
		m.tries++
		m.retry = time.Now().Add(resaveBackoff.Delay(m.tries))
	}
	return len(left) == 0
}

func (s *Service) resaveAll(ctx context.Context, m *siteMove, definitions []tree.Context) moveStatus {
	status := moveStatus{state: stateFinishing, detail: "the site's definitions are being saved through the region"}
	for i := range definitions {
		if err := s.resave(ctx, m, &definitions[i]); err != nil {
			status.about = []tree.Context{definitions[i]}
			status.detail = "still depends on the old link (" + router.ReasonOf(err) + "); save it again to become its author, or remove it"
		}
	}
	return status
}

// resave saves a definition through the region, unchanged and as its author, so that it gains no rights.
func (s *Service) resave(ctx context.Context, m *siteMove, c *tree.Context) error {
	stored, err := runas.Parse(c.SettingNamed(runas.SettingPrincipal).Text())
	if err != nil {
		return err
	}
	author, err := runas.Parse(m.Authors[stored.Principal.Author])
	if err != nil {
		return model.Errorf(model.KindUnsupported, "its author is not known here")
	}
	if !author.Present(s.cfg.Tree, s.cfg.Router.Decider(), c.Path, c.Schema.Kind) {
		return model.Errorf(model.KindDenied, "its author has no access at the new path")
	}

	edit := router.Resave(s.cfg.Kinds, c)
	_, err = s.cfg.Router.Execute(ctx, author.Principal, router.Request{Op: controller.OpApply, Edits: []router.Edit{edit}})
	return err
}
