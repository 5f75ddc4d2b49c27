package query

import (
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/history"
	"banyan/server/internal/history/archive"
	"banyan/server/internal/tags"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/labels"
)

// The labels of every series, in alphabetical order.
const (
	labelName   = "__name__"
	labelKind   = "kind"
	labelNode   = "node"
	labelNodeID = "node_id"
	labelPath   = "path"
)

var labelNames = []string{labelName, labelKind, labelNode, labelNodeID, labelPath}

// variable is a series. It is small, because a query may select every variable of a node.
type variable struct {
	*model.Variable
	*origin
}

// origin is what the variables of one context share.
type origin struct {
	path    model.Path
	id      model.ContextID
	kind    string
	owner   tree.Hop
	mounted bool
	tags    model.Tags // and the labels that it was pushed with
}

func (e *Engine) originOf(c *tree.Context) origin {
	return origin{path: c.Path, id: c.ID, kind: c.Schema.Kind, owner: e.cfg.History.Owner(c), mounted: len(c.Route) > 0}
}

func (v *variable) address() model.Address { return model.Address{Path: v.path, Name: v.Name} }

func (v *variable) label(name string) string {
	switch name {
	case labelName:
		return v.Name
	case labelKind:
		return v.kind
	case labelNode:
		return v.owner.Name
	case labelNodeID:
		return v.owner.Node.String()
	case labelPath:
		return v.path.String()
	}
	return v.tags[name]
}

func (v *variable) labels() labels.Labels {
	pairs := make([]string, 0, 2*(len(labelNames)+len(v.tags)))
	for _, name := range labelNames {
		pairs = append(pairs, name, v.label(name))
	}
	for key, value := range v.tags {
		pairs = append(pairs, key, value)
	}
	return labels.FromStrings(pairs...)
}

func (v *variable) matches(matchers []*labels.Matcher) bool {
	for _, m := range matchers {
		if !m.Matches(v.label(m.Name)) {
			return false
		}
	}
	return true
}

// selector is the matchers of a series selector, by what they need to be decided.
type selector struct {
	name, path, context, tags []*labels.Matcher
}

func selectorOf(matchers []*labels.Matcher) (s selector) {
	for _, m := range matchers {
		switch {
		case m.Name == labelName:
			s.name = append(s.name, m)
		case m.Name == labelPath:
			s.path = append(s.path, m)
		case slices.Contains(labelNames, m.Name):
			s.context = append(s.context, m)
		default:
			s.tags = append(s.tags, m)
		}
	}
	return s
}

func matchAll(matchers []*labels.Matcher, text string) bool {
	return !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return !m.Matches(text) })
}

// only returns the one value that some matchers allow, if there is just one.
func only(matchers []*labels.Matcher) (string, bool) {
	for _, m := range matchers {
		if m.Type == labels.MatchEqual {
			return m.Value, true
		}
	}
	return "", false
}

// variablesOf returns the numeric variables of a schema whose names match.
func (s *selector) variablesOf(schema *model.Schema) (found []*model.Variable) {
	for i := range schema.Variables {
		if v := &schema.Variables[i]; archive.Numeric(v.Type) && matchAll(s.name, v.Name) {
			found = append(found, v)
		}
	}
	return found
}

// mayBePushedWith spares most pushed series the decoding of their labels.
func (s *selector) mayBePushedWith(c *tree.Context) bool {
	return !slices.ContainsFunc(s.tags, func(m *labels.Matcher) bool {
		value, found := history.PushedLabel(c, m.Name)
		return found && !m.Matches(value)
	})
}

// each visits the numeric variables that somebody may see and that match, in the order of their
// paths, until visit returns false.
func (e *Engine) each(who access.Principal, matchers []*labels.Matcher, visit func(*variable) bool) {
	type match struct {
		*origin
		candidates []*model.Variable
	}
	var found []match
	s, decider := selectorOf(matchers), e.cfg.Policies.Decider()
	reader, named := tags.NewReader(e.cfg.Tree, decider, who), map[*model.Schema][]*model.Variable{}
	for _, path := range e.index.candidates(e.cfg.Tree, &s) {
		if !matchAll(s.path, path.String()) || !decider.MayMatchBelow(who, path.Parent()) {
			continue
		}
		c, there := e.cfg.Tree.Lookup(path)
		if !there || !s.mayBePushedWith(&c) {
			continue
		}
		candidates, known := named[c.Schema]
		if !known {
			candidates = s.variablesOf(c.Schema)
			named[c.Schema] = candidates
		}
		if v := (variable{origin: new(e.originOf(&c))}); len(candidates) > 0 && v.matches(s.context) {
			if v.tags = withPushed(reader.At(path), history.PushedLabels(&c)); v.matches(s.tags) {
				found = append(found, match{v.origin, candidates})
			}
		}
	}
	slices.SortFunc(found, func(a, b match) int { return a.path.Compare(b.path) })
	var v variable
	for _, m := range slices.CompactFunc(found, func(a, b match) bool { return a.path == b.path }) {
		v.origin = m.origin
		for _, v.Variable = range m.candidates {
			entity := access.Entity{Path: v.path, Kind: v.kind, Name: v.Name, Sort: model.EntryVariable}
			if decider.Decide(access.Question{Principal: who, Entity: entity, Need: model.RightView}).Allowed && !visit(&v) {
				return
			}
		}
	}
}

