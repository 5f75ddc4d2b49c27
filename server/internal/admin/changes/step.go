package changes

import (
	"maps"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
)

var enabled = field{Name: "enabled"}

// finish turns what a step has collected into its operation and its items.
func (p *planner) finish(st *step) {
	switch {
	case st.present == nil && !st.exists:
		st.conclude(outcomeUnchanged, "it is already gone")
		return
	case !st.exists:
		st.Op, st.Lifts = opRemove, liftedByRemoval(st)
		p.noteLeftAtSites(st)
		return
	case st.present == nil:
		st.Op = opCreate
		if _, taken := p.cfg.Tree.Lookup(st.Path); taken && !p.removed[st.Path] {
			st.conclude(outcomeRefused, "another context has its path now: move or remove that first")
		}
	default:
		st.Op = opSet
	}

	p.checkSecrets(st)
	if st.canCommand() && st.changesBehaviour() && st.isEnabled() {
		st.put(enabled, model.Bool(false))
		st.Notes = append(st.Notes, "it is left disabled, because it can command equipment: check it, and then enable it")
	}

	st.Items = st.items()
	if st.Op == opSet && len(st.Items) == 0 {
		if len(st.Notes) > 0 {
			st.conclude(outcomeSkipped, "%s", st.Notes[0])
			st.Notes = nil
		}
		st.conclude(outcomeUnchanged, "it is already as it was before")
	}
	st.Lifts = lifted(st)
	p.noteMissing(st)
	p.noteLeftAtSites(st)
	if st.Op == opCreate {
		p.noteRestored(st)
	}
}

func (st *step) isEnabled() bool { return effective(st.schema, enabled, st.value(enabled)).Bool() }

// items lists the fields that the step changes. It shows no secret.
func (st *step) items() (items []item) {
	for _, f := range st.fields {
		before, after := model.Value{}, st.values[f]
		if st.present != nil {
			before = valueOf(st.present, f)
		}
		switch {
		case f.Sort == "" && st.schema.SettingIndex(f.Name) >= 0 && isSecret(st.schema, f.Name):
			items = append(items, secretItem(f.Name, st.present != nil, !after.IsNone()))
		case !before.Equal(after):
			it := itemOf(f, before, after)
			it.Default.Value = defaultOf(st.schema, f)
			items = append(items, it)
		}
	}
	return items
}

// checkSecrets applies the rules for the secrets that a step puts back, or lacks.
func (p *planner) checkSecrets(st *step) {
	context := access.Entity{Path: st.Path, Kind: st.Kind}
	isTrusted := p.who.Link == "" && p.has(context, model.RightAdminister)
	for _, name := range slices.Sorted(maps.Keys(st.goBy)) {
		f, before := field{Name: name}, st.goBy[name].Value
		switch {
		case name == runas.SettingAuthor:
			if before.Text() != p.who.Chain.String() {
				st.conclude(outcomeRefused, "its secrets were set by another user, so only that user can put them back")
			}
		case !isTrusted && !effective(st.schema, f, st.value(f)).Equal(before):
			st.conclude(outcomeRefused, "its secrets would go to another destination than before, which only an administrator of its node may decide")
		}
	}
	if len(st.lacking) == 0 {
		return
	}

	changesMore := st.Op == opCreate || len(st.items()) > 0
	switch {
	case !changesMore && st.secretsAvailable:
		st.conclude(outcomeRefused, "the change has replaced a secret, which is put back only with --with-secrets")
	case !changesMore:
		st.conclude(outcomeSkipped, "the secret that it replaced is not kept: set it again")
	case st.schema.SettingIndex(enabled.Name) < 0:
		st.Notes = append(st.Notes, "it comes back without its former secrets: set them")
	default:
		st.put(enabled, model.Bool(false))
		st.Notes = append(st.Notes, "it comes back disabled, without its former secrets: set them, and then enable it")
	}
	if changesMore && st.secretsAvailable {
		st.Notes = append(st.Notes, "they are still kept, but come back only if the undo asks for secrets")
	}
}

// noteMissing adds a note if a step restores a reference to a context that is gone.
func (p *planner) noteMissing(st *step) {
	for _, it := range st.Items {
		if form, holdsPaths := references.FormOf(st.declared, it.Name); holdsPaths && it.Sort == "" {
			if path := form.Missing(it.New.Text(), p.willExist); path != "" {
				st.Notes = append(st.Notes, it.Name+" names "+path+", which does not exist now")
			}
		}
		to, isRef := it.New.Ref()
		if _, there := p.cfg.Tree.Lookup(to.Path); !isRef || there {
			continue
		}
		if !slices.ContainsFunc(p.steps, func(other *step) bool { return other.exists && other.Path == to.Path }) {
			st.Notes = append(st.Notes, it.Name+" refers to a context that no longer exists")
		}
	}
}

// willExist reports whether a context that the caller sees is at or below a path after the undo.
func (p *planner) willExist(path model.Path) bool {
	return p.seesContext(path) || slices.ContainsFunc(p.steps, func(other *step) bool { return other.exists && path.Contains(other.Path) })
}

// editOf returns the edit for a step's row. value gives what each item is set to.
func editOf(r *row, value func(*item) model.Value) router.Edit {
	ops := map[string]controller.Op{opCreate: controller.OpCreate, opSet: controller.OpSet, opRemove: controller.OpRemove}
	e := router.Edit{Op: ops[r.Op], Path: r.Path}
	if r.Op == opCreate {
		e.Kind = r.Kind
	}

	for i := range r.Items {
		it := &r.Items[i]
		switch v := value(it); it.Sort {
		case "":
			e.Settings = append(e.Settings, model.Argument{Name: it.Name, Value: v})
		case sortLabel:
			e.Label = new(v.Text())
		case sortPosition:
			position, _ := model.ParseLocation(v.Text()) // a stored one is valid, and no text is no position
			e.Location = &position
		case sortTag:
			if e.Tags == nil {
				e.Tags = model.Tags{}
			}
			e.Tags[it.Name] = v.Text()
		}
	}
	return e
}

// edit returns the edit that the owner makes, with secrets in the clear.
func (st *step) edit() router.Edit {
	e := editOf(&st.row, func(it *item) model.Value { return st.values[it.field] })
	e.Undo, e.StandIns = st, st.placeholders()
	if st.Op == opCreate {
		e.Restores = st.restores
	}
	if st.present != nil {
		e.Expected = st.present.Version
	}
	return e
}
