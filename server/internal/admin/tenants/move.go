package tenants

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/net/egress"
	"banyan/model"
	"banyan/server/internal/admin/tenants/transfer"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

// The functions of a tenant that move it.
const (
	functionMove       = "move"
	functionCancelMove = "cancel_move"

	parameterSameAddresses = "same_addresses"
)

func flag(name, description string) model.Field {
	return model.Field{Name: name, Type: model.TypeBool, Optional: true, Description: description}
}

var moveFunctions = []model.Function{
	{Name: functionMove, Right: model.RightAdminister, Local: true, Description: "Begins to move the tenant to another worker, with its past and its probes. Its state is moving until that is done.",
		Parameters: []model.Field{
			text(isolation.SettingWorker, false, "The worker to move it to."),
			flag(parameterSameAddresses, "Confirms that the private addresses on its allow-list are the same equipment at that worker."),
			flag("force", "Begin although a probe has not shown that it reaches that worker or the old one has settings for the tenant, or give up an unreachable worker that was told to start the tenant."),
			flag("dry_run", "Only check it, and report."),
		},
		Results: []model.Field{{Name: "references", Type: model.TypeTable, Description: "This node's settings that name the tenant's home, and what happens to them."}}},
	{Name: functionCancelMove, Right: model.RightAdminister, Local: true, Idempotent: true, Description: "Ends a move before the other worker is told to start the tenant, which stays at its worker."},
}

// beginMove checks a move, and stores it for runMoves.
func (s *Service) beginMove(ctx context.Context, tenant *tree.Context, given controller.Arguments, by access.Principal) ([]model.Argument, error) {
	name := tenant.Path.Base()
	before, repeated := s.moves.of(name)
	m := move{
		Name: name, From: cmp.Or(before.From, tenant.SettingNamed(isolation.SettingWorker).Text()), To: given.Text(isolation.SettingWorker, ""),
		By: runas.Encode(s.Tree, s.Router.Decider(), by), Step: stepCopying,
	}
	targetIsLost := before.Step == stepStarting && !s.reachable(before.To)
	givesUp := targetIsLost && given["force"].Bool()
	switch {
	case !s.Router.Decider().Covers(by, model.Everything, model.RightAdminister):
		return nil, model.Errorf(model.KindDenied, "administer on everything is needed, since the rules of users and other settings follow the tenant")
	case s.removerOf(tenant) != "":
		return nil, model.Errorf(model.KindConflict, "the tenant is being removed")
	case repeated && before.To == m.To:
		return references.Results(nil), nil
	case repeated && !givesUp:
		return nil, &model.Error{Kind: model.KindConflict, Detail: "it is moving to " + before.To, Remedy: "wait, or use banyan tenants move " + name + " --cancel"}
	}

	if err := s.checkMove(ctx, tenant, &m, given, givesUp); err != nil {
		return nil, err
	}
	homes := s.homesOf(tenant, &m)
	s.Tree.Walk(homes.From, nil, func(c *tree.Context) bool {
		homes.Contexts = append(homes.Contexts, c.Path)
		return true
	})
	if err := s.Router.CheckRestrictions(ctx, by, homes, true); err != nil {
		return nil, err
	}
	report := references.Results(s.Router.Follow(ctx, by, homes, true, true))
	if given["dry_run"].Bool() {
		return report, nil
	}

	s.placing.Lock()
	defer s.placing.Unlock()
	return report, s.updateMove(ctx, name, func(stored *move) error {
		switch now, there := isolation.At(s.Tree, tenant.Path); {
		case !there || now.ID != tenant.ID || stored.Step != before.Step:
			return model.Errorf(model.KindConflict, "the tenant has changed meanwhile")
		case givesUp:
			stored.retarget(m.To, s.Now())
		default:
			*stored = m
		}
		return nil
	})
}

// homesOf returns the move from the home that a tenant has now to the one at the target.
func (s *Service) homesOf(tenant *tree.Context, m *move) *references.Move {
	return &references.Move{From: homeOf(tenant), To: isolation.Home(tenant.Path, m.To), Extends: true}
}

