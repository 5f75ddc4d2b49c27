package changes

import (
	"cmp"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/text/clip"
	"banyan/internal/text/secrettext"
	"banyan/model"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/references"
	"banyan/store"
	"banyan/tree"
)

// Longer values are truncated: in a list, and for one change that is asked for by its ID.
const maxListedValue, maxSingleValue = 8 << 10, 256 << 10

// viewer decides what one caller may know of changes at this node. It belongs to one goroutine.
type viewer struct {
	*Service
	who      access.Principal
	decider  *access.Decider
	sharing  *linkSharing // nil for a user of this node
	withheld model.Time   // time of the newest change that was withheld because it predates its export
}

func (s *Service) viewerFor(who access.Principal) *viewer {
	v := &viewer{Service: s, who: who, decider: s.cfg.Router.Decider()}
	if who.Link != "" {
		v.sharing = s.exports.sharingOf(who.Link)
	}
	return v
}

func (v *viewer) has(e access.Entity, need model.Right) bool {
	return v.decider.Decide(access.Question{Principal: v.who, Entity: e, Need: need}).Allowed
}

// sees reports whether the caller may see what happened to an entity in a row.
func (v *viewer) sees(e access.Entity, r *row) bool {
	if !v.has(e, model.RightView) {
		return false
	}
	if v.sharing != nil && !v.sharing.shares(e, r.Time, r.Then) {
		v.withheld = max(v.withheld, r.Time)
		return false
	}
	return true
}

// gaps returns a gap if the exports have withheld earlier changes of what the caller sees.
func (v *viewer) gaps() []gap {
	if v.withheld == 0 {
		return nil
	}
	return []gap{{Node: v.cfg.Name, Cause: causeBeforeShare}}
}

// filter removes from a row what the caller may not see, and reports whether anything is left. subject
// is nil for what is in the tree.
func (v *viewer) filter(r *row, subject *access.Subject) bool {
	context := access.Entity{Path: r.Path, Kind: r.Kind, Subject: subject}
	if !v.sees(context, r) {
		return false
	}

	all := r.Items
	r.Items = nil
	for _, it := range all {
		if v.sees(it.entity(context), r) {
			it.Old.Value = v.cfg.Router.Shown(v.who, it.Old.Value)
			it.New.Value = v.cfg.Router.Shown(v.who, it.New.Value)
			r.Items = append(r.Items, it)
		}
	}
	needsItems := r.Op == opSet || r.Op == opCommand
	return !needsItems || len(r.Items) > 0 || len(all) == 0
}

// filterRemote applies this node's rules to the answers of the nodes below.
func (v *viewer) filterRemote(a *answer, q *query) {
	var visible []row
	for _, r := range a.Rows {
		isAskedFor := q.Related || r.Dependant || containsAny(q.Paths, r.Path)
		if isAskedFor && v.filter(&r, nil) {
			v.maskSecrets(&r) // its owner may not have
			visible = append(visible, r)
		}
	}
	a.Rows = visible
	a.Gaps = slices.DeleteFunc(a.Gaps, func(g gap) bool { return !v.seesAny(g.Path) })
}

// containsAny reports whether a path is at or below one of some roots.
func containsAny(roots []model.Path, path model.Path) bool {
	return slices.ContainsFunc(roots, func(root model.Path) bool { return root.Contains(path) })
}

// seesAny reports whether the caller sees anything at or below a path, or would see what is put there.
func (v *viewer) seesAny(path model.Path) bool {
	_, exists := v.cfg.Tree.Lookup(path)
	return v.seesContext(path) || !exists && v.has(access.Entity{Path: path}, model.RightView)
}

// seesContext reports whether the caller sees a context at or below a path.
func (v *viewer) seesContext(path model.Path) (found bool) {
	mayMatch := func(at model.Path) bool { return v.decider.MayMatchBelow(v.who, at) }
	v.cfg.Tree.Walk(path, mayMatch, func(c *tree.Context) bool {
		found = v.has(access.Entity{Path: c.Path, Kind: c.Schema.Kind}, model.RightView)
		return !found
	})
	return found
}

