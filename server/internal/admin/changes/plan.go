package changes

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/batchid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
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

// neverUndone has the kinds that say who gets in, or what leaves the node. Changing them back takes a
// decision of its own.
var neverUndone = map[string][]string{
	"changes to users, roles, tokens and sign-in are not undone": {
		controller.KindUser, controller.KindRole, controller.KindForeign, controller.KindToken, "oidc", "ldap",
	},
	"changes to links, exports and mounts are not undone": {controller.KindLink, controller.KindLinks, controller.KindExport, controller.KindMount},
	"changes to tenants are not undone":                   {isolation.Kind, isolation.KindUsers, "tenant-probe"},
	"changes to /system are not undone":                   {controller.KindNode},
	"an undo publishes nothing":                           {"display", isolation.KindStatusPage, isolation.KindStatusNotice},
}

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
	for reason, kinds := range neverUndone {
		if slices.Contains(kinds, c.Kind) {
			return reason
		}
	}
	if kind, known := s.cfg.Kinds[c.Kind]; c.Op == opRemove && (!known || kind.Fixed) {
		return "only the node itself makes contexts of this kind"
	}
	return ""
}

// step takes back what a batch has done to one context. Its row has the present values as the old ones.
type step struct {
	row
	line    string
	schema  *model.Schema
	present *tree.Context // nil if the context is gone

	exists  bool // after the undo
	fields  []field
	values  map[field]model.Value // after the undo, with secrets in the clear
	removal *entry                // that it takes back, if it restores the context

	goBy        map[string]model.Typed // of the secrets that it puts back
	lacking     []string               // the secrets that it does not put back
	keptSecrets bool                   // it lacks them only because nobody asked for them
}

// value returns a field as the undo leaves it so far.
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

// end gives a step another outcome than ready, unless it has one.
func (st *step) end(outcome, format string, arguments ...any) {
	if st.Outcome == outcomeReady {
		st.Outcome, st.Detail = outcome, fmt.Sprintf(format, arguments...)
	}
}

// planner works out an undo, by taking a batch's changes back one by one, newest first.
type planner struct {
	*sight
	q       *query
	secrets keptSecrets
	steps   []*step
	ofLine  map[*line]*step
	later   map[string][]*change // by line, those that are newer than the one at hand, and stand
	removed map[model.Path]bool  // by the undo
	// stillGone has the contexts with tags that the batch has removed, and that the undo does not restore.
	stillGone map[model.Path]bool
}

