package fleet

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/internal/settingsfile"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/migration"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/federation/storedprofiles"
	"banyan/tree"
)

const (
	kindAssignment = "fleet-assignment"

	settingSites    = "sites"
	settingTags     = "site_tags"
	settingFile     = "file"
	settingProfiles = "profiles"
	settingSecrets  = "secrets"
	settingEnforce  = "enforce"
	settingEnabled  = "enabled"
	settingRenewed  = "renewed"
	settingStaged   = "staged"

	settingResetOmitted = "reset_omitted"
	settingFileRevision = "file_revision"

	functionStatus    = "status"
	functionSync      = "sync"
	functionLeftovers = "leftovers"
	functionPrune     = "prune"
	functionResume    = "resume"

	maxAssignments = 200
)

var folder = model.MustPath("/fleet")

var schema = model.Schema{
	Kind: kindAssignment, Description: "Keeps a settings file and device profiles applied at the sites below this node.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsData, Stops: "it is no longer applied at other sites",
		Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed, Quoting: []string{"problem"},
	},
	Form: form,
	Settings: slices.Concat([]model.Setting{
		model.TextOption(settingSites, model.HoldsPathList, "Patterns of the paths where sites are mounted, separated by commas, like /regions/*/sites/*."),
		model.TextOption(settingTags, model.Plain, "Only sites whose tags match, like env=prod."),
		model.TextOption(settingFile, model.HoldsAddress, "A settings file, with paths as each site has them."),
		model.TextOption(settingProfiles, model.Plain, "Names of device profiles below /profiles, separated by commas."),
		model.SecretOption(settingSecrets, "YAML with the values of the file's secrets, by name."),
		model.Option(settingEnforce, model.Safeguard, model.Bool(false), "Whether changes made at a site are reverted. Otherwise they are shown as drift."),
		model.Option(settingEnabled, model.Plain, model.Bool(true), "False only shows what would change."),
		model.EmptyOption(settingRenewed, model.Plain, model.TypeTime, "Written by the node: when secrets was last set."),
	}, runas.Settings, []model.Setting{
		model.EmptyOption(settingStaged, model.Safeguard, model.TypeBool, "Whether a change goes to three sites first, and to the rest in rings once those have passed a trial. If unset, it does when it affects more than three sites."),
		model.Option(settingResetOmitted, model.Risk, model.Bool(false), "Whether all settings that the file omits return to their defaults, also in contexts that the assignment did not create."),
		model.Option(settingFileRevision, model.Plain, model.Int64(0), "Written by the node: which defaults file was written for. Contexts that it creates keep their time zones and paths after an upgrade."),
	}),
	Variables: []model.Variable{
		{Name: "matched", Type: model.TypeInt64, Description: "How many sites it is assigned to."},
		{Name: "in_sync", Type: model.TypeInt64, Description: "Sites that are reachable and as assigned."},
		{Name: "pending", Type: model.TypeInt64, Description: "Sites that do not have the current version yet."},
		{Name: "drifted", Type: model.TypeInt64, Description: "Sites that were changed after they got it."},
		{Name: "failed", Type: model.TypeInt64, Description: "Sites that refused it, or that it does not fit."},
		{Name: "problem", Type: model.TypeString, Description: "Why it cannot be applied anywhere; empty if it can."},
		{Name: "rollout", Type: model.TypeString, Description: "Of a staged assignment: running, waiting, paused, stopped, incomplete or complete."},
		{Name: "rollout_detail", Type: model.TypeString, Description: "The ring that is running, or why the roll-out waits, has paused, has stopped or is incomplete."},
	},
	Functions: []model.Function{
		{
			Name: functionStatus, Right: model.RightConfigure, Idempotent: true, Description: "Lists its sites with their state and differences.",
			Parameters: []model.Field{OffsetField},
			Results:    []model.Field{{Name: "sites", Type: model.TypeTable, Description: "site, node, state, detail, differences, the number of leftovers, and ring."}, NextField},
		},
		{
			Name: functionSync, Right: model.RightConfigure, Idempotent: true, Description: "Applies it again at sites that have drifted or failed.",
			Parameters: []model.Field{siteField},
			Results:    []model.Field{{Name: "sites", Type: model.TypeInt64, Description: "At how many sites it will be applied."}},
		},
		{
			Name: functionLeftovers, Right: model.RightConfigure, Idempotent: true, Description: "Lists what it has created at the sites and no longer contains.",
			Parameters: []model.Field{siteField},
			Results:    append(slices.Clip(leftoverFields), model.Field{Name: "digest", Type: model.TypeString, Description: "Identifies this list for prune."}),
		},
		{
			Name: functionPrune, Right: model.RightConfigure, Description: "Removes the contexts that leftovers has listed as removable.",
			Parameters: []model.Field{{Name: "digest", Type: model.TypeString, Description: "From leftovers. If the list has changed, nothing is removed."}, siteField},
			Results:    leftoverFields,
		},
		tryFunction,
		{Name: functionResume, Right: model.RightConfigure, Description: "Goes on with a roll-out that has paused or stopped. Sites that took the version back get it again."},
	},
}

