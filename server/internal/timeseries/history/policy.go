package history

import (
	"cmp"
	"context"
	"maps"
	"math"
	"path"
	"slices"
	"time"

	"banyan/access"
	"banyan/internal/sys/memlimit"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/cadence"
	"banyan/store"
	"banyan/tree"
)

const (
	kindPolicy  = "history-policy"
	kindStorage = "history-storage"
)

// Policies act on the whole node, so they have a folder of their own on which rights can be granted.
var (
	folder      = model.MustPath("/history")
	storagePath = model.MustPath("/history/storage")
)

const stopsHistory = "history is no longer kept by it"

var policySchema = model.Schema{
	Kind: kindPolicy, Description: "How the past values of some variables are recorded. The first policy by name that matches a variable applies.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: stopsHistory,
		Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed, Carried: true,
	},
	Form: policyForm,
	Settings: []model.Setting{
		model.Option("paths", model.HoldsPaths, model.String("/devices/**"), "Patterns of this node's own contexts, separated by commas."),
		model.Option("variables", model.Plain, model.String("*"), "Names of variables, separated by commas; * stands for any text."),
		model.Option("record", model.Safeguard, model.Bool(true), "Whether they are recorded."),
		model.Option("interval", model.Plain, model.Duration(0), "Minimum time between recorded samples; 0 records all. Changes of quality are always recorded."),
		model.Option("deadband", model.Plain, model.Float64(0), "A number is recorded only if it differs from the last recorded one by more than this; 0 records all."),
		model.Option("retention", model.Retention, model.Duration(0), "How long samples are stored; 0 for as long as they fit."),
		model.Option("rollup_retention", model.Retention, model.Duration(0), "How long rollups are stored, and at least as long as their samples; 0 for as long as they fit."),
		model.TextOption(settingSameTime, model.Plain,
			"What another value for the time of a stored reading does: replace it, as a correction, or keep both, for senders with coarse clocks. Without a value, both are kept if they arrive within 10 seconds, and a later one replaces."),
		model.Option("expect_corrections", model.Plain, model.Bool(false), "Whether senders replace their readings within seconds on purpose. Such readings then replace the stored ones unless same_time is keep, and raise no alert."),
		model.Option("expected_interval", model.Plain, model.String("auto"), "How often a reading is due, like 15m, so that sums can tell when one is missing; auto learns it, and none is for irregular readings."),
		model.Option(settingRoundRates, model.Plain, model.Bool(false), "Whether the rates that the node derives from counters are recorded with four significant digits, which saves disk space and writes. Counters, readings and live values stay exact."),
	},
}

var storageSchema = model.Schema{
	Kind: kindStorage, Description: "Limits of this node's history. Without this context the defaults apply.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: "history gets its default limits, which may delete older data",
		Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed,
	},
	Form: storageForm,
	Settings: []model.Setting{
		model.Option("max_bytes", model.Retention, model.Int64(0), "Disk budget; 0 for up to half of the disk. To stay within it, the oldest samples give way to hourly, then daily rollups."),
		model.Option("max_series", model.Plain, model.Int64(600_000), "How many variables are recorded at a time; 0 switches recording off."),
		model.Option("max_rate", model.Plain, model.Int64(500_000), "Samples recorded a second. Beyond it, samples are shed and show as gaps."),
		model.Option("recent_bytes", model.Plain, model.Int64(64<<20), "Memory for a thinned copy of the last day of mounted numbers, which charts show while their owner is down; 0 switches it off."),
		model.Option("backup", model.Safeguard, model.Bool(true), "Whether the backups in backup_dir include history, as far as there is space. Scheduled backups have it only once backup_dir is set."),
	},
}

// policy holds the settings of a history-policy.
type policy struct {
	archive.Rule
	selection
}

// selection holds the settings "paths" and "variables", which select variables.
type selection struct {
	paths     []model.Pattern
	variables []string
	rights    runas.Saved
}

// defaultPolicy applies where no other does.
var defaultPolicy = policy{Rule: archive.Rule{Record: true, KeepsPrompt: true, DoubtsSameTime: true}, selection: selection{
	paths: []model.Pattern{
		model.MustPattern("/devices/**"), model.MustPattern("/models/**"), model.MustPattern("/tenants/*/devices/**"), model.MustPattern("/tenants/*/models/**"),
	},
	variables: []string{"*"},
}}

