package query

import (
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/tags"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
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

// builtIn are the labels that Banyan supplies.
var builtIn = labelNames[1:]

// variable is a selected series. It is small, because a query may select every variable of a node.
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
	twins   string     // as in history.SettingTwins
	tags    model.Tags // includes the labels that it was pushed with, unless metric is set
	metric  *metric    // set if the one variable with this origin is selected as a Prometheus series
}

func (e *Engine) originOf(c *tree.Context) origin {
	o := origin{path: c.Path, id: c.ID, kind: c.Schema.Kind, owner: e.cfg.History.Owner(c), mounted: len(c.Route) > 0}
	if o.kind == archive.KindReceived && len(c.Settings) > 0 {
		o.twins = c.SettingNamed(history.SettingTwins).Text()
	}
	return o
}

func (v *variable) address() model.Address { return model.Address{Path: v.path, Name: v.Name} }

func (v *variable) label(name string) string {
	if v.metric != nil {
		if value, decided := v.metric.label(name); decided {
			return value
		}
	}
	switch name {
	case labelName:
		return queryName(v.kind, v.Name)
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
	if v.metric != nil {
		return v.metricLabels()
	}
	pairs := make([]string, 0, 2*(len(labelNames)+len(v.tags)))
	for _, name := range labelNames {
		pairs = append(pairs, name, v.label(name))
	}
	for key, value := range v.tags {
		pairs = append(pairs, key, value)
	}
	return labels.FromStrings(pairs...)
}

// metricLabels returns the labels of a metric: its own, and those of Banyan's that the query gives it.
func (v *variable) metricLabels() labels.Labels {
	m := v.metric
	all := labels.NewScratchBuilder(len(m.own) + 2)
	all.Add(labelName, m.name)
	if m.step != "" {
		all.Add(m.step, m.bound)
	}
	for name, value := range m.own {
		if name != m.step {
			all.Add(name, value)
		}
	}

	supply := func(name string) {
		if value := v.label(name); value != "" && m.own[name] == "" && name != m.step {
			all.Add(name, value)
		}
	}
	for _, name := range builtIn {
		supply(name)
	}
	for name := range v.tags {
		if name != labelSource && !slices.Contains(labelNames, name) {
			supply(name)
		}
	}
	supply(labelSource)
	all.Sort()
	return all.Labels()
}

func (v *variable) matches(matchers []*labels.Matcher) bool {
	for _, m := range matchers {
		value := v.label(m.Name)
		if v.metric != nil && v.metric.isBound(m) {
			value = m.Value
		}
		if !m.Matches(value) {
			return false
		}
	}
	return true
}

// refutes reports whether the variable has a tag that fails a matcher, and does not merely lack one.
func (v *variable) refutes(matchers []*labels.Matcher) bool {
	return slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return v.tags[m.Name] != "" && !m.Matches(v.tags[m.Name]) })
}

// each visits the numeric variables that a principal may see and that match, in the order of their paths,
// until visit returns false.
func (e *Engine) each(who access.Principal, matchers []*labels.Matcher, visit func(*variable) bool) {
	e.eachBelow(who, model.Root, matchers, visit)
}

// eachBelow is each for the tree that is mounted at root. Paths are those of its owner.
func (e *Engine) eachBelow(who access.Principal, root model.Path, matchers []*labels.Matcher, visit func(*variable) bool) {
	for _, s := range e.selectorsOf(matchers) {
		s.root = root
		if e.eachLive(who, s, visit) && s.histogram == "" {
			return
		}
	}
}