// plan returns the steps that undo this node's part of a change or a batch, as far as the caller sees it.
func (s *Service) plan(ctx context.Context, v *sight, q *query) ([]*step, error) {
	wanted, err := s.wantedBy(ctx, q)
	if err != nil {
		return nil, err
	}
	p := &planner{sight: v, q: q, ofLine: map[*line]*step{}, later: map[string][]*change{}, removed: map[model.Path]bool{}, stillGone: map[model.Path]bool{}}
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

func (p *planner) visit(c *change) {
	var r row
	isTarget := p.selects(p.q, c)
	if isTarget {
		r, isTarget = p.rowOf(c)
	}

	switch {
	case c.undoneBy != "": // it and its undo cancel out
		if isTarget {
			p.leaveUndone(c, r)
		}
		p.later[c.line.key] = slices.DeleteFunc(p.later[c.line.key], func(other *change) bool { return other.id == c.undoneBy })
	case !isTarget:
		if c.record.Batch == batchIn(p.q.ID) && c.Op == opRemove && !c.line.exists() {
			p.stillGone[c.Path] = slices.ContainsFunc(c.Items, func(it item) bool { return it.Sort == sortTag })
		}
		p.later[c.line.key] = append(p.later[c.line.key], c)
	case r.Obstacle != "":
		p.leave(r, outcomeSkipped, r.Obstacle)
	default:
		p.takeBack(c, r)
	}
}

// leaveUndone lists a change that has been undone, perhaps without the secrets that are now asked for.
func (p *planner) leaveUndone(c *change, r row) {
	lacksSecrets := func(other *change) bool {
		return other.id == c.undoneBy && !slices.ContainsFunc(other.Items, func(it item) bool { return it.Secret })
	}
	if p.q.WithSecrets && p.secrets.of(c) != nil && slices.ContainsFunc(p.later[c.line.key], lacksSecrets) {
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
	st := p.ofLine[c.line]
	if st == nil {
		r.Outcome, r.Undoes, r.Items = outcomeReady, nil, nil
		st = &step{row: r, line: c.line.key, schema: p.schemaOf(c), exists: c.line.exists(), values: map[field]model.Value{}}
		if st.exists {
			st.present = &c.line.context
		}
		p.ofLine[c.line], p.steps = st, append(p.steps, st)
	}
	st.Undoes = append(st.Undoes, c.id)
	return st
}

func (p *planner) takeBack(c *change, r row) {
	st := p.stepOf(c, r)
	if c.record.Enforced && !p.camePast(c) {
		st.end(outcomeRefused, "a fleet assignment of %s enforces it: change that assignment", originOf(c))
	}

	switch {
	case c.Op == opCreate:
		p.takeBackCreation(c, st)
		return
	case c.Op == opSet && !st.exists:
		st.end(outcomeRefused, "it has been removed since%s", p.blame(p.later[c.line.key]))
		return
	case c.Op == opRemove && st.exists:
		return
	case c.Op == opRemove:
		st.exists, st.removal = true, c.entry
	}

	for _, it := range c.Items {
		at := slices.IndexFunc(r.Items, func(shown item) bool { return shown.field == it.field })
		switch {
		case it.Secret:
			p.takeBackSecret(c, st, &it, at >= 0)
		case at < 0 || !r.Items[at].Old.Equal(it.Old.Value):
			st.end(outcomeRefused, "it has a setting, or refers to a context, that you may not see")
		case c.Op == opSet && p.hasChanged(st, &it):
			st.end(outcomeRefused, "%s has been changed since%s", it.title(), p.blame(p.touching(c.line, it.field)))
		default:
			st.put(it.field, it.Old.Value)
		}
	}
}

// originOf returns the node of the user who has made a change over a link.
func originOf(c *change) string {
	person, _, _ := strings.Cut(c.record.Who, ",")
	_, node, _ := strings.Cut(person, "@")
	return node
}

// camePast reports whether the request has passed the node that made a change. That node then knows
// whether it still enforces it.
func (p *planner) camePast(c *change) bool {
	return slices.ContainsFunc(p.who.Chain.Hops, func(hop access.Hop) bool { return hop.Node == originOf(c) })
}

// hasChanged reports whether a field has neither the value that a change gave it nor the one before.
func (p *planner) hasChanged(st *step, it *item) bool {
	now := effective(st.schema, it.field, st.value(it.field))
	return !now.Equal(effective(st.schema, it.field, it.New.Value)) && !now.Equal(effective(st.schema, it.field, it.Old.Value))
}

// touching returns the later changes of one field.
func (p *planner) touching(l *line, f field) []*change {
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

func (p *planner) takeBackCreation(c *change, st *step) {
	if !st.exists {
		return
	}
	st.exists, p.removed[st.Path] = false, true
	if later := p.later[c.line.key]; len(later) > 0 {
		st.end(outcomeRefused, "it has been changed since%s", p.blame(later))
	}
	if st.present == nil {
		return
	}

	var later []*change
	hasChildren := false
	p.cfg.Tree.Walk(st.Path, nil, func(below *tree.Context) bool {
		if below.Path != st.Path && !p.isRemovedWith(below.Path, st.Path) {
			later, hasChildren = append(later, p.later[keyOf(below.ID)]...), true
		}
		return true
	})
	switch {
	case len(later) > 0:
		st.end(outcomeRefused, "something below it has been added or changed since%s", p.blame(later))
	case hasChildren && !p.cfg.Kinds[st.Kind].Whole: // it was created above them, and cannot go without them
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

func (p *planner) takeBackSecret(c *change, st *step, it *item, isVisible bool) {
	kept := p.secrets.of(c)
	setsIt := it.Old.IsNone() || p.q.WithSecrets && kept != nil
	switch later := p.touching(c.line, it.field); {
	case !isVisible && setsIt:
		st.end(outcomeRefused, "it has a secret, which crosses a link only if each export on the way has `secrets: true`")
	case c.Op == opSet && len(later) > 0:
		st.end(outcomeRefused, "a secret of it has been changed since%s", p.blame(later))
	case it.Old.IsNone():
		st.put(it.field, model.Value{})
	case !p.q.WithSecrets:
		st.lacking, st.keptSecrets = append(st.lacking, it.Name), kept != nil && isVisible
	default:
		secret := p.open(c, kept, it.Name)
		if secret.IsNone() {
			st.lacking = append(st.lacking, it.Name)
			return
		}
		st.put(it.field, secret)
		st.goBy = kept.GoBy
	}
}
