package checks

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/devices/profiles"
	"banyan/internal/invalid"
	"banyan/internal/text/yamlfile"
	"banyan/model"
	"banyan/server/internal/alerting/checks/rule"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/core/tags"
	"banyan/tree"
)

const (
	maxOverrides = 10_000
	maxDelay     = 366 * 24 * time.Hour
	// legacyThresholdCheck had thresholds in an older release. Settings files that set them must
	// still apply.
	legacyThresholdCheck = "systemd-unit"
)

// override is the parsed settings of a context of the kind KindOverride. It is immutable.
type override struct {
	rule.Override
	path     model.Path
	check    string
	target   model.Path
	tags     tags.Selector
	tagsText string // its terms in order, so that equal selections have equal texts
	rights   runas.Saved

	name, alias, neighbour patterns
}

// reaches reports whether a device or a row is within the override's target and its saved rights.
func (o *override) reaches(in controller.View, path model.Path) bool {
	if !o.target.Contains(path) || o.rights == (runas.Saved{}) {
		return o.target.Contains(path)
	}
	row := access.Entity{Path: path}
	if c, there := in.Lookup(path); there {
		row.Kind = c.Schema.Kind
	}
	return o.rights.Allows(row)
}

// conditions counts what narrows the override besides its target.
func (o *override) conditions() int {
	n := len(controller.SplitList(o.tagsText))
	for _, p := range []*patterns{&o.name, &o.alias, &o.neighbour} {
		n += min(len(p.text), 1)
	}
	return n
}

func parseOverride(path model.Path, get func(string) model.Value) (o *override, err error) {
	o = &override{path: path, check: get(settingCheck).Text(), Override: rule.Override{
		Name: path.Base(), Warning: get(settingWarning), Critical: get(settingCritical), Hysteresis: get(settingHysteresis), Delay: get(settingDelay), Enabled: get(settingEnabled),
	}}

	if o.check == "" {
		return nil, invalid.Setting(settingCheck, "`banyan checks` lists the names", "the override names no check")
	}
	if o.target, err = targetOf(path, get(settingTarget)); err != nil {
		return nil, invalid.In(settingTarget, err)
	}
	if o.tags, err = tags.ParseSelector(get(settingTags).Text()); err != nil {
		return nil, invalid.In(settingTags, err)
	}
	o.tagsText = sortedTerms(get(settingTags))
	for i, p := range []*patterns{&o.name, &o.alias, &o.neighbour} {
		if *p, err = parsePatterns(selectors[i], get(selectors[i]).Text()); err != nil {
			return nil, err
		}
	}

	if text := get(settingSeverity).Text(); text != "" {
		if o.Severity, err = model.ParseSeverity(text); err != nil {
			return nil, invalid.In(settingSeverity, err)
		}
	}
	for _, name := range []string{settingWarning, settingCritical, settingHysteresis} {
		if n := get(name).Float64(); math.IsNaN(n) || math.IsInf(n, 0) {
			return nil, invalid.Setting(name, "give a finite number", "%s is not a number", name)
		}
	}
	if o.Hysteresis.Float64() < 0 {
		return nil, invalid.Setting(settingHysteresis, "use 0 or more", "the hysteresis is negative")
	}
	if d := o.Delay.Duration(); d < 0 || d > maxDelay {
		return nil, invalid.Setting(settingDelay, "use 0 to 8784h", "the delay is out of range")
	}
	return o, nil
}

// targetOf reads a reference to a row, a device or a folder of devices in the scope of the context
// at a path. No value means all devices there.
func targetOf(at model.Path, v model.Value) (model.Path, error) {
	all := Beside(at, controller.DevicesPath)
	if v.IsNone() {
		return all, nil
	}
	to, inside := v.Ref()
	if !inside || to.Name != "" || !all.Contains(to.Path) {
		return model.Root, invalid.Input("use the /checks beside the /devices that it lies below, of a tenant or of a node, which must export it",
			"the path is not a device of this %s, a part of one or a folder of devices", map[bool]string{true: "node", false: "tenant"}[Scope(at).IsRoot()])
	}
	return to.Path, nil
}

// findDuplicate returns another override in a folder for the same check and the same rows, or nil,
// and the number of contexts in the folder.
func (o *override) findDuplicate(in controller.View, folder model.Path) (twin *tree.Context, count int) {
	all := controller.DirectlyBelow(in, folder)
	for i := range all {
		c := &all[i]
		if c.Schema.Kind != KindOverride || c.Path == o.path || c.SettingNamed(settingCheck).Text() != o.check {
			continue
		}
		terms := func(setting string) string { return sortedTerms(c.SettingNamed(setting)) }
		target, _ := targetOf(c.Path, c.SettingNamed(settingTarget))
		samePatterns := terms(settingName) == o.name.text && terms(settingAlias) == o.alias.text && terms(settingNeighbour) == o.neighbour.text
		if target == o.target && terms(settingTags) == o.tagsText && samePatterns {
			twin = c
		}
	}
	return twin, len(all)
}

func sortedTerms(selector model.Value) string {
	return strings.Join(slices.Sorted(slices.Values(controller.SplitList(selector.Text()))), ",")
}

// overrides is the controller of overrides.
type overrides struct {
	controller.Passive
	runas.SavesRights
	*Service
}

