package leavers

import (
	"context"
	"errors"
	"slices"
	"sync"

	"banyan/access"
	"banyan/internal/text/clip"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

const (
	parallelNodes  = 16
	maxRefusals    = 1000
	maxReasonBytes = 300
)

// handOver saves each definition again as the successor. One that is refused stays as it is, so that
// a site that is unreachable holds up no other.
func (s *Service) handOver(ctx context.Context, by access.Principal, given controller.Arguments) ([]model.Argument, error) {
	if _, err := s.userOf(given); err != nil {
		return nil, err
	}
	decider := s.Router.Decider()
	successor, err := s.successor(decider, by, given.Text("to", by.Chain.Person.Name))
	if err != nil {
		return nil, err
	}

	all := s.visibleOf(decider, by, given)
	byOwner := map[model.NodeID][]int{}
	for i, d := range all {
		byOwner[d.ID.Node] = append(byOwner[d.ID.Node], i)
	}
	failures := make([]error, len(all))
	var work sync.WaitGroup
	slots := make(chan struct{}, parallelNodes)
	for _, indexes := range byOwner {
		slots <- struct{}{}
		work.Go(func() {
			defer func() { <-slots }()
			h := handover{Service: s, decider: decider, successor: successor, lost: map[reach][]model.Path{}}
			for _, i := range indexes {
				failures[i] = h.take(ctx, all[i])
			}
		})
	}
	work.Wait()

	done, refused := 0, &model.Table{Columns: pathAndReason}
	for i, err := range failures {
		if err == nil {
			done++
		} else if len(refused.Rows) < maxRefusals {
			refused.Rows = append(refused.Rows, []model.Value{model.String(all[i].Path.String()), model.String(reasonOf(err))})
		}
	}
	return []model.Argument{count(done), {Name: "refused", Value: model.TableValue(refused)}}, nil
}

// successor returns the principal of a user. The caller acts as that user, and so needs all their rights.
func (s *Service) successor(decider *access.Decider, by access.Principal, name string) (access.Principal, error) {
	rules, _, enabled := decider.RulesOf(name)
	switch {
	case !enabled:
		return by, model.Errorf(model.KindInvalid, "the successor must be an enabled user of %s", s.Name)
	case name == by.Chain.Person.Name:
		return by, nil
	}
	return auth.Principal(name, s.Name), decider.CanGrant(by, rules)
}

// handover takes over the definitions of one node.
type handover struct {
	*Service
	decider   *access.Decider
	successor access.Principal
	lost      map[reach][]model.Path
}

// reach is an author, and the subtree in which their definition can watch.
type reach struct {
	tenure access.Tenure
	within model.Path
}

func (h *handover) take(ctx context.Context, d *definition) error {
	if d.Schema.Kind == kindDisplay {
		return model.Errorf(model.KindUnsupported, "they have seen its link, so issue a new one")
	}
	if h.wouldWatchLess(d) {
		return model.Errorf(model.KindDenied, "%s may not see all the devices that it may watch now", h.successor.Chain.Person.Name)
	}

	edit := router.Resave(h.Kinds, &d.Context)
	done, err := h.Router.Execute(ctx, h.successor, router.Request{Op: controller.OpApply, Edits: []router.Edit{edit}})
	saved, there := h.Tree.Lookup(d.Path)
	isUnchanged := there && saved.SettingNamed(runas.SettingPrincipal).Equal(d.SettingNamed(runas.SettingPrincipal))
	keepsAuthor := isUnchanged && d.user != h.successor.Chain.Person.Name
	switch {
	case model.KindOf(err) == model.KindConflict && !isUnchanged: // an assignment that was handed over has taken it already
		return nil
	case model.KindOf(err) == model.KindNotFound && !controller.Sees(h.decider, h.successor, &d.Context):
		return model.Errorf(model.KindDenied, "%s may not see it", h.successor.Chain.Person.Name)
	case err == nil && done.Mirrored && keepsAuthor:
		return model.Errorf(model.KindUnsupported, "it gets a new author only if its address is set again")
	}
	return err
}

// reasonOf returns the text of a refusal without the edit and the path, which its row has.
func reasonOf(err error) string {
	for {
		outer, known := errors.AsType[*model.Error](err)
		if !known || outer.Detail != "" {
			break
		}
		inner, known := errors.AsType[*model.Error](outer.Err)
		if !known {
			break
		}
		err = inner
	}
	return clip.Marked(router.ReasonOf(err), maxReasonBytes, "…")
}

// wouldWatchLess reports whether a definition may concern a device that only its present author sees.
// One whose settings name no paths may concern any.
func (h *handover) wouldWatchLess(d *definition) bool {
	if !d.traits.Watches || d.needsNoRights() {
		return false
	}

	lost := references.Move{Contexts: h.lostBy(d)}
	declared := h.Kinds.Declared(d.Schema.Kind)
	namesPaths := false
	for _, s := range declared.Settings {
		text := d.SettingNamed(s.Name).Text()
		isOtherList := s.Name == "definitions" || s.Name == "except"
		isFilter := s.Means.Has(model.HoldsPaths) && !s.Means.Has(model.Commands) && !isOtherList
		if !isFilter || text == "" {
			continue
		}
		if lost.Selecting(references.FormFor(s.Means), text) != "" {
			return true
		}
		namesPaths = namesPaths || !s.Means.Has(model.HoldsCode)
	}
	return !namesPaths && len(lost.Contexts) > 0
}

// lostBy returns the devices and their parts that a definition's author sees and the successor does not,
// with the paths that its owner has.
func (h *handover) lostBy(d *definition) []model.Path {
	key := reach{d.author.Tenure, d.root}
	atOwner, _ := d.root.Below(d.Path)
	if tenant, inside := isolation.PlaceOf(atOwner); inside {
		key.within, _ = d.root.Join(tenant) // it is shorter than the definition's path
	}
	if lost, known := h.lost[key]; known {
		return lost
	}

	var devices []tree.Context
	h.Tree.Walk(key.within, nil, func(c *tree.Context) bool {
		if subjects.IsDevice(c.Schema) || model.IsPart(c.Schema.Kind) {
			devices = append(devices, *c)
		}
		return true
	})

	author := d.author
	author.Watches = true
	devices = slices.DeleteFunc(devices, func(c tree.Context) bool {
		return !controller.Sees(h.decider, author, &c) || controller.Sees(h.decider, h.successor, &c)
	})
	lost := make([]model.Path, len(devices))
	for i := range devices {
		lost[i], _ = d.root.Below(devices[i].Path)
	}
	h.lost[key] = lost
	return lost
}
