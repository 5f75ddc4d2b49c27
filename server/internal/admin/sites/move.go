package sites

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/linkadmin"
)

const (
	// invitationLifetime leaves time to reach the site's administrator.
	invitationLifetime = 24 * time.Hour
	// maxNamed is how many contexts the state of a move names.
	maxNamed = 20
)

// MoveSite implements linkadmin.SiteMover. It lists, previews, prepares or cancels the move of a site.
func (s *Service) MoveSite(ctx context.Context, function string, given controller.Arguments, by access.Principal) ([]model.Argument, error) {
	if function == linkadmin.FunctionMoves {
		return s.listMoves(by), nil
	}
	from, err := model.ParsePath(given.Text("path", ""))
	if err != nil {
		return nil, err
	}

	s.moves.working.Lock()
	defer s.moves.working.Unlock()
	if function == linkadmin.FunctionCancelMove {
		return s.cancelMove(ctx, by, from)
	}
	m, err := s.planMove(ctx, by, from, given)
	if err != nil {
		return nil, err
	}
	report := references.Results(s.reportMove(ctx, by, m))
	if function == linkadmin.FunctionPreviewMove {
		return report, nil
	}

	invitation, err := s.prepareMove(ctx, by, m, given)
	if err != nil {
		return nil, err
	}
	return slices.Concat(report, invitation), nil
}

// prepareMove stores a move, and then has the region invite the site. In that order, a crash cannot leave
// an invitation without a move, which repeating or cancelling would not withdraw.
func (s *Service) prepareMove(ctx context.Context, who access.Principal, m *siteMove, given controller.Arguments) ([]model.Argument, error) {
	before, repeated := s.moves.at(m.From)
	m.Authors = before.Authors
	s.learnAuthors(ctx, m)
	if s.hasArrived(m) {
		return nil, s.saveMove(ctx, m)
	}
	if repeated {
		if err := s.withdrawInvitation(ctx, who, m); err != nil {
			return nil, err
		}
	}

	lifetime, chosen := given["expires"]
	if !chosen {
		lifetime = model.Duration(invitationLifetime)
	}
	m.Expires = s.cfg.Now().Add(lifetime.Duration())
	if err := s.saveMove(ctx, m); err != nil {
		return nil, err
	}

	arguments := []model.Argument{{Name: "mount", Value: model.String(m.atRegion().String())}, {Name: "expires", Value: lifetime}}
	if addresses, chosen := given["addresses"]; chosen {
		arguments = append(arguments, model.Argument{Name: "addresses", Value: addresses})
	}
	invited, err := s.callRegion(ctx, who, m, access.FunctionInviteProbe, append(arguments, s.carriedTerms(m)...)...)
	if err != nil {
		if !controller.Unknown(err) {
			_ = s.forgetMove(ctx, m) // otherwise it is listed, and can be cancelled
		}
		return nil, err
	}
	return []model.Argument{
		{Name: "token", Value: invited["token"]}, {Name: "expires", Value: invited["expires"]}, {Name: "replaces", Value: model.String(s.cfg.Name)},
	}, nil
}

// callRegion calls a function of the region's /links about the site's new link.
func (s *Service) callRegion(ctx context.Context, who access.Principal, m *siteMove, function string, more ...model.Argument) (controller.Arguments, error) {
	path, err := m.Region.Join(controller.LinksPath)
	if err != nil {
		return nil, err
	}
	name := model.Argument{Name: "name", Value: model.String(m.To.Base())}
	done, err := s.cfg.Router.Execute(ctx, who, router.Request{Op: controller.OpCall, Path: path, Name: function, Arguments: append(more, name)})
	return controller.ArgumentsOf(done.Results), err
}

func (s *Service) withdrawInvitation(ctx context.Context, who access.Principal, m *siteMove) error {
	_, err := s.callRegion(ctx, who, m, access.FunctionWithdrawProbe)
	if _, there := s.linksAt(m.Region); there && model.KindOf(err) == model.KindNotFound {
		return nil // it has expired, or was never made
	}
	return err
}

// cancelMove also works while the region is unreachable. Its result then says what is left there.
func (s *Service) cancelMove(ctx context.Context, who access.Principal, from model.Path) ([]model.Argument, error) {
	m, there := s.moves.at(from)
	switch {
	case !there || !s.administers(who, from, ""):
		return nil, &model.Error{Kind: model.KindInvalid, Detail: "no site is moving from there", Remedy: "banyan moves lists the paths"}
	case m.Switched:
		return nil, &model.Error{Kind: model.KindConflict, Detail: "the site has moved, and its old link is gone", Remedy: "banyan moves says what is left to do"}
	}

	left := ""
	if s.hasArrived(&m) {
		left = "the site has joined the region, and is mounted twice until you run `banyan retire " + m.atRegion().String() + "` there"
	} else if err := s.withdrawInvitation(ctx, who, &m); err != nil {
		left = "the region's invitation " + m.To.Base() + " was not withdrawn: " + router.ReasonOf(err)
	}
	return []model.Argument{{Name: "left", Value: model.String(left)}}, s.forgetMove(ctx, &m)
}

func (s *Service) listMoves(who access.Principal) []model.Argument {
	table := &model.Table{}
	for _, name := range []string{"path", "to", "state", "detail"} {
		table.Columns = append(table.Columns, model.Column{Name: name, Type: model.TypeString})
	}
	for _, m := range s.moves.all() {
		if s.administers(who, m.From, "") || s.administers(who, m.To, "") {
			table.Rows = append(table.Rows, []model.Value{
				model.String(m.From.String()), model.String(m.To.String()), model.String(m.status.state), model.String(s.detailFor(who, &m.status)),
			})
		}
	}
	return []model.Argument{{Name: "moves", Value: model.TableValue(table)}}
}

// detailFor names the contexts that a move waits for only to those who may see them.
func (s *Service) detailFor(who access.Principal, status *moveStatus) string {
	var paths []string
	for i := range status.about {
		if s.sees(who, &status.about[i]) {
			paths = append(paths, status.about[i].Path.String())
		}
	}

	switch {
	case len(status.about) == 0:
		return status.detail
	case len(paths) == 0:
		return "it waits for a context that you may not see"
	case len(paths) > maxNamed:
		return fmt.Sprintf("%s and %d more %s", strings.Join(paths[:maxNamed], ", "), len(paths)-maxNamed, status.detail)
	}
	return strings.Join(paths, ", ") + " " + status.detail
}

func (s *Service) administers(who access.Principal, path model.Path, kind string) bool {
	return s.cfg.Router.Decide(who, access.Entity{Path: path, Kind: kind}, model.RightAdminister, true).Allowed
}
