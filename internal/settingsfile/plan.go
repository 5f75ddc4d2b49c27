package settingsfile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"banyan/internal/picture"
	"banyan/internal/text/secrettext"
	"banyan/internal/text/tenantpath"
	"banyan/internal/text/yamlfile"
	"banyan/model"
)

// Options controls planning.
type Options struct {
	// Secret returns a secret's value by its name in the file. It may be nil.
	Secret func(name string) (string, bool)
	// RenewSecrets overwrites secrets that are already set, if Secret has a value for them.
	RenewSecrets bool
	// RenewMasked sets a setting that may be as in the file, but whose present value has a masked secret.
	RenewMasked bool
	// Prune removes the contexts below the file's path that a file could define but this one does
	// not.
	Prune bool
	// AllowEmptyLists accepts a plan that has EmptyLists, which is otherwise refused.
	AllowEmptyLists bool
	// Leave reports whether a setting or a tag that the file omits from an existing context keeps its
	// value. The name is as in Names. If Leave is nil, they are all reset.
	Leave func(path model.Path, name string) bool
	// WriteOnlySecrets means that the state does not say which secrets are set. They are then set and
	// removed only with RenewSecrets, and each needs its value.
	WriteOnlySecrets bool
	// SkipWithoutKind ignores an entry that has no kind if its context is missing, instead of refusing it.
	SkipWithoutKind bool
	// ForOtherNode means that the state's kinds stand in for those of a node that may have other defaults.
	// That is assumed for any context below a mount.
	ForOtherNode bool
	// Migrations returns what has become of a kind's settings since the file was written. It may be nil.
	Migrations func(kind string) []Migration
	// DryRun returns a node's refusals of a batch, which it must not apply. It is called only for a file
	// that HasBadRows, to report the other rows in the same attempt. It may be nil.
	DryRun func(*Batch) []*model.Error
}

// Op is the type of an edit.
type Op uint8

// Types of edit.
const (
	Create Op = iota + 1
	Change
	Remove
)

// String returns the operation's name.
func (o Op) String() string { return [...]string{"", "create", "change", "remove"}[o] }

// Edit is one planned change.
type Edit struct {
	Op       Op
	Path     model.Path
	Kind     string           // for a creation
	Label    *string          // the new label, if it changes
	Tags     model.Tags       // to be set; an empty value removes one
	Settings []model.Argument // in name order; an empty value restores the default
	Expected model.Revision   // the current revision, for a change or removal
	Secrets  []string         // names of the secret settings among Settings
	Owner    string           // as in Context

	at      place            // the context's position in the file; zero for a removal
	places  map[string]place // the positions of its settings
	changes []difference
	skipped bool // an optional secret has no value

	compared *Context // the state that the edit was planned against, for a change or removal
}

// Place returns the file position of a setting, or else of the context. It returns false if the
// context is not in the file.
func (e *Edit) Place(setting string) (yamlfile.Problem, bool) {
	at, ok := e.places[setting]
	if !ok {
		at = e.at
	}
	return yamlfile.Problem{File: at.file, Line: at.Line, Column: at.Column}, at.file != ""
}

// Batch is the edits that one owner applies atomically.
type Batch struct {
	Owner string
	Edits []*Edit
}

// Plan is the set of edits that make a node match a file.
type Plan struct {
	Scope   model.Path // of the file
	Batches []Batch    // the local node's batch comes first
	Kept    int        // secrets that the file names but that are left unchanged
	// Unchecked are the kept secrets of mounted contexts that may in fact be unset.
	Unchecked []model.Address
	// Masked are the settings that are left unchanged, although their masked secrets may differ from the file.
	Masked []model.Address
	// Unpruned are the other owners of the file's contexts, if it is pruned. Pruning covers only the
	// owner of Scope.
	Unpruned []string
	// EmptyLists names the spreadsheets without rows, if pruning removes anything. An empty spreadsheet
	// may be the result of a failed export.
	EmptyLists []string
	// Secrets has the names of the secrets that the file refers to, and whether an edit sets each.
	Secrets map[string]bool
	// WithoutSecrets are the contexts that have optional secrets, and are created without any secret.
	WithoutSecrets []model.Path

	node string
	file string
}

// Empty reports whether there is nothing to do.
func (p *Plan) Empty() bool { return len(p.Batches) == 0 }