func selectionOf(setting func(string) model.Value) (selection, error) {
	paths, err := controller.ParsePatterns("paths", setting("paths").Text())
	p := selection{paths: paths, variables: controller.SplitList(setting("variables").Text())}
	if err != nil {
		return p, err
	}
	for _, glob := range p.variables {
		if _, err := path.Match(glob, ""); err != nil {
			return p, model.Errorf(model.KindInvalid, "variables: %q is not a name or a pattern like cpu_*", glob)
		}
	}
	if len(p.paths) == 0 || len(p.variables) == 0 {
		return p, model.Errorf(model.KindInvalid, "paths and variables must not be empty")
	}
	return p, nil
}

func policyOf(setting func(string) model.Value) (p policy, err error) {
	p.Rule = archive.Rule{
		Record: setting("record").Bool(), Interval: setting("interval").Duration(), Deadband: setting("deadband").Float64(),
		Retention: setting("retention").Duration(), RollupRetention: setting("rollup_retention").Duration(),
	}
	if p.Expected, err = parseExpected(setting("expected_interval").Text()); err != nil {
		return p, err
	}
	if setting(settingRoundRates).Bool() {
		p.RateDigits = rateDigits
	}
	sameTime := setting(settingSameTime).Text()
	p.KeepsSameTime = sameTime == sameTimeKeep
	p.ExpectsCorrections = setting("expect_corrections").Bool()
	p.KeepsPrompt = sameTime == "" && !p.ExpectsCorrections
	p.DoubtsSameTime = p.KeepsPrompt

	switch p.selection, err = selectionOf(setting); {
	case err != nil:
		return p, err
	case !slices.Contains([]string{"", sameTimeReplace, sameTimeKeep}, sameTime):
		return p, model.Errorf(model.KindInvalid, "same_time must be replace or keep")
	case p.Interval < 0 || p.Retention < 0 || p.RollupRetention < 0:
		return p, model.Errorf(model.KindInvalid, "interval, retention and rollup_retention must not be negative")
	case p.Deadband < 0 || math.IsNaN(p.Deadband) || math.IsInf(p.Deadband, 0):
		return p, model.Errorf(model.KindInvalid, "deadband must be a number of at least 0")
	}
	return p, nil
}

func parseExpected(text string) (int64, error) {
	switch text {
	case "", "auto":
		return cadence.Learn, nil
	case "none":
		return cadence.None, nil
	}
	d, err := model.ParseDuration(text)
	if err != nil || d < time.Second {
		return 0, model.Errorf(model.KindInvalid, "expected_interval must be auto, none, or a duration of at least 1s, like 15m")
	}
	return d.Milliseconds(), nil
}

// reaches reports whether anything at or below a path may be selected.
func (p *selection) reaches(at model.Path) bool {
	return slices.ContainsFunc(p.paths, func(p model.Pattern) bool { return p.MayMatchBelow(at) })
}

// matches reports whether a variable is selected. Its context's kind may be empty if it is not known.
func (p *selection) matches(a model.Address, kind string) bool {
	named := func(glob string) bool {
		matched, _ := path.Match(glob, a.Name) // selectionOf has checked the syntax
		return matched
	}
	selected := slices.ContainsFunc(p.variables, named) && slices.ContainsFunc(p.paths, func(p model.Pattern) bool { return p.Matches(a.Path) })
	return selected && p.rights.Allows(access.Entity{Path: a.Path, Kind: kind, Name: a.Name, Sort: model.EntryVariable})
}

// configuration is a context below /history, with the rights with which it was saved.
type configuration struct {
	tree.Context
	rights runas.Saved
}