// checkMove refuses a move that would fail or lose something, as far as both workers and the probes can tell.
func (s *Service) checkMove(ctx context.Context, tenant *tree.Context, m *move, given controller.Arguments, hasStopped bool) error {
	_, isWorker := workerLoads(s.Tree)[m.To]
	allowed, _ := egress.Parse(tenant.SettingNamed(isolation.SettingAllow).Text()) // it was checked when it was set
	switch {
	case m.From == "":
		return &model.Error{Kind: model.KindUnsupported, Detail: "the tenant runs on this node, and only one on a worker can move", Remedy: "export its settings, and apply them to a new tenant"}
	case !isWorker:
		return errNoWorker(m.To, slices.Sorted(maps.Keys(workerLoads(s.Tree))))
	case m.From == m.To && !hasStopped:
		return model.Errorf(model.KindInvalid, "it is on %s already", m.To)
	case !s.Releases.AllRun(releases.Format7):
		return model.Errorf(model.KindUnavailable, "the upgrade of this node has not ended yet")
	case len(s.Router.Ledger.OpenFor(homeOf(tenant))) > 0:
		return &model.Error{Kind: model.KindConflict, Detail: "requests are queued for the tenant", Remedy: "wait for them or cancel them; banyan requests lists them"}
	}
	s.admitting.Lock()
	err := s.checkSharing(s.Tree, tenant.Path, placement{worker: m.To, reserved: tenant.SettingNamed(settingReserveWorker).Bool()})
	s.admitting.Unlock()
	if err != nil {
		return err
	}

	source, err := s.ask(ctx, m.From, transfer.Request{Op: transfer.OpInspect, Tenant: m.Name})
	if err != nil {
		return err
	}
	target, err := s.ask(ctx, m.To, transfer.Request{Op: transfer.OpDescribe, Tenant: m.Name, Facts: source.Facts})
	if err != nil {
		return err
	}
	if !given["force"].Bool() {
		if len(source.Paths) > 0 {
			return &model.Error{
				Kind: model.KindConflict, Name: "force", Remedy: "create the same on " + m.To + " if you need it there, and use --force",
				Detail: "settings of " + m.From + " name the tenant, and do not move with it: " + controller.Clip(fmt.Sprint(source.Paths), 500),
			}
		}
		if err := s.checkProbes(ctx, m, target.Destination); err != nil {
			return err
		}
	}
	if allowed.HasPrivate() && m.From != m.To && !given[parameterSameAddresses].Bool() {
		return &model.Error{
			Kind: model.KindInvalid, Name: parameterSameAddresses, Remedy: "check that, and confirm it with --same-addresses",
			Detail: "its allow-list has private addresses (" + tenant.SettingNamed(isolation.SettingAllow).Text() + "), which may be other equipment at " + m.To,
		}
	}
	return nil
}

func (s *Service) checkProbes(ctx context.Context, m *move, to transfer.Destination) error {
	checked, err := s.ask(ctx, m.From, transfer.Request{Op: transfer.OpCheckProbes, Tenant: m.Name, To: to})
	if err != nil || len(checked.Problems) == 0 {
		return err
	}
	var problems []string
	for _, name := range slices.Sorted(maps.Keys(checked.Problems)) {
		problems = append(problems, name+": "+checked.Problems[name])
	}
	return &model.Error{
		Kind: model.KindConflict, Name: "force", Detail: "not every probe has shown that it reaches " + m.To + " (" + strings.Join(problems, "; ") + ")",
		Remedy: "correct that, or use --force: such a probe is cut off until it reaches both workers",
	}
}

// cancelMove ends a move. A tenant that may have stopped arrives at its own worker as it would at another.
func (s *Service) cancelMove(ctx context.Context, tenant string) error {
	return s.updateMove(ctx, tenant, func(m *move) error {
		switch m.Step {
		case "":
			return model.Errorf(model.KindInvalid, "the tenant is not moving")
		case stepCopying:
			m.Step = stepCanceling
		case stepStopping, stepDelivering:
			m.retarget(m.From, s.Now())
		case stepCanceling:
		default:
			return &model.Error{Kind: model.KindConflict, Detail: "the tenant is at " + m.To + " already", Remedy: "move it back when this move has ended"}
		}
		return nil
	})
}

// checkSettled returns an error while a tenant is moving.
func (s *Service) checkSettled(tenant model.Path) error {
	if m, moving := s.moves.of(tenant.Base()); moving {
		return &model.Error{Kind: model.KindConflict, Detail: "the tenant is moving to " + m.To, Remedy: "wait until banyan tenants shows it as ok"}
	}
	return nil
}