// Edits returns the number of edits.
func (p *Plan) Edits() int {
	n := 0
	for _, b := range p.Batches {
		n += len(b.Edits)
	}
	return n
}

// planner makes a plan.
type planner struct {
	*File
	state    *State
	options  Options
	plan     *Plan
	edits    []*Edit
	owner    string              // the owner of the file's scope
	removing map[model.Path]bool // contexts to be removed
}

// Plan compares the file with a node's state. If there are problems, it returns no plan, and an
// error that lists them with their positions. Call it only once per File.
func (f *File) Plan(state *State, options Options) (*Plan, error) {
	p := &planner{File: f, state: state, options: options, plan: &Plan{Scope: f.Scope, Secrets: map[string]bool{}, node: state.Node, file: f.Name}}
	p.owner = state.OwnerOf(f.Scope)
	p.removing = map[model.Path]bool{}
	for _, w := range f.desired {
		p.context(w)
	}
	if f.HasBadRows() {
		p.addRefusedRows()
	} else if options.Prune {
		p.prune()
	}
	if err := f.problems.err(); err != nil {
		return nil, err
	}
	p.sort()
	return p.plan, nil
}

// addRefusedRows reports the rows that a node refuses as invalid. The edits are incomplete, so it ignores
// other refusals, and those of a row that already has a problem.
func (p *planner) addRefusedRows() {
	if p.options.DryRun == nil {
		return
	}
	p.sort()
	for _, b := range p.plan.Batches {
		for _, refused := range p.options.DryRun(&b) {
			if refused.Kind != model.KindInvalid || refused.Edit < 1 || refused.Edit > len(b.Edits) {
				continue
			}
			row := b.Edits[refused.Edit-1]
			at := cmp.Or(row.places[refused.Name], row.at)
			if isListed := at.file != "" && at.file != p.Name; isListed && !p.problems.hasLine(at) {
				cause := model.Error{Path: row.Path, Name: refused.Name, Detail: refused.Detail, Err: refused.Err}
				p.problems.add(at, cmp.Or(refused.Remedy, "correct the row"), "%v", &cause)
			}
		}
	}
}

// context plans the edit, if any, that gives one context its desired state.
func (p *planner) context(w *desiredContext) {
	existing := p.state.Contexts[w.path]
	if existing == nil && !w.kind.given && p.options.SkipWithoutKind {
		return
	}
	if p.replaced(w, existing) {
		p.remove(existing)
		existing = nil
	}
	kind := p.kindOf(w, existing)
	if kind == nil {
		return
	}
	e := &Edit{Op: Change, Path: w.path, Owner: p.state.OwnerOf(w.path), at: w.at, places: map[string]place{}}
	if p.options.Prune && e.Owner != p.owner && !slices.Contains(p.plan.Unpruned, e.Owner) {
		p.plan.Unpruned = append(p.plan.Unpruned, e.Owner)
	}
	if existing == nil {
		e.Op, e.Kind = Create, kind.Name
		e.changes = append(e.changes, difference{name: "kind", after: scalarText(kind.Name, false)})
	} else {
		e.Expected, e.compared = existing.Revision, existing
	}
	p.label(w, existing, e)
	p.tags(w, existing, e)
	p.settings(w, existing, kind, e)
	if e.Op == Create && e.skipped && len(e.Secrets) == 0 {
		p.plan.WithoutSecrets = append(p.plan.WithoutSecrets, e.Path)
	}
	differs := e.Label != nil || len(e.Tags) > 0 || len(e.Settings) > 0
	if e.Op == Create || differs {
		p.edits = append(p.edits, e)
	}
}

// kindOf returns a context's existing or desired kind, or nil after reporting a problem.
func (p *planner) kindOf(w *desiredContext, existing *Context) *Kind {
	name, at, ok := p.expand(w.kind.value, w.kind.at, w.instance)
	if !ok {
		return nil
	}
	if existing != nil {
		switch {
		case existing.Found:
			p.problems.add(w.at, "take it out of the file", "%s was discovered by a device or is part of its parent, and has no settings of its own", w.path)
		case w.kind.given && name != existing.Kind.Name:
			p.problems.add(at, fmt.Sprintf("write kind: %s, or have it replaced with --prune", existing.Kind.Name),
				"%s is a %s, and a context's kind cannot be changed", w.path, existing.Kind.Name)
		default:
			return existing.Kind
		}
		return nil
	}
	kind := p.state.Kinds[name]
	switch {
	case !w.kind.given:
		p.problems.add(w.at, "add `kind:`; `kind: folder` makes a folder for other contexts", "%s is to be created, and has no kind", w.path)
	case kind == nil:
		p.problems.add(at, yamlfile.DidYouMean(name, p.creatable()), "there is no kind %q", name)
	case !kind.Creatable:
		p.problems.add(at, "links come with `banyan invite` and `banyan join`, tokens with `banyan tokens add`", "a %s is made by the node itself", name)
	default:
		return kind
	}
	return nil
}

