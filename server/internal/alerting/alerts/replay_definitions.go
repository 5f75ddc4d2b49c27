package alerts

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/replay"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

// maxReplayed is how many definitions and overrides one call may change.
const maxReplayed = 500

// replayer prepares replays with the caller's rights, so that they reveal nothing that only a
// definition's author may see.
type replayer struct {
	replay.Source
	engine *engine
}

func (e *engine) replayer(by access.Principal) *replayer {
	return &replayer{replay.Source{Tree: e.Tree, History: e.History, Decider: e.Router.Decider(), Who: by}, e}
}

// Call replays the definition.
func (d definitions) Call(ctx context.Context, at *tree.Context, _ string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	r := d.engine.replayer(by)
	given := controller.ArgumentsOf(arguments)
	var replayed *replay.Definition
	var err error

	// The form for a new definition tests its settings by calling any existing definition with
	// those settings as changes, and with builtin cleared.
	namesCheck := given.Text("check", "") != ""
	if !namesCheck {
		if at, err = replay.Changed(at, given); err != nil {
			return nil, err
		}
	}

	switch {
	case at.SettingNamed(settingBuiltin).Text() == builtinChecks:
		replayed, err = r.testedChecks(at, given)
	case namesCheck:
		err = invalid.Input("test "+checks.Beside(at.Path, checks.DefinitionPath).String()+" instead", "this definition has no checks")
	default:
		replayed, err = r.definition(at)
	}
	if err != nil {
		return nil, err
	}

	replayed.SilenceIsUnnoticed = func(at model.Address) bool { return d.engine.blind.SilenceIsUnnoticed(ctx, by, at) }
	return r.Run(ctx, replayed, given, d.Now())
}

// definition converts a definition's settings into the input of a replay.
func (r *replayer) definition(c *tree.Context) (*replay.Definition, error) {
	s, err := parseSpec(c.SettingNamed)
	if err != nil {
		return nil, err
	}
	query := c.SettingNamed(series.SettingQuery).Text()
	d := &replay.Definition{
		Policy: s.policy, Rule: s.rule, Query: r.engine.rangeOf(r.Who, query), Inputs: func() ([]model.Address, error) { return r.inputs(query) },
		Watch: c.SettingNamed(settingWatch).Text(), LeavesOut: s.leavesOut, Mounted: s.mounted,
		When: s.when, Clear: s.clear, MissingFor: s.missingFor, IsDevice: subjects.IsDevice,
	}
	if c.Path == diskFullPath || c.Path == certificatePath {
		d.Caveats = []string{"while this definition is unchanged, a check decides its alerts; the replay uses its own condition"}
	}
	if c.Path == checks.Beside(c.Path, deviceDownPath) {
		d.Caveats = []string{"the replay uses this definition's delay, also for a device that has one of its own"}
	}
	return d, nil
}

func (r *replayer) inputs(query string) (all []model.Address, err error) {
	selectors, err := r.engine.Query.Selectors(query)
	if err != nil {
		return nil, err
	}
	inputs, err := r.engine.Query.AllInputs(r.Who, selectors)
	for i := range inputs {
		all = append(all, inputs[i].Address)
	}
	return all, err
}

// Replay compares changed definitions and overrides with the stored ones, on this node's history.
func (s *Service) Replay(ctx context.Context, by access.Principal, given controller.Arguments) ([]model.Argument, error) {
	r := s.engine.replayer(by)
	changed, err := r.changedContexts(given["changes"].Table())
	if err != nil {
		return nil, err
	}

	var changes []replay.Change
	var ofChecks []*tree.Context
	for _, c := range changed {
		if c.Schema.Kind == checks.KindOverride || c.SettingNamed(settingBuiltin).Text() == builtinChecks {
			ofChecks = append(ofChecks, c)
			continue
		}

		change := replay.Change{Subject: c.Path.String()}
		if stored, there := r.stored(c.Path, KindDefinition); there && stored.SettingNamed(settingEnabled).Bool() {
			change.Before, _ = r.definition(&stored) // one that cannot be evaluated raises nothing
		}
		if change.After, err = r.definition(c); err != nil {
			return nil, model.Errorf(model.KindInvalid, "%s: %w", c.Path, err)
		}
		if !c.SettingNamed(settingEnabled).Bool() {
			change.After = nil
		}
		changes = append(changes, change)
	}

	more, err := r.changedChecks(ofChecks)
	if err != nil {
		return nil, err
	}
	return r.Compare(ctx, append(changes, more...), given, s.Now())
}