// assignment is the parsed settings of an assignment. It is immutable.
type assignment struct {
	Selection
	id               model.ContextID
	path             model.Path
	enforce, enabled bool
	resetOmitted     bool
	fileRevision     int         // a migration.Revision
	staged           model.Value // no value leaves it to isStaged
	renewed          string      // when its secrets were set; empty without any
	author           *runas.Author
	secrets          map[string]string
	// files are applied in this order: devices can be created only once their profiles exist.
	files   []source
	paths   map[model.Path]bool // of all files
	named   settingsfile.Names  // what its settings file sets; the profiles are not included
	version string              // changes with anything that is to be applied
}

// source is one settings file of an assignment, with the paths of the contexts that it defines.
type source struct {
	name   string
	text   []byte
	paths  []model.Path
	shared bool // other assignments may have the same contexts
}

func noFiles(string) ([]byte, error) {
	return nil, errors.New("an assignment cannot refer to other files")
}

// newAssignment parses an assignment's settings and the profiles that they name. secrets is the
// plaintext of its secrets setting.
func newAssignment(t controller.View, d *access.Decider, path model.Path, get func(string) model.Value, secrets string) (*assignment, error) {
	a := &assignment{path: path, enforce: get(settingEnforce).Bool(), enabled: get(settingEnabled).Bool()}
	a.staged = get(settingStaged)
	a.resetOmitted = get(settingResetOmitted).Bool()
	a.fileRevision = int(get(settingFileRevision).Int64())
	a.renewed = renewedIn(get)
	var err error
	if a.Selection, err = NewSelection(get(settingSites).Text(), get(settingTags).Text()); err != nil {
		return nil, err
	}
	if a.author, err = runas.Parse(get(runas.SettingPrincipal).Text()); err != nil {
		return nil, err
	}
	if a.secrets, err = settingsfile.ReadSecrets(settingSecrets, []byte(secrets), noFiles); err != nil {
		return nil, err
	}
	if err := a.addProfiles(t, d, controller.SplitList(get(settingProfiles).Text())); err != nil {
		return nil, err
	}
	if text := get(settingFile).Text(); text != "" {
		file, err := settingsfile.Read(settingFile, []byte(text), noFiles)
		if err != nil {
			return nil, err
		}
		a.files = append(a.files, source{name: settingFile, text: []byte(text), paths: file.Paths()})
		a.named = file.Names()
	}
	if len(a.files) == 0 {
		return nil, invalid.Setting(settingFile, "set file, profiles or both", "there is nothing to assign")
	}
	sum := sha256.New()
	a.paths = map[model.Path]bool{}
	for _, file := range a.files {
		_, _ = sum.Write(file.text)
		for _, path := range file.paths {
			a.paths[path] = true
		}
	}
	a.version = hex.EncodeToString(sum.Sum(nil)[:16]) + get(settingRenewed).String()
	return a, nil
}

// hadSecrets reports whether a version, which may be empty, is one with secrets.
func hadSecrets(version string) bool {
	return version != "" && !strings.HasSuffix(version, model.Value{}.String())
}

func (a *assignment) hasSecrets() bool { return a.renewed != "" }

// parseStored parses a stored assignment, without the values of its secrets.
func (f *Fleet) parseStored(c *tree.Context) (*assignment, error) {
	a, err := newAssignment(f.cfg.Tree, f.cfg.Router.Decider(), c.Path, c.SettingNamed, "")
	if err == nil {
		a.id = c.ID
	}
	return a, err
}

// isManaged reports whether a site accepts assignments.
func (f *Fleet) isManaged(a *assignment, s *site) bool {
	return f.variable(a.author.Principal, &s.system, variableManaged).Value.Bool()
}

func renewedIn(get func(string) model.Value) string {
	if get(settingRenewed).IsNone() {
		return ""
	}
	return get(settingRenewed).String()
}

func seesProfile(d *access.Decider, who access.Principal, path model.Path) bool {
	entity := access.Entity{Path: path, Kind: storedprofiles.Kind, Sort: model.EntrySetting, Name: storedprofiles.SettingSource}
	return d.Decide(access.Question{Principal: who, Entity: entity, Need: model.RightView}).Allowed
}

