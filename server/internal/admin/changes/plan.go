package changes

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/batchid"
	"banyan/model"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

// The outcomes of a step.
const (
	outcomeReady     = "ready"
	outcomeUndone    = "undone"
	outcomeUnchanged = "unchanged" // it is already as before the change
	outcomeSkipped   = "skipped"   // it is left as it is, and the other steps go ahead
	outcomeRefused   = "refused"   // nothing is undone
)

// obstacleOf says why a change can never be undone, or returns "".
func (s *Service) obstacleOf(c *change) string {
	switch {
	case c.record.Moved:
		return "a move is not undone: move it back"
	case c.record.Source == batchid.Handover:
		return "a handover is not undone: hand the device back"
	case c.TooLarge:
		return "its values were too large to keep"
	}
	if undo := s.cfg.Kinds.Declared(c.Kind).Traits.Undo; undo != model.Allowed {
		return string(undo)
	}
	if kind, known := s.cfg.Kinds[c.Kind]; c.Op == opRemove && (!known || kind.Fixed) {
		return "only the node itself makes contexts of this kind"
	}
	return ""
}

// step undoes what a batch has done to one context. In its row, the old values are the current ones,
// and the new values are those after the undo.
type step struct {
	row
	lineageKey string // the key of the context's lineage
	schema     *model.Schema
	declared   *model.Schema // of its kind, with the traits
	present    *tree.Context // nil if the context is gone

	exists  bool // after the undo
	fields  []field
	values  map[field]model.Value // after the undo, with secrets in the clear
	removal *entry                // the removal that it undoes, if it restores the context
	// restores is the ID of the device that it restores. The device gets it again, and with it all of its past.
	restores model.ContextID

	goBy             map[string]model.Typed // replacedSecrets.GoBy of the secrets that it restores
	lacking          []string               // the secrets that it does not put back
	secretsAvailable bool                   // the lacking secrets are stored, but the undo did not ask for them
}

// value returns the value that a field has after the part of the undo that is planned so far.
func (st *step) value(f field) model.Value {
	if v, changed := st.values[f]; changed || st.present == nil {
		return v
	}
	return valueOf(st.present, f)
}

func (st *step) put(f field, v model.Value) {
	if _, changed := st.values[f]; !changed {
		st.fields = append(st.fields, f)
	}
	st.values[f] = v
}

// conclude sets a step's outcome and detail, if the step is still ready.
func (st *step) conclude(outcome, format string, arguments ...any) {
	if st.Outcome == outcomeReady {
		st.Outcome = outcome
		st.Detail = fmt.Sprintf(format, arguments...)
	}
}

// planner plans an undo, by reverting a batch's changes one by one, newest first.
type planner struct {
	*viewer
	q             *query
	secrets       storedSecrets
	steps         []*step
	stepByLineage map[*lineage]*step
	later         map[string][]*change // by lineage key: the newer changes that stay in effect
	removed       map[model.Path]bool  // by the undo
	// stillGone has the contexts with tags that the batch has removed, and that the undo does not restore.
	stillGone map[model.Path]bool
	// restoredDevices has the paths at which each record has removed the devices that the undo restores.
	restoredDevices map[*record][]model.Path
}

// plan returns the steps that undo this node's part of a change or a batch, as far as the caller sees it.
func (s *Service) plan(ctx context.Context, v *viewer, q *query) ([]*step, error) {
	wanted, err := s.commitFilter(ctx, q)
	if err != nil {
		return nil, err
	}
	p := &planner{
		viewer: v, q: q, stepByLineage: map[*lineage]*step{}, later: map[string][]*change{}, removed: map[model.Path]bool{}, stillGone: map[model.Path]bool{},
		restoredDevices: map[*record][]model.Path{},
	}
	if p.secrets, err = s.readSecrets(ctx); err != nil {
		return nil, err
	}
	if err := s.scan(ctx, wanted, p.visit); err != nil {
		return nil, err
	}

	for _, st := range p.steps {
		if st.Outcome == outcomeReady {
			p.finish(st)
		}
	}
	return p.steps, nil
}

