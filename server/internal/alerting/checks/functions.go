package checks

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/checks/rule"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/tags"
	"banyan/tree"
)

// functions is the controller of the context at Path.
type functions struct {
	controller.Passive
	*Service
}

// Call runs a function on the checks of this node, or of one of its tenants.
func (f functions) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	given := controller.ArgumentsOf(arguments)
	if function == FunctionCoverage {
		return f.Coverage(ctx, by, at.Path.Parent(), given[parameterPath])
	}
	if function == FunctionReplay {
		return f.cfg.Engine().Replay(ctx, by, given)
	}

	path, err := targetOf(at.Path, given[parameterPath])
	if err != nil {
		return nil, err
	}
	if _, mounted := controller.MountPoints(f.cfg.Tree).At(path); mounted {
		return nil, invalid.Input("that node must be of this release, and export its /checks", "the path belongs to another node")
	}
	mayBeAbsent := function == functionUnset || function == FunctionImportHandling || function == FunctionImportKeys
	if !mayBeAbsent && path != Beside(path, controller.DevicesPath) && !f.hasVisible(by, path) {
		return nil, invalid.Input("`banyan checks` lists the paths", "there is no such device, row or folder")
	}

	switch function {
	case functionList:
		return f.list(by, path, int(given["offset"].Int64()), given["problems"].Bool())
	case drillFunction.Name:
		return f.drill(ctx, at, by, path, given["for"], given["cut_off"].Bool())
	case functionAccept:
		return f.accept(ctx, by, path, given["dry_run"].Bool())
	case FunctionExportLearned:
		return f.exportLearned(by, path)
	case FunctionExportKeys:
		return f.exportKeys(ctx, by, path)
	case FunctionImportKeys:
		return nil, f.importKeys(by, path, given[FieldKeys].Bytes())
	case FunctionImportHandling:
		return nil, f.importHandling(by, path, given[FieldHandling].Bytes())
	case FunctionImportLearned:
		return nil, f.importLearned(ctx, by, path, given[FieldLearned].Bytes())
	}
	return f.edit(ctx, by, at.Path, function == functionUnset, given)
}

// hasVisible reports whether the caller may see anything at or below a path, including lost parts.
func (s *Service) hasVisible(who access.Principal, path model.Path) (found bool) {
	d := s.cfg.Router.Decider()
	s.cfg.Tree.Walk(path, nil, func(c *tree.Context) bool {
		found = found || controller.Sees(d, who, c)
		return !found
	})
	return found || slices.ContainsFunc(s.Lapsed(path), func(lost State) bool { return may(d, who, lost.Path, lost.Kind, lost.Rule.Variable, model.RightView) })
}

// Relay applies this node's access rules to a call that it forwards. The owner knows only the
// rights of its export, and would otherwise list or change devices to which the caller has no right
// here.
func (f functions) Relay(who access.Principal, q *router.Request, forward func() (router.Response, error)) (router.Response, error) {
	if q.Name == FunctionCoverage || q.Name == FunctionReplay { // every release that has them applies the caller's restriction
		return forward()
	}

	d := f.cfg.Router.Decider()
	if q.Name != functionList {
		path, _ := q.Path.Parent().Join(controller.DevicesPath)
		if to, inside := controller.ArgumentsOf(q.Arguments)[parameterPath].Ref(); inside {
			path = to.Path
		}
		need := model.RightConfigure
		if q.Name == functionAccept || q.Name == drillFunction.Name {
			need = model.RightOperate
		}
		if err := mayBelow(f.cfg.Tree, d, who, path, need); err != nil {
			return router.Response{}, err
		}
		return forward()
	}

	// Filter the rows of the owner's list.
	response, err := forward()
	for i, result := range response.Results {
		if result.Value.Type() != model.TypeTable {
			continue
		}
		all := result.Value.Table()
		rows := slices.DeleteFunc(slices.Clone(all.Rows), func(row []model.Value) bool {
			if len(row) <= columnVariable {
				return true
			}
			to, inside := row[columnPath].Ref()
			kind := "" // the mirror may lag
			if c, there := f.cfg.Tree.Lookup(to.Path); there {
				kind = c.Schema.Kind
			}
			return !inside || !may(d, who, to.Path, kind, row[columnVariable].Text(), model.RightView)
		})
		response.Results[i].Value = model.TableValue(&model.Table{Columns: all.Columns, Rows: rows})
	}
	return response, err
}