func (p *planner) creatable() []string {
	var names []string
	for name, kind := range p.state.Kinds {
		if kind.Creatable {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func (p *planner) label(w *desiredContext, existing *Context, e *Edit) {
	wantedLabel, _, ok := p.expand(w.label.value, w.label.at, w.instance)
	if !ok {
		return
	}
	current := ""
	if existing != nil {
		current = existing.Label
		if !w.label.given {
			wantedLabel = existing.Usual
		}
	}
	if wantedLabel == current {
		return
	}
	e.Label = &wantedLabel
	change := difference{name: "label", after: scalarText(wantedLabel, false)}
	if existing != nil {
		change.before = scalarText(current, false)
	}
	e.changes = append(e.changes, change)
}

// unknownSetting reports a setting that the context's kind lacks, with the likely reason.
func (p *planner) unknownSetting(existing *Context, kind *Kind, given field) {
	if existing != nil && slices.ContainsFunc(p.state.hiddenSecrets(existing), func(s Setting) bool { return s.Name == given.name }) {
		p.problems.add(given.at, "on each provider, run `banyan set /exports/NAME:secrets true`",
			"%s is a secret setting, which crosses a link only if each export on the way has `secrets: true`", given.name)
		return
	}
	p.problems.add(given.at, yamlfile.DidYouMean(given.name, kind.names()), "the kind %s has no setting %q", kind.Name, given.name)
}

// settings compares every setting of the kind with the file. Settings that the file omits get their
// defaults.
func (p *planner) settings(w *desiredContext, existing *Context, kind *Kind, e *Edit) {
	given := map[string]field{}
	fields, pins := p.migrate(w, kind, existing == nil)
	for _, s := range fields {
		if kind.setting(s.name) == nil && !p.omitsOptional(w, s) {
			p.unknownSetting(existing, kind, s)
		}
		given[s.name] = s
		e.places[s.name] = w.instance.placeOf(s.value, s.at)
	}
	for _, name := range slices.Sorted(maps.Keys(settingsOf(kind))) {
		s := kind.setting(name)
		what, isGiven := given[name]
		if !isGiven && p.leaves(existing, name) {
			continue
		}
		if s.Secret {
			if isGiven {
				p.secret(w, existing, s, what, e)
			}
			continue
		}
		v := pins[name]
		if isGiven {
			var ok bool
			if v, ok = (valueParser{p.File, w.instance}).value(what.value, s); !ok {
				continue
			}
		} else if existing.keeps(name) {
			continue
		} else if existing != nil && refersToHidden(existing.value(s)) {
			continue // an exported file lacks it, and the caller could not set it again
		} else if kind.Name == kindUser && (name == "quiet_hours" || name == "timezone") {
			continue // users set these themselves
		}

		mayHaveOtherDefault := existing == nil && (e.Owner != "" || p.options.ForOtherNode)
		if mayHaveOtherDefault && !v.IsNone() && v.Equal(s.Default) {
			e.Settings = append(e.Settings, model.Argument{Name: name, Value: v})
		}
		p.compare(existing, s, v, e)
	}
}

func settingsOf(kind *Kind) map[string]bool {
	names := make(map[string]bool, len(kind.Settings))
	for i := range kind.Settings {
		names[kind.Settings[i].Name] = true
	}
	return names
}

// compare adds a setting to the edit if its desired value v differs from the current one.
func (p *planner) compare(existing *Context, s *Setting, v model.Value, e *Edit) {
	if v.Equal(s.Default) {
		v = model.Value{}
	}
	effective, before := v, s.Default
	if v.IsNone() {
		effective = s.Default
	}
	if existing != nil {
		before = existing.value(s)
	}
	if effective.Equal(before) || existing != nil && isStoredAs(existing, s, effective, before) {
		return
	}
	if existing != nil && p.leavesMasked(existing, s, effective, before) {
		return
	}
	if existing.keeps(s.Name) { // the node ignores a reset
		if v = effective; v.IsNone() {
			return
		}
	}
	e.Settings = append(e.Settings, model.Argument{Name: s.Name, Value: v})
	at := secrettext.Place{Kind: e.Kind, Setting: s.Name}
	if existing != nil {
		at = existing.placeOf(s)
	}
	change := difference{name: s.Name, after: valueText(at.Masked(effective), s)}
	if existing != nil {
		change.before = valueText(at.Masked(before), s)
	}
	e.changes = append(e.changes, change)
}

// isStoredAs reports whether the node would normalize v to the stored value, as it does with SVG
// and with the paths in a tenant's settings.
func isStoredAs(c *Context, s *Setting, v, stored model.Value) bool {
	if home, inside := tenantpath.HomeOf(c.Path); inside && s.Type != model.TypeBytes {
		atOwner := model.MustPath("/tenants/" + home.Base())
		switch {
		case s.Type == model.TypeRef:
			atOwner = home
		case c.Kind.Name == kindStatusPage: // it names devices as the front node does
			stored = tenantpath.Resolve(stored, atOwner)
		}
		return tenantpath.Resolve(v, atOwner).Equal(stored)
	}
	if c.Kind.Name != picture.Kind || s.Name != picture.Setting {
		return false
	}
	clean, err := picture.Stored(v.Bytes())
	return err == nil && model.Bytes(clean).Equal(stored)
}

// secretValue looks a secret up by its name in the file.
func (p *planner) secretValue(name string) (string, bool) {
	if name == "" || p.options.Secret == nil {
		return "", false
	}
	return p.options.Secret(name)
}

// omitsOptional reports whether a setting is an optional secret without a value. The kind need not
// have it: an export may hide it, or the owner may be older.
func (p *planner) omitsOptional(w *desiredContext, given field) bool {
	r := valueParser{p.File, w.instance}
	if _, optional := referenceParts(r.reader.Resolve(given.value)); optional == nil {
		return false
	}
	ref, ok := r.reference(given.value, given.name)
	_, known := p.secretValue(ref.name)
	return ok && ref.optional && !known
}

// secret plans a secret setting. It is set only if it is unset or being renewed.
func (p *planner) secret(w *desiredContext, existing *Context, s *Setting, what field, e *Edit) {
	ref, ok := (valueParser{p.File, w.instance}).reference(what.value, s.Name)
	if !ok {
		return
	}
	name := ref.name
	value, known := p.secretValue(name)
	if ref.optional && !known {
		e.skipped = true
		return
	}
	if _, noted := p.plan.Secrets[name]; !noted && name != "" {
		p.plan.Secrets[name] = false
	}

	set, checked := false, true
	if existing != nil {
		set, checked = existing.secretSet(s.Name)
	}
	set = set || !checked // replacing a secret unasked would be worse than leaving one out
	keep := func() {
		p.plan.Kept++
		if !checked && name != "" {
			p.plan.Unchecked = append(p.plan.Unchecked, model.Address{Path: w.path, Name: s.Name})
		}
	}

	if ref.unset {
		if set && (p.options.RenewSecrets || !p.options.WriteOnlySecrets) {
			e.Settings = append(e.Settings, model.Argument{Name: s.Name})
			e.Secrets = append(e.Secrets, s.Name)
			e.changes = append(e.changes, difference{name: s.Name, after: "secret removed"})
		}
		return
	}
	if name == "" || set && !p.options.RenewSecrets {
		keep()
		return
	}
	if !known {
		if set && !p.options.WriteOnlySecrets {
			keep()
			return
		}
		p.problems.add(p.here(what.value), "give it with --secrets FILE, or in the environment as "+Variable(name), "the secret %s is not known", name)
		return
	}
	v, err := parse(s.Type, value)
	if err != nil { // err may contain the secret
		p.problems.add(p.here(what.value), remedies[s.Type], "the secret %s is not a valid %s", name, s.Type)
		return
	}
	e.Settings = append(e.Settings, model.Argument{Name: s.Name, Value: v})
	e.Secrets = append(e.Secrets, s.Name)
	e.changes = append(e.changes, difference{name: s.Name, after: "secret set"})
	p.plan.Secrets[name] = true
}