// visit handles the next older change of the log: it reverts a target, and remembers any other
// change as a possible conflict.
func (p *planner) visit(c *change) {
	var r row
	isDependant := p.wentWithRestored(c)
	isTarget := isDependant || p.selects(p.q, c)
	if isTarget {
		r, isTarget = p.rowOf(c)
		r.Dependant = isDependant
	}

	switch {
	case c.undoneBy != "": // it and its undo cancel out
		if isTarget {
			p.leaveUndone(c, r)
		}
		p.later[c.lineage.key] = slices.DeleteFunc(p.later[c.lineage.key], func(other *change) bool { return other.id == c.undoneBy })
	case !isTarget:
		if c.record.Batch == batchIn(p.q.ID) && c.Op == opRemove && !c.lineage.exists() {
			p.stillGone[c.Path] = slices.ContainsFunc(c.Items, func(it item) bool { return it.Sort == sortTag })
		}
		p.later[c.lineage.key] = append(p.later[c.lineage.key], c)
	case r.Obstacle != "":
		p.leave(r, outcomeSkipped, r.Obstacle)
	default:
		p.revert(c, r)
	}
}

// leaveUndone lists a change that has been undone, perhaps without the secrets that are now asked for.
func (p *planner) leaveUndone(c *change, r row) {
	lacksSecrets := func(other *change) bool {
		return other.id == c.undoneBy && !slices.ContainsFunc(other.Items, func(it item) bool { return it.Secret })
	}
	if p.q.WithSecrets && p.secrets.of(c) != nil && slices.ContainsFunc(p.later[c.lineage.key], lacksSecrets) {
		p.leave(r, outcomeRefused, "it was undone without its secrets: undo "+batchIn(c.undoneBy)+" first, and then repeat this")
		return
	}
	p.leave(r, outcomeUnchanged, "it was already undone by "+c.undoneBy)
}

// leave lists a change that stays as it is.
func (p *planner) leave(r row, outcome, detail string) {
	r.Outcome = outcome
	r.Detail = detail
	r.Undoes = []string{r.ID}
	r.Items = nil
	p.steps = append(p.steps, &step{row: r})
}

func (p *planner) stepOf(c *change, r row) *step {
	st := p.stepByLineage[c.lineage]
	if st == nil {
		r.Outcome = outcomeReady
		r.Undoes = nil
		r.Items = nil
		st = &step{row: r, lineageKey: c.lineage.key, schema: p.schemaOf(c), declared: p.cfg.Kinds.Declared(c.Kind), exists: c.lineage.exists(), values: map[field]model.Value{}}
		if st.exists {
			st.present = &c.lineage.context
		}
		p.stepByLineage[c.lineage] = st
		p.steps = append(p.steps, st)
	}
	st.Undoes = append(st.Undoes, c.id)
	return st
}

// revert adds the reversal of a change to the step for its context, or refuses that step.
func (p *planner) revert(c *change, r row) {
	st := p.stepOf(c, r)
	if c.record.Enforced && !p.passedOrigin(c) {
		st.conclude(outcomeRefused, "a fleet assignment of %s enforces it: change that assignment", originOf(c))
	}

	switch {
	case c.Op == opCreate:
		p.revertCreation(c, st)
		return
	case c.Op == opSet && !st.exists:
		st.conclude(outcomeRefused, "it has been removed since%s", p.blame(p.later[c.lineage.key]))
		return
	case c.Op == opRemove && st.exists:
		return
	case c.Op == opRemove:
		st.exists, st.removal = true, c.entry
		if p.cfg.Kinds.IsDevice(c.Kind) {
			st.restores = p.idOf(c.Context)
			p.restoredDevices[c.record] = append(p.restoredDevices[c.record], c.Path)
		}
	}

	for _, it := range c.Items {
		at := slices.IndexFunc(r.Items, func(shown item) bool { return shown.field == it.field })
		switch {
		case it.Secret:
			p.revertSecret(c, st, &it, at >= 0)
		case at < 0 || !r.Items[at].Old.Equal(it.Old.Value):
			st.conclude(outcomeRefused, "it has a setting, or refers to a context, that you may not see")
		case c.Op == opSet && p.hasChanged(st, &it):
			st.conclude(outcomeRefused, "%s has been changed since%s", it.title(), p.blame(p.laterChangesOf(c.lineage, it.field)))
		default:
			st.put(it.field, router.Relocate(it.Old.Value, c.lineage.relocate))
		}
	}
}

