package query

import (
	"maps"
	"slices"
	"sync"

	"banyan/server/internal/timeseries/query/lineage"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
)

// anything is the pattern of a matcher that filters nothing, and only marks its label as mentioned.
const anything = ".*"

// matchAnything is compiled once, and copied for each label.
var matchAnything = sync.OnceValue(func() *labels.Matcher { return labels.MustNewMatcher(labels.MatchRegexp, "", anything) })

// naming decides which of Banyan's labels, such as node and path, the metrics of one query have. They
// get those that the query mentions. Any other label would take part in matching and grouping, and so
// change the meaning of a query that was written for Prometheus.
type naming struct {
	mentioned map[string]bool
	combines  bool // the query matches or groups series by labels that it does not name

	listed        map[string]bool // the labels that it groups or matches by, ignores, or passes to a function
	required      map[string]bool // the labels without which some selector finds nothing
	matchesAll    bool            // an operator matches series without an on clause
	intersects    bool            // such an operator drops the series that do not match
	groupsWithout bool
	dropsTarget   bool // a without or ignoring clause names job or instance

	owned   map[string]bool // built-in labels that the query or its metrics use for something else
	all     bool            // the query is written for Banyan's labels, and gets all
	clashes map[target]bool // the targets that have series with the same labels from several sources
}

// namingOf analyzes how an expression uses labels.
func namingOf(expression parser.Expr) *naming {
	n := &naming{mentioned: map[string]bool{}, owned: map[string]bool{}, listed: map[string]bool{}, required: map[string]bool{}}
	var grouping []string
	parser.Inspect(expression, func(node parser.Node, _ []parser.Node) error {
		switch e := node.(type) {
		case *parser.VectorSelector:
			for _, m := range e.LabelMatchers {
				n.mentioned[m.Name] = true
				n.required[m.Name] = n.required[m.Name] || !m.Matches("")
			}
		case *parser.AggregateExpr:
			grouping = append(grouping, e.Grouping...)
			n.combines = n.combines || e.Without
			n.owned[lineage.Literal(e.Param)] = true // count_values writes it
			if e.Without {
				n.groupsWithout = true
				n.noteDropped(e.Grouping)
			}
		case *parser.BinaryExpr:
			if m := e.VectorMatching; m != nil && e.LHS.Type() == e.RHS.Type() {
				grouping = slices.Concat(grouping, m.MatchingLabels, m.Include)
				n.combines = true
				n.noteMatching(e)
			}
		case *parser.Call:
			n.noteCall(e)
		}
		return nil
	})
	maps.DeleteFunc(n.owned, func(name string, _ bool) bool { return n.mentioned[name] })
	for _, name := range grouping {
		n.listed[name] = true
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

func (n *naming) noteMatching(e *parser.BinaryExpr) {
	if !e.VectorMatching.On {
		n.matchesAll = true
		n.intersects = n.intersects || e.Op != parser.LOR && e.Op != parser.LUNLESS
		n.noteDropped(e.VectorMatching.MatchingLabels)
	}
}

func (n *naming) noteDropped(names []string) {
	n.dropsTarget = n.dropsTarget || slices.Contains(names, labelJob) || slices.Contains(names, labelInstance)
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
		n.listed[lineage.Literal(source)] = true
	}
}

// mentions returns matchers that filter nothing. They tell a selector which labels its query mentions.
func (n *naming) mentions() (matchers []*labels.Matcher) {
	for name := range n.mentioned {
		m := *matchAnything()
		m.Name = name
		matchers = append(matchers, &m)
	}
	return matchers
}

// apply gives the metrics of all selectors of a query their labels.
func (n *naming) apply(selected ...[]variable) {
	n.hideFilters(selected)
	n.hideScopes(selected)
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
	}
	uses := func(name string) bool { return n.mentioned[name] && !n.owned[name] }
	n.all = uses(labelPath) || !n.combines && slices.ContainsFunc(builtIn, uses)
	n.disambiguate(selected)
}

// hideFilters removes path and kind from the metrics if the query only filters by them, and they would
// separate series that it means to combine. So a{path!="/x"} / b has the same result as in Prometheus.
func (n *naming) hideFilters(selected [][]variable) {
	for _, name := range []string{labelPath, labelKind} {
		if !n.mentioned[name] || n.listed[name] {
			continue
		}

		splitsGroups := n.groupsWithout && name == labelPath
		// a{path="/x"} or b{path="/y"} is written for Banyan's labels, and means both.
		mustMatch := n.intersects || n.matchesAll && !n.required[name]
		if splitsGroups || mustMatch && !shareValue(selected, name) {
			n.owned[name] = true
		}
	}
}

// shareValue reports whether there is a value of a label that every selector has a series with.
func shareValue(selected [][]variable, name string) bool {
	lists := map[string]int{} // by value, how many of the first lists all have it
	for i, list := range selected {
		for j := range list {
			if value := list[j].label(name); lists[value] == i {
				lists[value]++
				if i == len(selected)-1 {
					return true
				}
			}
		}
	}
	return false
}

// shows reports whether a metric gets one of Banyan's labels.
func (n *naming) shows(m *metric, name string) bool {
	if name == labelSource {
		if n.mentioned[name] {
			return true
		}
		return !n.all && len(n.clashes) > 0 && n.clashes[m.target()]
	}
	if !n.all && !n.mentioned[name] {
		return false
	}
	return !n.owned[name] || !slices.Contains(builtIn, name)
}
