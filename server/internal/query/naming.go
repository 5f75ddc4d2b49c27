package query

import (
	"hash/maphash"
	"maps"
	"slices"

	"banyan/model"
	"banyan/server/internal/query/lineage"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
)

// anything is the pattern of a matcher that only mentions its label.
const anything = ".*"

// naming decides which of Banyan's labels the metrics of one query have: those that it mentions. Any
// other would take part in matching and grouping, and so change what the query means.
type naming struct {
	mentioned map[string]bool
	combines  bool // the query matches or groups series by labels that it does not name

	owned   map[string]bool // built-in labels that the query or its metrics use for something else
	all     bool            // it is written for Banyan's labels, and gets them as in release 0.2.0
	clashes map[target]bool // that have series with the same labels from several sources
}

func namingOf(expression parser.Expr) *naming {
	n := &naming{mentioned: map[string]bool{}, owned: map[string]bool{}}
	var grouping []string
	parser.Inspect(expression, func(node parser.Node, _ []parser.Node) error {
		switch e := node.(type) {
		case *parser.VectorSelector:
			for _, m := range e.LabelMatchers {
				n.mentioned[m.Name] = true
			}
		case *parser.AggregateExpr:
			grouping, n.combines = append(grouping, e.Grouping...), n.combines || e.Without
			n.owned[lineage.Literal(e.Param)] = true // count_values writes it
		case *parser.BinaryExpr:
			if m := e.VectorMatching; m != nil && e.LHS.Type() == e.RHS.Type() {
				grouping, n.combines = slices.Concat(grouping, m.MatchingLabels, m.Include), true
			}
		case *parser.Call:
			n.noteCall(e)
		}
		return nil
	})
	maps.DeleteFunc(n.owned, func(name string, _ bool) bool { return n.mentioned[name] })
	for _, name := range grouping {
		if !n.owned[name] {
			n.mentioned[name] = true
		}
	}
	delete(n.mentioned, labelName)
	delete(n.mentioned, "")
	return n
}

func namingOfSelectors(selectors [][]*labels.Matcher) *naming {
	n := &naming{mentioned: map[string]bool{}, owned: map[string]bool{}}
	for _, matchers := range selectors {
		for _, m := range matchers {
			n.mentioned[m.Name] = true
		}
	}
	return n
}

func (n *naming) noteCall(e *parser.Call) {
	var sources parser.Expressions
	switch e.Func.Name {
	case "histogram_quantile", "histogram_fraction":
		n.combines = true
	case "label_replace":
		n.owned[lineage.Literal(e.Args[1])], sources = true, e.Args[3:4]
	case "label_join":
		n.owned[lineage.Literal(e.Args[1])], sources = true, e.Args[3:]
	}
	for _, source := range sources {
		n.mentioned[lineage.Literal(source)] = true
	}
}

// mentions returns matchers that allow anything, and tell a selector what its query mentions.
func (n *naming) mentions() (matchers []*labels.Matcher) {
	for name := range n.mentioned {
		matchers = append(matchers, labels.MustNewMatcher(labels.MatchRegexp, name, anything))
	}
	return matchers
}

// apply gives the metrics of all selectors of a query their labels.
func (n *naming) apply(selected ...[]variable) {
	for _, list := range selected {
		for _, v := range list {
			if v.metric == nil {
				continue
			}
			v.metric.shown = n
			for i, owns := range v.metric.owns {
				if owns {
					n.owned[builtIn[i]] = true
				}
			}
		}
		n.findClashes(list)
	}
	uses := func(name string) bool { return n.mentioned[name] && !n.owned[name] }
	n.all = uses(labelPath) || !n.combines && slices.ContainsFunc(builtIn, uses)
}

var clashSeed = maphash.MakeSeed()

// findClashes looks for series that only their source tells apart, such as those of localhost:9100
// at two sites.
func (n *naming) findClashes(list []variable) {
	first := slices.IndexFunc(list, func(v variable) bool { return v.metric != nil })
	if first < 0 || !slices.ContainsFunc(list, func(v variable) bool { return v.metric != nil && v.metric.source != list[first].metric.source }) {
		return
	}
	// Only a target that two sources claim needs a look at the labels, and that is rare.
	sources, shared := map[target]model.Path{}, map[target]bool{}
	for _, v := range list {
		if m := v.metric; m != nil {
			if source, known := sources[m.target()]; !known {
				sources[m.target()] = m.source
			} else if source != m.source {
				shared[m.target()] = true
			}
		}
	}
	seen := map[uint64]model.Path{}
	for i := 0; i < len(list) && len(shared) > 0; i++ {
		m := list[i].metric
		if m == nil || !shared[m.target()] {
			continue
		}
		sum := maphash.String(clashSeed, m.name)
		if m.step != "" {
			sum += maphash.Comparable(clashSeed, [2]string{m.step, m.bound})
		}
		for name, value := range m.own {
			sum += maphash.Comparable(clashSeed, [2]string{name, value})
		}
		if source, known := seen[sum]; known && source != m.source {
			if n.clashes == nil {
				n.clashes = map[target]bool{}
			}
			n.clashes[m.target()] = true
		}
		seen[sum] = m.source
	}
}

// shows reports whether a metric gets one of Banyan's labels.
func (n *naming) shows(m *metric, name string) bool {
	if name == labelSource {
		return n.mentioned[name] || !n.all && len(n.clashes) > 0 && n.clashes[m.target()]
	}
	return (n.all || n.mentioned[name]) && (!n.owned[name] || !slices.Contains(builtIn, name))
}
