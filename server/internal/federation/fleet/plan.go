package fleet

import (
	"fmt"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/settingsfile"
	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/migration"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

// maxDifferences limits the text that status shows for one site.
const maxDifferences = 32 << 10

// plan holds the edits that would make one site match an assignment.
type plan struct {
	batches [][]router.Edit // one for each file that differs
	changes []change

	ownership ownership          // what it was planned with
	fileBatch int                // the index of the settings file's batch, or -1
	named     settingsfile.Names // what that batch sets in contexts that the assignment did not create
	unchecked model.Path         // a device that it takes an expectation from, or the root

	hasTakeovers  bool // the last batch holds takeovers; see planTakeovers
	onlyTakeovers bool // no setting differs, so applying it undoes no change made at the site
}

// change is one edit, for display.
type change struct {
	entity   access.Entity
	settings []string
	text     string
}

// differences returns the plan as a unified diff, without the contexts that a principal may not see.
func (p *plan) differences(d *access.Decider, who access.Principal) string {
	var out strings.Builder
	for _, c := range p.changes {
		hidden := func(name string) bool {
			e := c.entity
			if name != "" {
				e.Sort, e.Name = model.EntrySetting, name
			}
			return !d.Decide(access.Question{Principal: who, Entity: e, Need: model.RightView}).Allowed
		}
		if out.Len() <= maxDifferences && !hidden("") && !slices.ContainsFunc(c.settings, hidden) {
			out.WriteString(c.text)
		}
	}
	return controller.Clip(out.String(), maxDifferences)
}

func kindOf(s *model.Schema, keep func(*model.Setting) bool) *settingsfile.Kind {
	kind := &settingsfile.Kind{Name: s.Kind, Creatable: s.Kind != controller.KindLink && s.Kind != controller.KindToken}
	for i := range s.Settings {
		if d := &s.Settings[i]; keep(d) {
			kind.Settings = append(kind.Settings, settingsfile.Setting{Name: d.Name, Type: d.Type, Default: d.Default, Secret: d.Secret})
		}
	}
	return kind
}

// kinds describes the kinds of this node, with the settings that keep selects.
func (f *Fleet) kinds(keep func(*model.Setting) bool) map[string]*settingsfile.Kind {
	all := map[string]*settingsfile.Kind{}
	for name, k := range f.cfg.Kinds {
		all[name] = kindOf(k.Schema, keep)
		all[name].Creatable = all[name].Creatable && !k.Fixed
	}
	return all
}

// newState describes a node without contexts. A link carries only the kinds that are in use, so
// this node's kinds substitute for the others. The site does the final validation.
func newState(kinds map[string]*settingsfile.Kind) *settingsfile.State {
	return &settingsfile.State{Kinds: kinds, Contexts: map[model.Path]*settingsfile.Context{}}
}

func (a *assignment) plan(file *source, state *settingsfile.State, options settingsfile.Options) ([]*settingsfile.Edit, error) {
	read, err := settingsfile.Read(file.name, file.text, noFiles) // a file is planned only once
	if err != nil {
		return nil, err
	}
	options.WriteOnlySecrets = true
	options.ForOtherNode = true
	options.Migrations = func(kind string) []settingsfile.Migration { return migration.Since(a.fileRevision, kind) }
	options.Secret = func(name string) (string, bool) {
		value, known := a.secrets[name]
		return value, known
	}
	planned, err := read.Plan(state, options)
	if err != nil || planned.Empty() {
		return nil, err
	}
	return planned.Batches[0].Edits, nil
}

func notLocal(d *model.Setting) bool { return !d.Local }

// isOutline reports whether a context is a definition of which an export shows only the name.
func isOutline(c *tree.Context) bool {
	return c.Schema.Kind == access.KindAlert && len(c.Schema.Settings) == 0
}

// mirrored returns the contexts that an assignment names at a site, as far as its author sees them,
// keyed by their paths at the site. It refuses paths that belong to a node below the site, because
// that node decides for itself whether it accepts assignments.
func (f *Fleet) mirrored(a *assignment, s *site) (map[model.Path]tree.Context, error) {
	found := map[model.Path]tree.Context{}
	d := f.cfg.Router.Decider()
	for i := range a.files {
		for _, path := range a.files[i].paths {
			here, err := s.root.Join(path)
			if err != nil {
				return nil, err
			}
			for at := here; at != s.root; at = at.Parent() {
				c, exists := f.cfg.Tree.Lookup(at)
				if exists && at == here && !isOutline(&c) && controller.Sees(d, a.author.Principal, &c) {
					found[path] = c
				}
				if !exists {
					below, _ := at.Join(controller.SystemPath)
					c, exists = f.cfg.Tree.Lookup(below)
				}
				if exists && len(c.Route) != s.hops {
					return nil, fmt.Errorf("%s belongs to another node that is mounted at the site", path)
				}
				if exists {
					break
				}
			}
		}
	}
	return found, nil
}

// planSite compares an assignment with the mirror of a site.
func (f *Fleet) planSite(a *assignment, s *site, contexts map[model.Path]tree.Context, owns ownership, renewSecrets bool) (*plan, error) {
	state := newState(f.siteKinds())
	for path, c := range contexts {
		state.Contexts[path] = f.describe(a, s, path, &c)
	}
	outward := func(path model.Path) (model.Path, bool) {
		here, err := s.root.Join(path)
		return here, err == nil
	}
	relocated := func(v model.Value) model.Value { return router.Relocate(v, outward) }
	p := &plan{ownership: owns, fileBatch: -1, named: a.namedInOthers(&owns, contexts)}
	for i := range a.files {
		edits, err := a.plan(&a.files[i], state, settingsfile.Options{RenewSecrets: renewSecrets, Leave: owns.leaves(a, contexts)})
		if err != nil {
			return &plan{}, f.explainPlan(err)
		}
		var batch []router.Edit
		for _, e := range edits {
			edit := router.Edit{Op: controller.OpCreate, Kind: e.Kind, Label: e.Label, Tags: e.Tags, Settings: router.RelocateAll(e.Settings, relocated), Expected: e.Expected}
			edit.Path, _ = outward(e.Path)
			shown := change{entity: access.Entity{Path: edit.Path, Kind: e.Kind}, text: fmt.Sprintf("@@ %s %s @@\n", e.Op, e.Path)}
			if e.Op == settingsfile.Change {
				edit.Op = controller.OpSet
				shown.entity.Kind = contexts[e.Path].Schema.Kind
			}
			for _, line := range e.Lines() {
				shown.text += string(line.Sign) + line.Text + "\n"
			}
			for _, argument := range e.Settings {
				shown.settings = append(shown.settings, argument.Name)
			}
			if e.Op == settingsfile.Change && f.dropsExpectation(shown.entity.Kind, e) {
				p.unchecked = e.Path
			}
			batch = append(batch, edit)
			p.changes = append(p.changes, shown)
		}
		if batch != nil && !a.files[i].shared {
			p.fileBatch = len(p.batches)
		}
		if batch != nil {
			p.batches = append(p.batches, batch)
		}
	}
	f.planTakeovers(a, contexts, p)
	return p, nil
}

// expecting is a driver whose devices compare what they read with what is expected.
type expecting interface {
	// Expectations returns the names of the settings that hold it. An empty one checks nothing.
	Expectations() []string
}

// dropsExpectation reports whether an edit makes a device check less than before.
func (f *Fleet) dropsExpectation(kind string, e *settingsfile.Edit) bool {
	for _, d := range f.cfg.Drivers {
		if checker, is := d.(expecting); is && d.Schema().Kind == kind {
			return slices.ContainsFunc(e.Settings, func(s model.Argument) bool {
				return s.Value.IsNone() && slices.Contains(checker.Expectations(), s.Name)
			})
		}
	}
	return false
}

// describe converts a mirrored context for comparison with a settings file. If the file gives no
// label, the current one stays. Secrets cannot be compared, and count as set.
func (f *Fleet) describe(a *assignment, s *site, path model.Path, c *tree.Context) *settingsfile.Context {
	visible := func(d *model.Setting) bool {
		return notLocal(d) && (d.Secret || f.sees(a.author.Principal, c, model.EntrySetting, d.Name))
	}
	out := &settingsfile.Context{
		Path: path, Kind: kindOf(c.Schema, visible), Label: c.Label, Usual: c.Label, Tags: proto.TagsOf(c.Extra), Revision: c.Version,
		Values: map[string]model.Value{}, Secrets: map[string]bool{},
	}
	implied := f.cfg.Kinds[c.Schema.Kind].Implied
	for i, v := range c.Settings {
		if name := c.Schema.Settings[i].Name; implied == nil || !implied(c, name) {
			out.Values[name] = router.Relocate(v, s.root.Below)
			if f.cfg.Router.Keeps(c, name) {
				out.Kept = append(out.Kept, name)
			}
		}
	}
	for _, d := range out.Kind.Settings {
		out.Secrets[d.Name] = d.Secret
	}
	return out
}