// may reports whether a principal has a right on a context, and sees the variable if one is named.
func may(d *access.Decider, who access.Principal, path model.Path, kind, variable string, need model.Right) bool {
	return d.Decide(access.Question{Principal: who, Entity: access.Entity{Path: path, Kind: kind}, Need: need}).Allowed && (variable == "" ||
		d.Decide(access.Question{Principal: who, Entity: access.Entity{Path: path, Kind: kind, Sort: model.EntryVariable, Name: variable}, Need: model.RightView}).Allowed)
}

// accept checks the caller's rights, and accepts the current state of the parts below a path.
func (s *Service) accept(ctx context.Context, by access.Principal, path model.Path, dryRun bool) ([]model.Argument, error) {
	d := s.cfg.Router.Decider()
	if err := mayBelow(s.cfg.Tree, d, by, path, model.RightOperate); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(s.Lapsed(path), func(lost State) bool { return !may(d, by, lost.Path, lost.Kind, "", model.RightOperate) }) {
		return nil, model.Errorf(model.KindDenied, "operate is needed on the devices that this affects, and on all their parts")
	}
	accepted, unknown, err := s.cfg.Engine().AcceptChecks(ctx, path, by, dryRun)
	if err = cmp.Or(err, s.Learned.flush(ctx)); err != nil {
		return nil, err
	}

	parts := &model.Table{Columns: columns[:1]}
	for _, part := range accepted[:min(len(accepted), pageRows)] {
		parts.Rows = append(parts.Rows, []model.Value{model.Ref(model.Address{Path: part})})
	}
	return []model.Argument{
		{Name: "accepted", Value: model.Int64(int64(len(accepted)))}, {Name: "unknown", Value: model.Int64(int64(unknown))}, {Name: "parts", Value: model.TableValue(parts)},
	}, nil
}

// edit creates, changes or removes the override for the given check and selection, with the
// caller's rights.
func (s *Service) edit(ctx context.Context, by access.Principal, folder model.Path, unset bool, given controller.Arguments) ([]model.Argument, error) {
	values := controller.Arguments{settingCheck: given[settingCheck], settingTarget: given[parameterPath], settingTags: given[settingTags]}
	for _, name := range selectors {
		values[name] = given[name]
	}
	if values[settingCheck].Text() == availabilityAlias && s.declared(s.cfg.Tree, Scope(folder))[availabilityAlias] == nil {
		values[settingCheck] = model.String(DeviceDown.Name)
	}

	wanted, err := parseOverride(folder, func(name string) model.Value { return values[name] })
	if err != nil {
		return nil, err
	}
	if err := s.removeUnits(by, wanted, given); err != nil {
		return nil, err
	}

	s.editing.Lock()
	defer s.editing.Unlock()
	edit := router.Edit{Op: controller.OpCreate, Kind: KindOverride, Path: s.freePath(folder, wanted)}
	if c, _ := wanted.findDuplicate(s.cfg.Tree, folder); c != nil {
		edit = router.Edit{Op: controller.OpSet, Path: c.Path}
		for _, p := range parameters {
			values[p.Name] = c.SettingNamed(p.Name)
		}
	}

	changes, err := changesOf(given, values)
	switch empty := !slices.ContainsFunc(parameters, func(p model.Setting) bool { return !values[p.Name].IsNone() }); {
	case err != nil:
		return nil, err
	case !unset && len(changes) == 0:
		return nil, invalid.Input("give warning, critical, hysteresis, delay, severity or enabled", "nothing is to be set")
	case (unset || empty) && edit.Op == controller.OpCreate:
		return nil, &model.Error{ // not KindNotFound, whose text does not cross a link
			Kind: model.KindConflict, Detail: fmt.Sprintf("there is no override of %.64q with this path and these tags", wanted.check), Remedy: "`banyan checks overrides` lists them",
		}
	case unset || empty:
		edit.Op = controller.OpRemove
	default:
		if err := s.checkOrder(wanted, values); err != nil {
			return nil, err
		}
		edit.Settings = changes
	}

	for _, name := range append([]string{settingCheck, settingTarget, settingTags}, selectors...) {
		if edit.Op == controller.OpCreate && !values[name].IsNone() {
			edit.Settings = append(edit.Settings, model.Argument{Name: name, Value: values[name]})
		}
	}
	if _, err := s.cfg.Router.Execute(ctx, by, router.Request{Op: controller.OpApply, Edits: []router.Edit{edit}}); err != nil {
		return nil, err
	}
	return []model.Argument{{Name: "override", Value: model.Ref(model.Address{Path: edit.Path})}}, nil
}