// stored returns an own context of a kind, if the caller may see it.
func (r *replayer) stored(path model.Path, kind string) (tree.Context, bool) {
	c, there := r.Tree.Lookup(path)
	isOwn := there && c.Schema.Kind == kind && controller.Own(&c)
	return c, isOwn && controller.Sees(r.Decider, r.Who, &c)
}

// changedContexts returns the definitions and overrides as a table of changes would leave them.
func (r *replayer) changedContexts(changes *model.Table) (all []*tree.Context, err error) {
	if len(changes.Columns) != 4 {
		return nil, invalid.Input("give the columns path, kind, setting and value", "changes has %d columns", len(changes.Columns))
	}
	for _, row := range changes.Rows {
		path, err := model.ParsePath(row[0].Text())
		if err != nil {
			return nil, err
		}
		i := slices.IndexFunc(all, func(c *tree.Context) bool { return c.Path == path })
		if i < 0 {
			c, err := r.draft(path, row[1].Text())
			if err != nil {
				return nil, err
			}
			i = len(all)
			all = append(all, c)
		}
		if len(all) > maxReplayed {
			return nil, model.Errorf(model.KindExhausted, "a replay covers at most %d definitions and overrides", maxReplayed)
		}
		if err := setDraft(all[i], row[2].Text(), row[3]); err != nil {
			return nil, model.Errorf(model.KindInvalid, "%s: %w", path, err)
		}
	}
	return all, nil
}

// draft returns a copy of a stored context that may be changed, or else a new one.
func (r *replayer) draft(path model.Path, kind string) (*tree.Context, error) {
	switch {
	case kind != KindDefinition && kind != checks.KindOverride:
		return nil, invalid.Input("use alert or check-override", "the kind %.64q cannot be replayed", kind)

	// A hidden definition would pass for a new one, and its alerts would not be counted.
	case kind == KindDefinition && !r.sees(access.Entity{Path: path, Kind: kind}):
		return nil, model.Errorf(model.KindDenied, "you may not see a definition at %s", path)
	}

	c := &tree.Context{Path: path, Schema: r.engine.Kinds[kind].Schema}
	stored, there := r.stored(path, kind)
	if there {
		c.Schema = stored.Schema
	}
	c.Settings = make([]model.Value, len(c.Schema.Settings))
	for i := 0; there && i < len(stored.Settings); i++ {
		name := c.Schema.Settings[i].Name
		isHidden := name != settingPrincipal && !r.sees(access.Entity{Path: path, Kind: kind, Sort: model.EntrySetting, Name: name})
		if isHidden && !stored.Settings[i].IsNone() {
			return nil, model.Errorf(model.KindDenied, "you may not see all settings of %s", path)
		}
		c.Settings[i] = stored.Settings[i]
	}
	return c, nil
}

func (r *replayer) sees(e access.Entity) bool {
	return r.Decider.Decide(access.Question{Principal: r.Who, Entity: e, Need: model.RightView}).Allowed
}

// setDraft parses text into a setting of a draft. No value restores the built-in or default one.
func setDraft(c *tree.Context, setting string, text model.Value) (err error) {
	i := c.Schema.SettingIndex(setting)
	switch {
	case i < 0:
		return model.Errorf(model.KindInvalid, "the kind %s has no setting %.64q", c.Schema.Kind, setting)
	case text.IsNone():
		c.Settings[i], _ = builtin.Value(c.SettingNamed(settingBuiltin).Text(), setting)
	default:
		c.Settings[i], err = model.ParseText(c.Schema.Settings[i].Type, text.Text())
	}
	return invalid.In(setting, err)
}
