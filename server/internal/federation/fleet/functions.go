package fleet

import (
	"context"
	"slices"
	"strconv"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// freshWait is how long a function waits for the reconciler's next pass.
const freshWait = 2 * time.Second

// Call answers the functions of an assignment, for the sites that the caller may see.
func (c assignments) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	f, given := c.fleet, controller.ArgumentsOf(arguments)
	if function == functionTry {
		return f.try(ctx, at, given, by)
	}
	outcomes, err := f.outcomesOf(ctx, at, given.Text("site", ""), by)
	if err != nil {
		return nil, err
	}

	changesSites := function == functionSync || function == functionPrune || function == functionResume
	outdated := slices.ContainsFunc(outcomes, func(o *outcome) bool { return o.change != at.Change })
	problem := f.variable(by, at, "problem")
	switch {
	case function == functionStatus:
		return Paged("sites", f.statusTable(outcomes, by), given), nil
	case changesSites && !at.SettingNamed(settingEnabled).Bool():
		return nil, invalid.Setting("", "set enabled to true", "the assignment is paused")
	case function == functionSync:
		return f.sync(at, outcomes), nil
	case problem.Value.Text() != "": // its sites are unknown
		return nil, model.Errorf(model.KindConflict, "the assignment has stopped: %s", problem.Value.Text())
	case outdated: // the assignment may contain a leftover again
		return nil, &model.Error{Kind: model.KindUnavailable, Detail: "the sites have not been compared with this version yet", Remedy: "try again"}
	case function == functionResume:
		return nil, f.requestResume(ctx, at, len(outcomes))
	}

	p := f.planPruning(outcomes, by)
	if function == functionPrune {
		return f.prune(ctx, p, given.Text("digest", ""), by)
	}
	return append(p.results(), model.Argument{Name: "digest", Value: model.String(p.digest())}), nil
}

// outcomesOf returns an assignment's latest outcomes at the sites that a principal may see, or only
// at the one with a path.
func (f *Fleet) outcomesOf(ctx context.Context, at *tree.Context, only string, who access.Principal) ([]*outcome, error) {
	if err := f.cfg.Tree.AwaitLoaded(ctx); err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, freshWait)
	defer cancel()
	var outcomes []*outcome
	for fresh := false; !fresh; { // the first pass to end may have begun before a change
		passed := f.passDone.Next()
		controller.Signal(f.wake)
		select {
		case <-passed:
		case <-ctx.Done():
		}
		f.mu.Lock()
		outcomes = slices.Clone(f.reports[at.ID])
		f.mu.Unlock()
		fresh = ctx.Err() != nil || len(outcomes) == 0 || outcomes[0].change >= at.Change
	}

	d := f.cfg.Router.Decider()
	outcomes = slices.DeleteFunc(outcomes, func(o *outcome) bool {
		return !controller.Sees(d, who, &o.site.system) || only != "" && o.site.root.String() != only
	})
	if only != "" && len(outcomes) == 0 {
		return nil, model.Errorf(model.KindNotFound, "it is not assigned to a site at %.200q", only)
	}
	return outcomes, nil
}

func (f *Fleet) statusTable(outcomes []*outcome, who access.Principal) *model.Table {
	table := &model.Table{Columns: columns(model.TypeString, "site", "node", "state", "detail", "differences", "leftovers", "ring")}
	for _, o := range outcomes {
		ring := ""
		if o.ring > 0 {
			ring = strconv.Itoa(o.ring)
		}
		table.Rows = append(table.Rows, []model.Value{
			model.String(o.site.root.String()), model.String(o.site.Name), model.String(o.state), model.String(o.detail),
			model.String(o.plan.differences(f.cfg.Router.Decider(), who)), model.String(strconv.Itoa(len(f.visibleLeftovers(o, who)))),
			model.String(ring),
		})
	}
	return table
}

// requestResume asks the reconciler to resume a roll-out. visible is the number of its sites that
// the caller may see.
func (f *Fleet) requestResume(ctx context.Context, at *tree.Context, visible int) error {
	f.mu.Lock()
	all := len(f.reports[at.ID])
	f.mu.Unlock()
	if visible < all {
		return model.Errorf(model.KindDenied, "only a user who may view all sites of a roll-out can resume it")
	}

	request := resumption{at.ID, make(chan error, 1)}
	select {
	case f.resumptions <- request:
		return <-request.done
	case <-ctx.Done():
		return ctx.Err()
	}
}

// sync schedules the assignment to be applied again at the sites where it has drifted or failed.
func (f *Fleet) sync(at *tree.Context, outcomes []*outcome) []model.Argument {
	f.mu.Lock()
	defer f.mu.Unlock()

	n := 0
	for _, o := range outcomes {
		if o.state == stateDrifted || o.state == stateFailed {
			f.forced[target{at.ID, o.site.Node}] = true
			n++
		}
	}
	controller.Signal(f.wake)
	return []model.Argument{{Name: "sites", Value: model.Int64(int64(n))}}
}