// changesOf parses the given parameters, and also writes them into values.
func changesOf(given, values controller.Arguments) (changes []model.Argument, err error) {
	for _, p := range parameters {
		if given[p.Name].IsNone() {
			continue
		}
		values[p.Name] = model.Value{}
		if text := given.Text(p.Name, ""); text != "default" {
			if values[p.Name], err = model.ParseText(p.Type, text); err != nil {
				return nil, invalid.Input("give a "+p.Type.String()+", or default", "%s: %.64q cannot be read", p.Name, text)
			}
		}
		changes = append(changes, model.Argument{Name: p.Name, Value: values[p.Name]})
	}
	return changes, nil
}

// checkOrder handles an override that sets only one threshold. It refuses the override if warning
// and critical would be reversed in every row that it affects. The controller cannot do this,
// because a settings file must not fail on account of what a device reports.
func (s *Service) checkOrder(o *override, values controller.Arguments) (err error) {
	warning, critical := values[settingWarning], values[settingCritical]
	if warning.IsNone() == critical.IsNone() {
		return nil
	}

	reader := tags.NewNodeReader(s.cfg.Tree)
	states := s.cfg.Engine().CheckStates(o.target)
	applies := func(o *override, state *State) bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		d := s.devices[state.Rule.Device]
		return d != nil && s.selects(o, d, state.Path, func() model.Tags { return reader.At(state.Path) })
	}
	before := slices.DeleteFunc(s.precedingOverrides(o), func(b *override) bool {
		if warning.IsNone() { // exactly one threshold is given, and b matters if it sets the same one
			return b.Critical.IsNone()
		}
		return b.Warning.IsNone()
	})

	for _, state := range states {
		if state.Rule.Name != o.check || !rule.HasNumber(state.Rule.DeviceCheck) || !applies(o, &state) {
			continue
		}
		if slices.ContainsFunc(before, func(b *override) bool { return applies(b, &state) }) {
			continue
		}
		l, _, _ := state.Rule.Limits(&state.Reading)
		if warning.IsNone() {
			l.Critical = critical.Float64()
		} else {
			l.Warning = warning.Float64()
		}
		if !l.Reversed() {
			return nil
		}
		err = errReversed(o.check, &l)
	}
	return err
}

var notInNames = regexp.MustCompile(`[^a-z0-9]+`)

// freePath names a new override after its check and its selection.
func (s *Service) freePath(folder model.Path, o *override) model.Path {
	below, _ := Beside(folder, controller.DevicesPath).Below(o.target)
	words := []string{o.check, below.String(), o.tagsText, o.name.text, o.alias.text, o.neighbour.text}
	name := strings.Trim(notInNames.ReplaceAllString(strings.ToLower(strings.Join(words, " ")), "-"), "-")
	name = cmp.Or(name[:min(len(name), 56)], "override")
	for n, segment := 2, name; ; n, segment = n+1, fmt.Sprintf("%s-%d", name, n) {
		if path, err := folder.Child(segment); err != nil || !s.cfg.Router.Has(path) {
			return path
		}
	}
}