// selection is a list of distinct variables. One that is mounted twice counts once, so that sums
// are right.
type selection struct {
	list []variable
	seen map[model.ContextID][]string // the names in the list
	last *origin
	old  int // how many names of the last origin's context an earlier origin added
}

func (s *selection) add(v *variable) {
	if s.seen == nil {
		s.seen = map[model.ContextID][]string{}
	}
	names := s.seen[v.id]
	if v.origin != s.last {
		s.last, s.old = v.origin, len(names)
	}
	if v.id.IsZero() || !slices.Contains(names[:s.old], v.Name) {
		s.list, s.seen[v.id] = append(s.list, *v), append(names, v.Name)
	}
}

func errTooManySeries(limit int) error {
	if limit > MaxSeries {
		return model.Errorf(model.KindExhausted, "the query selects more than %d series: narrow it by node, kind or path", maxAggregated)
	}
	return model.Errorf(model.KindExhausted, "the query selects more than %d series: narrow it by node, kind or path, or aggregate them with sum, count, min, max or avg", MaxSeries)
}

// selectLive returns the variables that match any of the selectors, unless they exceed a limit.
func (e *Engine) selectLive(who access.Principal, limit int, selectors ...[]*labels.Matcher) (*selection, error) {
	found, began := &selection{}, time.Now()
	for _, matchers := range selectors {
		if time.Since(began) > maxDuration {
			return nil, model.Errorf(model.KindTimeout, "the query has too many selectors to end within %s", maxDuration)
		}
		e.each(who, matchers, func(v *variable) bool {
			found.add(v)
			return len(found.list) <= limit
		})
	}
	if len(found.list) > limit {
		return nil, errTooManySeries(limit)
	}
	return found, nil
}

// find is selectLive for those who need only the list.
func (e *Engine) find(who access.Principal, limit int, selectors ...[]*labels.Matcher) ([]variable, error) {
	found, err := e.selectLive(who, limit, selectors...)
	if err != nil {
		return nil, err
	}
	return found.list, nil
}

// eachRemoved visits the removed variables that match and have history in a time. They have the
// tags that they had then, and others that their paths inherit now. doubtful is set for one that lacks
// a tag which it needs to match, because the record of its tags may be missing.
func (e *Engine) eachRemoved(ctx context.Context, who access.Principal, matchers []*labels.Matcher, from, until int64, visit func(v *variable, doubtful bool)) error {
	s, below := selectorOf(matchers), model.Root
	if text, one := only(s.path); one {
		below, _ = model.ParsePath(text)
	}
	// A site that cannot list them is named as missing wherever a query selects a series of it.
	removed, _, err := e.cfg.History.RemovedWhere(ctx, who, below, func(r *history.Removed) bool {
		return r.Until >= from && r.From < until && archive.Numeric(r.Variable.Type) && matchAll(s.name, r.Variable.Name) && matchAll(s.path, r.Context.Path.String())
	})
	reader := tags.NewReader(e.cfg.Tree, e.cfg.Policies.Decider(), who)
	var v variable
	for i, r := range removed {
		if v.Variable = r.Variable; i == 0 || r.Context != removed[i-1].Context {
			v.origin = new(e.originOf(r.Context))
			v.tags = reader.OfRemoved(r.Context, r.Above)
		}
		refuted := slices.ContainsFunc(s.tags, func(m *labels.Matcher) bool { return v.tags[m.Name] != "" && !m.Matches(v.tags[m.Name]) })
		if v.matches(s.context) && !refuted {
			visit(&v, !v.matches(s.tags))
		}
	}
	return err
}
