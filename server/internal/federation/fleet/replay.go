package fleet

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/internal/settingsfile"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

const (
	functionTry    = "try"            // of an assignment
	functionTryNew = "try_assignment" // of /system

	defaultPeriod = 7 * 24 * time.Hour
	replayTimeout = 2 * time.Minute  // for all sites
	siteTimeout   = 30 * time.Second // for one
	maxReplays    = 2                // at a time
	maxReplaying  = 16               // sites at a time, in each
	maxReplayed   = 1000             // sites
)

var tryFunction = model.Function{
	Name: functionTry, Right: model.RightConfigure, Idempotent: true,
	Description: "Counts the alerts that its changed definitions and checks would have raised on each site's history, with the caller's rights. It changes nothing.",
	Parameters: []model.Field{
		{Name: settingFile, Type: model.TypeString, Optional: true, Description: "The text of a settings file. The default is the assignment's."},
		{Name: settingSites, Type: model.TypeString, Optional: true, Description: "Patterns of the paths where sites are mounted. The default is the assignment's."},
		{Name: settingTags, Type: model.TypeString, Optional: true, Description: "Only sites whose tags match. The default is the assignment's."},
		{Name: "from", Type: model.TypeTime, Optional: true, Description: "The default is seven days before until."},
		{Name: "until", Type: model.TypeTime, Optional: true, Description: "The default is now."},
	},
	Results: []model.Field{
		{Name: "summary", Type: model.TypeString, Description: "The result in words, with the numbers of partial and unknown sites."},
		{Name: "sites", Type: model.TypeTable, Description: "site, node, state, alerts, before and detail. Only a complete or partial site has counts."},
		{Name: "complete", Type: model.TypeBool, Description: "Whether no site is partial or unknown."},
	},
}

var tryNewFunction = model.Function{
	Name: functionTryNew, Right: model.RightView, Local: true, Idempotent: true, Parameters: tryFunction.Parameters, Results: tryFunction.Results,
	Description: "Is the function try of an assignment that is not stored yet. It needs file, sites, and configure on /fleet.",
}

// replay is one call of the function try.
type replay struct {
	*Fleet
	assignment  *assignment // its author is the caller
	from, until model.Time
}

// tryNew replays an assignment that is not stored.
func (f *Fleet) tryNew(ctx context.Context, by access.Principal, needs model.Path, given controller.Arguments) ([]model.Argument, error) {
	if !f.cfg.Router.Decide(by, access.Entity{Path: needs, Kind: kindAssignment}, model.RightConfigure, true).Allowed {
		return nil, model.Errorf(model.KindDenied, "trying a new assignment needs configure on %s", needs)
	}
	return f.try(ctx, &tree.Context{Schema: &model.Schema{}}, given, by)
}

// try replays an assignment at the sites that the caller may see. It shares nothing with the
// reconciler, and so cannot delay it.
func (f *Fleet) try(ctx context.Context, at *tree.Context, given controller.Arguments, by access.Principal) ([]model.Argument, error) {
	r, err := f.newReplay(at, given, by)
	if err != nil {
		return nil, err
	}
	running := f.replays.Add(1)
	defer f.replays.Add(-1)
	if running > maxReplays {
		return nil, model.Errorf(model.KindExhausted, "%d replays are already running: try again when one has ended", maxReplays)
	}
	if err := f.cfg.Tree.AwaitLoaded(ctx); err != nil {
		return nil, err
	}
	sites := f.sitesOf(r.assignment)
	if len(sites) > maxReplayed {
		return nil, model.Errorf(model.KindExhausted, "a replay covers at most %d sites: select fewer by path or by tags", maxReplayed)
	}

	timeout := replayTimeout
	if deadline, limited := ctx.Deadline(); limited { // leave time to answer with the sites that are done
		timeout = min(timeout, time.Until(deadline)*9/10)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	results := make([]siteResult, len(sites))
	slots := make(chan struct{}, maxReplaying)
	var wait sync.WaitGroup
	for i, s := range sites {
		slots <- struct{}{}
		wait.Go(func() {
			results[i] = r.atSite(ctx, s)
			<-slots
		})
	}
	wait.Wait()

	summary, complete := summarize(results, time.Duration(r.until-r.from), given["until"].IsNone())
	if at.SettingNamed(settingProfiles).Text() != "" {
		summary += " Device profiles are not replayed."
	}
	return []model.Argument{
		{Name: "summary", Value: model.String(summary)}, {Name: "sites", Value: model.TableValue(replayTable(sites, results))}, {Name: "complete", Value: model.Bool(complete)},
	}, nil
}

// newReplay reads a call. It never reads the assignment's secrets.
func (f *Fleet) newReplay(at *tree.Context, given controller.Arguments, by access.Principal) (*replay, error) {
	now := model.TimeOf(f.cfg.Now())
	r := &replay{Fleet: f, assignment: &assignment{author: &runas.Author{Principal: by}}, until: min(cmp.Or(given["until"].Time(), now), now)}
	r.from = cmp.Or(given["from"].Time(), r.until-model.Time(defaultPeriod))
	if r.from >= r.until || r.from <= 0 {
		return nil, model.Errorf(model.KindInvalid, "the period must begin after 1970, before it ends, and before now")
	}

	isHidden := func(name string) bool {
		return given[name].IsNone() && !at.SettingNamed(name).IsNone() && !f.sees(by, at, model.EntrySetting, name)
	}
	if slices.ContainsFunc([]string{settingFile, settingSites, settingTags}, isHidden) {
		return nil, model.Errorf(model.KindDenied, "you may not see all settings of the assignment")
	}
	get := func(name string) string { return cmp.Or(given[name], at.SettingNamed(name)).Text() }

	var err error
	if r.assignment.Selection, err = NewSelection(get(settingSites), get(settingTags)); err != nil {
		return nil, err
	}
	r.assignment.id = at.ID
	r.assignment.renewed = renewedIn(at.SettingNamed)
	r.assignment.resetOmitted = at.SettingNamed(settingResetOmitted).Bool()
	text := []byte(get(settingFile))
	if len(text) == 0 {
		return nil, invalid.Setting(settingFile, "give a settings file; device profiles are not replayed", "there is nothing to try")
	}
	file, err := settingsfile.Read(settingFile, text, noFiles)
	if err != nil {
		return nil, err
	}
	r.assignment.files = []source{{name: settingFile, text: text, paths: file.Paths()}}
	return r, nil
}
