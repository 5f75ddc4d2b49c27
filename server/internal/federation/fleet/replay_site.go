package fleet

import (
	"context"
	"fmt"
	"strings"

	"banyan/access"
	"banyan/internal/settingsfile"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

// functionReplay is the function of a site's /checks that replays changes.
const functionReplay = "replay"

// The states of a replay at a site, besides stateUnmanaged.
const (
	replayComplete  = "complete"
	replayPartial   = "partial"
	replayUnknown   = "unknown"
	replayUnchanged = "unchanged" // the file changes no definition and no check there
)

// siteResult is the result of a replay at one site.
type siteResult struct {
	state, detail  string
	alerts, before int64
}

func (r *siteResult) hasCounts() bool { return r.state == replayComplete || r.state == replayPartial }

func unknownBecause(detail string) siteResult {
	return siteResult{state: replayUnknown, detail: detail}
}

// atSite asks one site to replay what the file would change there.
func (r *replay) atSite(ctx context.Context, s *site) siteResult {
	who := r.assignment.author.Principal
	managed := r.variable(who, &s.system, variableManaged)
	switch {
	case r.offlineSince(s.system.Path) != 0:
		return unknownBecause("the site is offline")
	case managed.Value.IsNone():
		return unknownBecause("it is not known whether the site accepts assignments")
	case !managed.Value.Bool():
		return siteResult{state: stateUnmanaged, detail: "the site has not opted in to assignments"}
	case ctx.Err() != nil:
		return unknownBecause("the replay ran out of time before the site was asked: select fewer sites")
	}

	changes, err := r.changesAt(s)
	if err != nil {
		return unknownBecause(err.Error())
	}
	if len(changes.Rows) == 0 {
		return siteResult{state: replayUnchanged, detail: "the file changes no alert definition and no check"}
	}

	checks := r.checksOf(s)
	switch {
	case checks == nil:
		return unknownBecause("the site's export or your rights do not include its /checks")
	case checks.Schema.FunctionIndex(functionReplay) < 0:
		return unknownBecause("the site offers no replay: its export shows no functions, or it is outdated")
	}

	ctx, cancel := context.WithTimeout(ctx, siteTimeout)
	defer cancel()
	answer, err := r.cfg.Router.Execute(ctx, who, router.Request{Op: controller.OpCall, Path: checks.Path, Name: functionReplay, Arguments: []model.Argument{
		{Name: "changes", Value: model.TableValue(changes)}, {Name: "from", Value: model.Instant(r.from)}, {Name: "until", Value: model.Instant(r.until)},
	}})
	if err != nil {
		return unknownBecause(err.Error())
	}
	return sumCounts(controller.ArgumentsOf(answer.Results)["counts"])
}

// checksOf returns a site's context of the kind checks, or nil if the caller sees none.
func (r *replay) checksOf(s *site) *tree.Context {
	for _, name := range []string{"checks", "device-checks"} { // an upgraded node may have the second
		path, _ := s.root.Child(name)
		c, exists := r.cfg.Tree.Lookup(path)
		isChecks := exists && c.Schema.Kind == access.KindChecks && len(c.Route) == s.hops
		if isChecks && controller.Sees(r.cfg.Router.Decider(), r.assignment.author.Principal, &c) {
			return &c
		}
	}
	return nil
}

// changesAt lists the settings of definitions and overrides in which the file differs from the
// mirror of a site, with the site's own paths.
func (r *replay) changesAt(s *site) (*model.Table, error) {
	contexts, err := r.mirrored(r.assignment, s)
	if err != nil {
		return nil, err
	}
	state := newState(r.siteKinds())
	for path, c := range contexts {
		state.Contexts[path] = r.describe(r.assignment, s, path, &c)
	}
	file, err := settingsfile.Read(settingFile, r.assignment.files[0].text, noFiles) // a file is planned only once
	if err != nil {
		return nil, err
	}
	owns := r.ownershipAt(target{r.assignment.id, s.Node})
	planned, err := file.Plan(state, settingsfile.Options{
		Leave:  owns.leaves(r.assignment, contexts),
		Secret: func(string) (string, bool) { return "unused", true }, // neither kind has secrets
	})
	if err != nil {
		return nil, r.explainPlan(err)
	}

	changes := &model.Table{Columns: columns(model.TypeString, "path", "kind", "setting", "value")}
	for _, batch := range planned.Batches {
		for _, e := range batch.Edits {
			kind := e.Kind
			if stored, exists := contexts[e.Path]; exists {
				kind = stored.Schema.Kind
			}
			if kind != access.KindAlert && kind != access.KindOverride {
				continue
			}
			for _, setting := range e.Settings {
				value := setting.Value
				if !value.IsNone() {
					value = model.String(value.String())
				}
				changes.Rows = append(changes.Rows, []model.Value{model.String(e.Path.String()), model.String(kind), model.String(setting.Name), value})
			}
		}
	}
	return changes, nil
}

// sumCounts adds up a site's answer, which has a row for each definition or check. The reasons for
// an incomplete result come first in the detail, which may be shortened.
func sumCounts(counts model.Value) siteResult {
	if counts.Type() != model.TypeTable || len(counts.Table().Columns) < 5 {
		return unknownBecause("the site's answer cannot be read")
	}

	sum := siteResult{state: replayUnknown}
	var reasons, numbers []string
	for _, row := range counts.Table().Rows {
		subject, notes := row[0].Text(), row[4].Text()
		result := siteResult{state: row[1].Text(), alerts: row[2].Int64(), before: row[3].Int64()}
		if result.state != replayComplete {
			reasons = append(reasons, subject+": "+notes)
		}
		if result.hasCounts() {
			sum.state = replayComplete
			sum.alerts += result.alerts
			sum.before += result.before
			numbers = append(numbers, fmt.Sprintf("%s: %d instead of %d", subject, result.alerts, result.before))
		}
	}
	if sum.state == replayComplete && len(reasons) > 0 {
		sum.state = replayPartial
	}
	sum.detail = strings.Join(append(reasons, numbers...), "; ")
	return sum
}