// Check validates a change, and saves the caller's rights for the devices and rows that appear later.
func (s overrides) Check(ctx context.Context, p *controller.Proposal) error {
	if err := s.validate(p); err != nil {
		return err
	}
	before, err := runas.ReadSaved(ctx, s.cfg.Store, p.Path)
	if err != nil {
		return err
	}
	return runas.ReplaceRights(p, before)
}

// validate refuses an override that could not take effect. Its target need not exist, because a row
// appears only with a poll.
func (s overrides) validate(p *controller.Proposal) error {
	if p.At != nil {
		if target, err := targetOf(p.Path, p.At.SettingNamed(settingTarget)); err == nil {
			if err := mayBelow(p.Tree, p.Rights, p.By, target, model.RightConfigure); err != nil {
				return err
			}
		}
	}
	if p.Op == controller.OpRemove {
		return nil
	}

	if folder, usable := folderOf(p.Tree, p.Path); p.Path.Parent() != folder || !usable {
		return controller.Misplaced(KindOverride, folder)
	}
	o, err := parseOverride(p.Path, p.After)
	if err != nil {
		return err
	}

	if _, mounted := controller.MountPoints(p.Tree).At(o.target); mounted {
		return invalid.Setting(settingTarget, "create the override below the /checks of that node", "the target belongs to another node")
	}
	if err := cmp.Or(mayBelow(p.Tree, p.Rights, p.By, o.target, model.RightConfigure), s.validateOverride(p.Tree, o)); err != nil {
		return err
	}
	switch twin, count := o.findDuplicate(p.Tree, p.Path.Parent()); {
	case twin != nil:
		return &model.Error{Kind: model.KindConflict, Detail: "the override " + twin.Path.Base() + " has the same check, target and tags", Remedy: "change or remove that one"}
	case p.Op == controller.OpCreate && count >= maxOverrides:
		return model.Errorf(model.KindExhausted, "a node has at most %d overrides: select by folders or tags", maxOverrides)
	}
	return nil
}

// validateOverride checks an override against the declared checks of its name.
func (s *Service) validateOverride(in controller.View, o *override) error {
	all := s.declared(in, Scope(o.path))
	named := all[o.check]
	switch {
	case len(named) > 0:
	case o.check == DeviceDown.Name:
		return o.validateDeviceDown()
	case o.check == availabilityAlias:
		return invalid.Setting(settingCheck, "write "+DeviceDown.Name, "there is no check %q", o.check)
	default:
		return invalid.Setting(settingCheck, yamlfile.DidYouMean(o.check, slices.Sorted(maps.Keys(all))), "there is no check %.64q", o.check)
	}

	named = slices.DeleteFunc(named, func(c *profiles.DeviceCheck) bool { return !rule.HasNumber(c) })
	setsNumber := !o.Warning.IsNone() || !o.Critical.IsNone() || !o.Hysteresis.IsNone()
	if setsNumber && len(named) == 0 && o.check != legacyThresholdCheck {
		return invalid.Setting(settingCheck, "set only delay, severity and enabled", "the check %s looks at a state, and has no thresholds", o.check)
	}

	if len(named) == 0 || o.Warning.IsNone() || o.Critical.IsNone() {
		return nil
	}
	var l rule.Limits
	for _, c := range named {
		l = (rule.Limits{Warning: o.Warning.Float64(), Critical: o.Critical.Float64(), Below: c.Below})
		if !l.Reversed() {
			return nil
		}
	}
	return errReversed(o.check, &l)
}

func errReversed(check string, l *rule.Limits) error {
	hint := "high values are bad for " + check + ", so warning must not be above critical; set both"
	if l.Below {
		hint = "low values are bad for " + check + ", so warning must not be below critical; set both"
	}
	return invalid.Input(hint, "the warning threshold %g is beyond the critical threshold %g", l.Warning, l.Critical)
}

// mayBelow refuses a principal who lacks a right on a path or on anything below it.
func mayBelow(in controller.View, d *access.Decider, who access.Principal, path model.Path, need model.Right) error {
	may := func(path model.Path, kind string) bool {
		return d.Decide(access.Question{Principal: who, Entity: access.Entity{Path: path, Kind: kind}, Need: need}).Allowed
	}
	_, there := in.Lookup(path)
	allowed := there || may(path, "")
	in.Walk(path, nil, func(c *tree.Context) bool {
		allowed = allowed && may(c.Path, c.Schema.Kind)
		return allowed
	})
	if !allowed {
		return model.Errorf(model.KindDenied, "%s is needed on the devices that this affects, and on all their parts", need)
	}
	return nil
}

// OverridesOf is a router.Dependants. It finds the overrides whose target is one of some devices, or a part of one.
func (s *Service) OverridesOf(removed map[model.Path]bool) (found []tree.Context) {
	folders := map[model.Path]bool{}
	for device := range removed {
		folder, _ := folderOf(s.cfg.Tree, device)
		folders[folder] = true
	}
	for _, folder := range slices.SortedFunc(maps.Keys(folders), model.Path.Compare) {
		for _, c := range controller.DirectlyBelow(s.cfg.Tree, folder) {
			target, _ := c.SettingNamed(settingTarget).Ref()
			for !target.Path.IsRoot() && !removed[target.Path] {
				target.Path = target.Path.Parent()
			}
			if c.Schema.Kind == KindOverride && removed[target.Path] {
				found = append(found, c)
			}
		}
	}
	return found
}