// settingsOf turns the contexts below /history into settings of the archive, and rules for copies.
func settingsOf(configured map[model.ContextID]configuration) (*archive.Settings, copyRules) {
	limits := tree.Context{Schema: &storageSchema}
	var all []policy
	var copied copyRules
	var declared pastUnits
	for _, c := range slices.SortedFunc(maps.Values(configured), func(a, b configuration) int { return a.Path.Compare(b.Path) }) {
		if c.Schema.Kind == kindStorage {
			limits = c.Context
		} else if c.Schema.Kind == kindCopy {
			if rule, err := copyRuleOf(c.SettingNamed); err == nil {
				rule.id, rule.rights = c.ID, c.rights
				copied = append(copied, rule)
			}
		} else if c.Schema.Kind == kindUnit {
			if u, err := pastUnitOf(c.SettingNamed); err == nil {
				u.rights = c.rights
				declared = append(declared, u)
			}
		} else if p, err := policyOf(c.SettingNamed); err == nil && c.Schema.Kind == kindPolicy {
			p.rights = c.rights
			all = append(all, p)
		}
	}
	all = append(all, defaultPolicy)

	var recorded []model.Pattern
	for _, p := range all {
		if p.Record && limits.SettingNamed("max_series").Int64() > 0 {
			recorded = append(recorded, p.paths...)
		}
	}
	unrecorded := &archive.Rule{}
	return &archive.Settings{
		MaxBytes:  cmp.Or(limits.SettingNamed("max_bytes").Int64(), archive.FollowDisk),
		MaxSeries: int(limits.SettingNamed("max_series").Int64()),
		MaxRate:   int(limits.SettingNamed("max_rate").Int64()),
		Memory:    memlimit.Size,
		UnitsOf:   declared.lookup(),
		RuleOf: func(key archive.Key) *archive.Rule {
			if key.IsCopy() {
				if rule := copied.match(key.Address); rule != nil {
					return &rule.Rule
				}
				return unrecorded
			}
			for i := range all {
				if all[i].matches(key.Address, key.Kind) {
					return &all[i].Rule
				}
			}
			return unrecorded
		},
		Reaches: func(at model.Path) bool {
			return slices.ContainsFunc(recorded, func(p model.Pattern) bool { return p.MayMatchBelow(at) })
		},
	}, copied
}

// checkPlace refuses a context that is not directly below /history.
func checkPlace(p *controller.Proposal) error {
	switch {
	case p.Path.Parent() != folder:
		return controller.Misplaced(p.Schema.Kind, folder)
	case p.Path == storagePath:
		return model.Errorf(model.KindInvalid, "%s is reserved for the kind %s", storagePath, kindStorage)
	}
	return nil
}

// selectionController is the controller of the kinds that act on what their paths match.
type selectionController[T any] struct {
	controller.Passive
	runas.SavesRights
	store *store.Store
	parse func(setting func(string) model.Value) (T, error)
}

func (c selectionController[T]) Check(ctx context.Context, p *controller.Proposal) error {
	if p.Op != controller.OpRemove {
		_, invalid := c.parse(p.After)
		if err := cmp.Or(checkPlace(p), invalid); err != nil {
			return err
		}
	}
	return runas.SaveRights(ctx, c.store, p, "paths")
}

type storageController struct{ controller.Passive }

func (storageController) Check(_ context.Context, p *controller.Proposal) error {
	if !p.Rights.Covers(p.By, model.Everything, model.RightConfigure) {
		return model.Errorf(model.KindDenied, "the limits apply to all history of this node, so they need the right to configure /**")
	}

	bytes := p.After("max_bytes").Int64()
	for i, s := range p.Settings {
		// Reset the setting instead of storing 0, which an older cluster member would take as no space.
		if s.Name == "max_bytes" && bytes == 0 {
			p.Settings[i].Value = model.Value{}
		}
	}
	switch series, rate := p.After("max_series").Int64(), p.After("max_rate").Int64(); {
	case p.Op == controller.OpRemove:
	case p.Path != storagePath:
		return model.Errorf(model.KindInvalid, "a %s must be at %s", kindStorage, storagePath)
	case bytes != 0 && bytes < archive.MinBytes:
		return model.Errorf(model.KindInvalid, "max_bytes must be at least %d, or 0 to follow the disk; max_series=0 switches recording off", archive.MinBytes)
	case series < 0 || series > 1_000_000:
		return model.Errorf(model.KindInvalid, "max_series must be between 0 and 1000000")
	case rate < 1 || rate > 10_000_000:
		return model.Errorf(model.KindInvalid, "max_rate must be between 1 and 10000000")
	case p.After("recent_bytes").Int64() < 0:
		return model.Errorf(model.KindInvalid, "recent_bytes must not be negative")
	}
	return nil
}