// wentWithRestored reports whether a change has removed an override together with a device that the undo restores.
func (p *planner) wentWithRestored(c *change) bool {
	if c.Op != opRemove || c.Kind != access.KindOverride {
		return false
	}
	subject, _ := p.subjectsOf(c)
	return subject != nil && slices.ContainsFunc(p.restoredDevices[c.record], func(device model.Path) bool {
		return slices.ContainsFunc(subject.Patterns, func(target model.Pattern) bool { return device.Contains(target.Prefix()) })
	})
}

// originOf returns the node of the user who has made a change over a link.
func originOf(c *change) string {
	person, _, _ := strings.Cut(c.record.Who, ",")
	_, node, _ := strings.Cut(person, "@")
	return node
}

// passedOrigin reports whether the request has passed through the node that made a change. That node
// has then checked whether its assignment still enforces the change.
func (p *planner) passedOrigin(c *change) bool {
	return slices.ContainsFunc(p.who.Chain.Hops, func(hop access.Hop) bool { return hop.Node == originOf(c) })
}

// hasChanged reports whether a field has neither the value that a change gave it nor the one before.
func (p *planner) hasChanged(st *step, it *item) bool {
	now := effective(st.schema, it.field, st.value(it.field))
	return !now.Equal(effective(st.schema, it.field, it.New.Value)) && !now.Equal(effective(st.schema, it.field, it.Old.Value))
}

// laterChangesOf returns the later changes of one field.
func (p *planner) laterChangesOf(l *lineage, f field) []*change {
	return slices.DeleteFunc(slices.Clone(p.later[l.key]), func(c *change) bool {
		return c.Op != opSet || !slices.ContainsFunc(c.Items, func(it item) bool { return it.field == f })
	})
}

// blame names the newest of some later changes that the caller may see, as the end of a sentence.
func (p *planner) blame(later []*change) string {
	for _, c := range later {
		if _, visible := p.rowOf(c); visible {
			return fmt.Sprintf(", by %s (change %s)", c.record.Who, c.id)
		}
	}
	return ""
}

func (p *planner) revertCreation(c *change, st *step) {
	if !st.exists {
		return
	}
	st.exists, p.removed[st.Path] = false, true
	if later := p.later[c.lineage.key]; len(later) > 0 {
		st.conclude(outcomeRefused, "it has been changed since%s", p.blame(later))
	}
	if st.present == nil {
		return
	}

	var later []*change
	hasChildren := false
	p.cfg.Tree.Walk(st.Path, nil, func(below *tree.Context) bool {
		if below.Path != st.Path && !p.isRemovedWith(below.Path, st.Path) {
			later = append(later, p.later[keyOf(below.ID)]...)
			hasChildren = true
		}
		return true
	})
	switch {
	case len(later) > 0:
		st.conclude(outcomeRefused, "something below it has been added or changed since%s", p.blame(later))
	case hasChildren && !p.cfg.Kinds[st.Kind].Whole: // it was created above them, and removing it would remove them too
		st.exists, p.removed[st.Path] = true, false
		st.Notes = append(st.Notes, "it stays, because older contexts are below it")
		for _, it := range c.Items {
			if it.Sort != "" {
				st.put(it.field, model.Value{})
			}
		}
	}
}

// isRemovedWith reports whether the undo removes a path by a step for something below root.
func (p *planner) isRemovedWith(path, root model.Path) bool {
	for ; path != root && !path.IsRoot(); path = path.Parent() {
		if p.removed[path] {
			return true
		}
	}
	return false
}

func (p *planner) revertSecret(c *change, st *step, it *item, isVisible bool) {
	stored := p.secrets.of(c)
	setsIt := it.Old.IsNone() || p.q.WithSecrets && stored != nil
	switch later := p.laterChangesOf(c.lineage, it.field); {
	case !isVisible && setsIt:
		st.conclude(outcomeRefused, "it has a secret, which crosses a link only if each export on the way has `secrets: true`")
	case c.Op == opSet && len(later) > 0:
		st.conclude(outcomeRefused, "a secret of it has been changed since%s", p.blame(later))
	case it.Old.IsNone():
		st.put(it.field, model.Value{})
	case !p.q.WithSecrets:
		st.lacking = append(st.lacking, it.Name)
		st.secretsAvailable = stored != nil && isVisible
	default:
		secret := p.decryptSecret(c, stored, it.Name)
		if secret.IsNone() {
			st.lacking = append(st.lacking, it.Name)
			return
		}
		st.put(it.field, secret)
		st.goBy = stored.GoBy
	}
}