// rowOf returns a change of this node as the caller may see it, with untruncated values, and whether it
// is visible at all.
func (v *viewer) rowOf(c *change) (row, bool) {
	r := row{
		ID: c.id, Time: c.time, Who: c.record.Who, Source: c.record.Source, Node: v.cfg.Name,
		Op: c.Op, Path: c.lineage.path, Then: c.Path, Kind: c.Kind, Items: c.Items,
		Undoes: c.Undoes, UndoneBy: c.undoneBy, Obstacle: v.obstacleOf(c),
	}
	if !v.isOfPresentTenant(c) || c.lineage.superseded && !v.has(access.EverythingBelow(r.Path.Parent()), model.RightView) {
		return r, false
	}

	// The old and the new settings may be about other contexts than the present ones.
	subject, former := v.subjectsOf(c)
	if former != nil && !v.sees(access.Entity{Path: r.Path, Kind: r.Kind, Subject: former}, &r) {
		return r, false
	}
	if subject != nil && c.lineage.exists() && !v.has(access.Entity{Path: r.Path, Kind: r.Kind}, model.RightView) {
		return r, false
	}
	if !v.filter(&r, subject) {
		return r, false
	}

	for i := range r.Items {
		if it := &r.Items[i]; !it.Secret && !c.TooLarge {
			it.Default.Value = defaultOf(v.schemaOf(c), it.field)
			it.Old.Value = v.masked(c, it.field, it.Old.Value)
			it.New.Value = v.masked(c, it.field, it.New.Value)
		}
	}
	return r, true
}

// masked hides the paths in a setting's text that the caller may not see, unless the setting still has them.
func (v *viewer) masked(c *change, f field, value model.Value) model.Value {
	form, hasPaths := references.FormOf(v.cfg.Kinds.Declared(c.Kind), f.Name)
	if !hasPaths || f.Sort != "" || value.Type() != model.TypeString {
		return value
	}
	present := ""
	if c.lineage.exists() {
		present = valueOf(&c.lineage.context, f).Text()
	}
	return model.String(form.Mask(value.Text(), func(prefix model.Path, written string) bool {
		return !strings.Contains(present, written) && !v.seesAny(prefix)
	}))
}

// isOfPresentTenant is false for a change in a tenant that has been deleted, whose name another may have.
func (s *Service) isOfPresentTenant(c *change) bool {
	if c.Tenant == "" || c.Kind == isolation.Kind && !c.lineage.superseded {
		return true
	}
	_, there := s.ownContext(s.idOf(c.Tenant))
	return there
}

// schemaOf returns the schema that a change's context has or would get, or nil.
func (s *Service) schemaOf(c *change) *model.Schema {
	if c.lineage.exists() {
		return c.lineage.context.Schema
	}
	return s.cfg.Kinds[c.Kind].Schema
}

// subjectsOf returns what a context is about according to a change, and for a set or move also what it
// was about before. Both are nil for kinds without a subject.
func (s *Service) subjectsOf(c *change) (subject, former *access.Subject) {
	schema := s.schemaOf(c)
	if schema == nil || !access.HasSubject(c.Kind) {
		return nil, nil
	}

	var before, after []store.Setting
	for _, it := range c.About {
		before = append(before, store.Setting{Name: it.Name, Value: it.Old.Value})
	}
	after = slices.Clone(before)
	for _, it := range c.Items {
		if it.Sort == "" {
			before = append(before, store.Setting{Name: it.Name, Value: it.Old.Value})
			after = append(after, store.Setting{Name: it.Name, Value: it.New.Value})
		}
	}
	read := func(settings []store.Setting) *access.Subject {
		return s.cfg.Subjects.Read(withSettings(&tree.Context{Path: c.lineage.path, Schema: schema}, settings))
	}

	switch c.Op {
	case opCreate:
		return read(after), nil
	case opRemove:
		return read(before), nil
	}
	return read(after), read(before)
}

// maskSecrets masks what looks like a secret in a row's values, for every reader. A plugin's arguments are
// also read as those of an unknown one, since it may have been another at the time.
func (s *Service) maskSecrets(r *row) {
	present := func(string) model.Value { return model.Value{} }
	if c, there := s.cfg.Tree.Lookup(r.Path); there {
		present = c.SettingNamed
	}
	given := func(name string) model.Value {
		if at := slices.IndexFunc(r.Items, func(it item) bool { return it.field == field{Name: name} }); at >= 0 {
			return model.String(cmp.Or(r.Items[at].New.Text(), r.Items[at].Old.Text()))
		}
		return present(name)
	}

	r.Items = slices.Clone(r.Items)
	for i := range r.Items {
		it := &r.Items[i]
		known, unknown := secrettext.At(r.Kind, it.Name, given), secrettext.Place{Kind: r.Kind, Setting: it.Name}
		if it.Sort != sortTag {
			it.Old.Value = unknown.Masked(known.Masked(it.Old.Value))
			it.New.Value = unknown.Masked(known.Masked(it.New.Value))
		}
	}
}

// shorten masks the secrets in a row's values, and cuts the long ones.
func (s *Service) shorten(r row, limit int) row {
	s.maskSecrets(&r)
	for i := range r.Items {
		it := &r.Items[i]
		for _, value := range []*model.Value{&it.Old.Value, &it.New.Value} {
			switch {
			case value.Size() <= limit:
			case value.Type() == model.TypeString:
				*value = model.String(clip.Marked(value.Text(), limit, "…"))
				it.Truncated = true
			default:
				*value, it.Truncated = model.Value{}, true
			}
		}
	}
	return r
}