// addProfiles adds a generated settings file that defines the named profiles.
func (a *assignment) addProfiles(t controller.View, d *access.Decider, names []string) error {
	if len(names) == 0 {
		return nil
	}
	kind := &settingsfile.Kind{Name: storedprofiles.Kind, Creatable: true, Settings: []settingsfile.Setting{{Name: storedprofiles.SettingSource, Type: model.TypeString}}}
	state := &settingsfile.State{Contexts: map[model.Path]*settingsfile.Context{}}
	file := source{name: settingProfiles, shared: true}
	for _, name := range names {
		path, err := storedprofiles.Folder.Child(name)
		c, exists := t.Lookup(path)
		isProfile := err == nil && exists && c.Schema.Kind == kind.Name
		if !isProfile || !seesProfile(d, a.author.Principal, path) {
			return invalid.Setting(settingProfiles, "store it with banyan fleet assign --device-profile FILE", "there is no profile %.80q below %s", name, storedprofiles.Folder)
		}
		values := map[string]model.Value{storedprofiles.SettingSource: c.SettingNamed(storedprofiles.SettingSource)}
		state.Contexts[path] = &settingsfile.Context{Path: path, Kind: kind, Values: values}
		file.paths = append(file.paths, path)
	}
	file.text = settingsfile.Write(state, model.Root)
	a.files = append(a.files, file)
	return nil
}

// assignments is the controller of assignments.
type assignments struct {
	controller.Passive
	fleet *Fleet
}

// Check refuses an assignment that could not be applied anywhere, and records the author.
func (c assignments) Check(ctx context.Context, p *controller.Proposal) error {
	_, renewed := p.Given(settingRenewed)
	_, revised := p.Given(settingFileRevision)
	onlySetsEnabled := p.At != nil && len(p.Settings) == 1 && p.Settings[0].Name == settingEnabled
	switch {
	case p.Op == controller.OpRemove:
		return nil
	case p.Path.Parent() != folder:
		return controller.Misplaced(kindAssignment, folder)
	case p.Op == controller.OpCreate && len(assignmentsIn(p.Tree)) >= maxAssignments:
		return model.Errorf(model.KindExhausted, "a node has at most %d assignments", maxAssignments)
	case renewed:
		return invalid.Setting(settingRenewed, "leave it out", "this setting is written by the node")
	case revised:
		return invalid.Setting(settingFileRevision, "leave it out", "this setting is written by the node")
	case onlySetsEnabled && !p.After(settingEnabled).Bool():
		return nil // anybody who may configure it can stop it
	}
	if err := runas.RefuseGiven(p); err != nil {
		return err
	}
	if err := runas.Sign(p); err != nil {
		return err
	}
	secrets, given := p.Given(settingSecrets)
	var err error
	switch {
	case p.StandsIn:
	case given && secrets.Text() == "":
		p.Settings = append(p.Settings, model.Argument{Name: settingRenewed})
	case given:
		p.Settings = append(p.Settings, model.Argument{Name: settingRenewed, Value: model.Instant(model.TimeOf(c.fleet.cfg.Now()))})
	case p.After(settingRenewed).IsNone():
	case !p.After(runas.SettingAuthor).Equal(p.At.SettingNamed(runas.SettingAuthor)):
		// Otherwise the new author could have them sent to a host of their choice.
		return invalid.Setting(settingSecrets, "give them again with this change", "the secrets were set by another user")
	default:
		if secrets, err = c.fleet.cfg.Store.Secret(ctx, p.At.ID, settingSecrets); err != nil {
			return err
		}
	}
	sameFile := p.At != nil && p.At.SettingNamed(settingFile).Equal(p.After(settingFile))
	if !sameFile && c.fleet.cfg.Releases.CanStore(kindAssignment, settingFileRevision) {
		p.Settings = append(p.Settings, model.Argument{Name: settingFileRevision, Value: model.Int64(int64(migration.Latest()))})
	}
	a, err := newAssignment(p.Tree, p.Rights, p.Path, p.After, secrets.Text())
	if err != nil {
		return err
	}
	if err := c.fleet.checkFile(p.Tree, a); err != nil {
		return err
	}

	if p.At != nil {
		a.id = p.At.ID
	}
	if sameFile || p.StandsIn {
		return nil
	}
	return c.fleet.checkAtSites(ctx, p.Tree, a)
}

// assignmentsIn returns this node's own assignments, sorted by name.
func assignmentsIn(t controller.View) []tree.Context {
	all := slices.DeleteFunc(controller.DirectlyBelow(t, folder), func(c tree.Context) bool { return c.Schema.Kind != kindAssignment })
	slices.SortFunc(all, func(a, b tree.Context) int { return a.Path.Compare(b.Path) })
	return all
}