// eachLive is each for one selector. It reports whether it found anything.
func (e *Engine) eachLive(who access.Principal, s *selector, visit func(*variable) bool) (foundAny bool) {
	e.learnOwnNames(who, s)
	decider := e.cfg.Policies.Decider()
	reader := tags.NewReader(e.cfg.Tree, decider, who)
	var found []variable
	var contexts [][2]int32 // the range in found of each context's variables
	for _, path := range e.index.candidates(e.cfg.Tree, s) {
		relative, inside := s.root.Below(path)
		mayMatch := inside && (s.mayOwn || matchAll(s.path, relative.String()))
		if !mayMatch || !decider.MayMatchBelow(who, path.Parent()) {
			continue
		}
		c, exists := e.cfg.Tree.Lookup(path)
		if !exists || len(s.variablesOf(c.Schema)) == 0 || !s.mayHaveLabels(&c) {
			continue
		}
		from, before := e.originOf(&c), len(found)
		c.Path, from.path = relative, relative
		if !s.mayOwn && !(&variable{origin: &from}).matchesOrigin(s.context) {
			continue
		}
		from.tags = reader.At(path)
		if found = s.add(found, &c, from, s.variablesOf(c.Schema), nil); len(found) > before {
			contexts = append(contexts, [2]int32{int32(before), int32(len(found))})
		}
	}

	sees := func(v *variable) bool {
		entity := access.Entity{Path: s.inTree(v.path), Kind: v.kind, Name: v.Name, Sort: model.EntryVariable}
		return decider.Decide(access.Question{Principal: who, Entity: entity, Need: model.RightView}).Allowed
	}
	for i := 0; s.mayOwn && i < len(found); i++ {
		if sees(&found[i]) {
			s.noteOwned(&found[i])
		}
	}
	s.noteOwnName(found, sees)

	slices.SortFunc(contexts, func(a, b [2]int32) int { return found[a[0]].path.Compare(found[b[0]].path) })
	for _, c := range slices.CompactFunc(contexts, func(a, b [2]int32) bool { return found[a[0]].path == found[b[0]].path }) {
		for i := c[0]; i < c[1]; i++ {
			if v := &found[i]; s.keeps(v) && sees(v) {
				foundAny = true
				if !visit(v) {
					return true
				}
			}
		}
	}
	return foundAny
}

// matchesOrigin is matches for the labels that depend only on the origin.
func (v *variable) matchesOrigin(matchers []*labels.Matcher) bool {
	return !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return m.Name != labelSource && !m.Matches(v.label(m.Name)) })
}

// selection is a list of distinct variables. One that is mounted twice counts once, so that sums
// are right.
type selection struct {
	list []variable
	seen map[model.ContextID][]string // the names in the list
	last *origin
	old  int // how many names of the last origin's context were added by earlier origins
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
		s.list = append(s.list, *v)
		s.seen[v.id] = append(names, v.Name)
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

// find is selectLive for callers that need only the list.
func (e *Engine) find(who access.Principal, limit int, selectors ...[]*labels.Matcher) ([]variable, error) {
	found, err := e.selectLive(who, limit, selectors...)
	if err != nil {
		return nil, err
	}
	return found.list, nil
}

// eachRemoved visits the removed variables that match and have history in a range. They have the tags that
// they had then, and others that their paths inherit now. doubtful is set for a variable that fails to
// match only because it lacks a tag, since the record of its tags may be missing.
func (e *Engine) eachRemoved(ctx context.Context, who access.Principal, s *selector, from, until int64, visit func(v *variable, doubtful bool), visitGap func(*history.Removed, origin)) error {
	below := model.Root
	mayOwn := s.mode != asVariables && s.mentionsBuiltIn
	if text, one := exactValue(s.path); one {
		below, _ = model.ParsePath(text)
		if _, exists := e.cfg.Tree.Lookup(below); mayOwn && (s.mayOwn || !exists) { // it may be a label of the series
			below = model.Root
		}
	}

	// A site that cannot list its removed series is reported wherever a query selects a series of it.
	removed, _, err := e.cfg.History.RemovedAndGaps(ctx, who, below, func(r *history.Removed) bool {
		if r.Until < from || r.From >= until {
			return false
		}
		if r.IsGap() {
			return visitGap != nil
		}
		p, matches := s.pickOf(e.cfg.History.Described(r).Schema, r.Variable)
		return matches && (p.metric != "" || matchAll(s.path, r.Context.Path.String()))
	})

	reader := tags.NewReader(e.cfg.Tree, e.cfg.Policies.Decider(), who)
	removed = slices.DeleteFunc(removed, func(r history.Removed) bool {
		if r.IsGap() {
			at := e.originOf(r.Context)
			at.tags = reader.OfRemoved(r.Context, r.Above)
			visitGap(&r, at)
		}
		return r.IsGap()
	})

	var found []variable
	var picks []pick
	s.mayOwn = mayOwn
	for i := range removed {
		r := &removed[i]
		c := e.cfg.History.Described(r)
		if p, matches := s.pickOf(c.Schema, r.Variable); matches {
			picks = append(picks, p)
		}
		if i+1 == len(removed) || removed[i+1].Context != r.Context {
			at := e.originOf(r.Context)
			at.tags = reader.OfRemoved(r.Context, r.Above)
			found = s.add(found, c, at, picks, func(v *variable) { visit(v, true) })
			picks = picks[:0]
		}
	}

	for i := range found {
		s.noteOwned(&found[i])
	}
	s.noteOwnName(found, func(*variable) bool { return true })
	for i := range found {
		if s.keeps(&found[i]) {
			visit(&found[i], false)
		}
	}
	return err
}
