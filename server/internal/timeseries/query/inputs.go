package query

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/timeseries/history"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
)

// Selectors are the series selectors of a query.
type Selectors [][]*labels.Matcher

// Selectors checks a query whose result must be numbers, and returns what it selects.
func (e *Engine) Selectors(text string) (Selectors, error) {
	result, err := e.Check(text)
	if err != nil {
		return nil, err
	}
	if result != string(parser.ValueTypeVector) && result != string(parser.ValueTypeScalar) {
		return nil, model.Errorf(model.KindInvalid, "the query gives a %s, not numbers: wrap a range in a function such as avg_over_time", result)
	}
	expression, err := e.parser.ParseExpr(text)
	if err != nil {
		return nil, err
	}
	all := parser.ExtractSelectors(expression)
	mentions := namingOf(expression).mentions()
	for i := range all {
		all[i] = slices.Concat(all[i], mentions)
	}
	return all, nil
}

// MaySelect reports whether a series with these labels can be selected, whatever others it has.
func (s Selectors) MaySelect(known map[string]string) bool {
	return slices.ContainsFunc(s, func(matchers []*labels.Matcher) bool {
		return !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool {
			value, has := known[m.Name]
			return has && !m.Matches(value)
		})
	})
}

// MaySelectRemoved is MaySelect for a removed variable, under either of its names.
func (e *Engine) MaySelectRemoved(s Selectors, r *history.Removed) bool {
	metric, _ := metricOf(e.cfg.History.Described(r).Schema, r.Variable.Name)
	return metric != "" && s.MaySelect(map[string]string{labelName: metric}) ||
		s.MaySelect(map[string]string{labelName: r.Variable.Name, labelPath: r.Context.Path.String(), labelKind: r.Context.Schema.Kind})
}

// Unfiltered rewrites a query so that it has a series wherever there is data for one, whether or not its
// comparisons hold. That distinguishes a series that has recovered from one that has no data, although
// both are absent from the result of a filter. sameValues means that only a final comparison with a
// number was removed, so that the values are those that were compared.
func (e *Engine) Unfiltered(text string) (rewritten string, sameValues bool, err error) {
	expression, err := e.parser.ParseExpr(text)
	if err != nil {
		return "", false, model.Errorf(model.KindInvalid, "%w", err)
	}
	compared := ""
	if b, is := expression.(*parser.BinaryExpr); is && b.Op.IsComparisonOperator() && b.RHS.Type() == parser.ValueTypeScalar {
		compared = b.LHS.String()
	}
	rewritten = unfiltered(expression).String()
	plain := strings.NewReplacer("(", "", ")", "")
	return rewritten, plain.Replace(rewritten) == plain.Replace(compared), nil
}

// unfiltered removes the filtering operators from an expression, in place.
func unfiltered(expression parser.Expr) parser.Expr {
	switch e := expression.(type) {
	case *parser.ParenExpr:
		e.Expr = unfiltered(e.Expr)
	case *parser.UnaryExpr:
		e.Expr = unfiltered(e.Expr)
	case *parser.SubqueryExpr:
		e.Expr = unfiltered(e.Expr)
	case *parser.AggregateExpr:
		e.Expr = unfiltered(e.Expr)
		if e.Op == parser.TOPK || e.Op == parser.BOTTOMK || e.Op == parser.LIMITK {
			return &parser.ParenExpr{Expr: e.Expr}
		}
	case *parser.Call:
		if strings.HasPrefix(e.Func.Name, "absent") { // an empty result is itself an observation
			return &parser.Call{Func: parser.Functions["vector"], Args: parser.Expressions{&parser.NumberLiteral{Val: 1}}}
		}
		for i := range e.Args {
			e.Args[i] = unfiltered(e.Args[i])
		}
	case *parser.BinaryExpr:
		e.LHS = &parser.ParenExpr{Expr: unfiltered(e.LHS)}
		e.RHS = &parser.ParenExpr{Expr: unfiltered(e.RHS)}
		switch filters := e.Op.IsComparisonOperator() && !e.ReturnBool; {
		case e.Op == parser.LUNLESS, filters && e.RHS.Type() == parser.ValueTypeScalar:
			return e.LHS
		case filters && e.LHS.Type() == parser.ValueTypeScalar:
			return e.RHS
		case filters:
			e.Op = parser.SUB // matches series in the same way
		}
	}
	return expression
}

// maxNotGood bounds the inputs that Inputs lists.
const maxNotGood = 20_000

// Input is a variable that a query selects, with its current quality.
type Input struct {
	Labels  map[string]string
	Quality model.Quality
	Address model.Address
	Kind    string
	// Source is the device or receiver of a series that is selected as a metric, and otherwise the root.
	Source model.Path
	// Time is that of its last value, if AllInputs has listed it and the time is known.
	Time model.Time
}

func (v *variable) input(q model.Quality) Input {
	in := Input{Labels: v.labels().Map(), Quality: q, Address: v.address(), Kind: v.kind}
	if v.metric != nil {
		in.Source = v.metric.source
	}
	return in
}

// inputs returns the variables that a query selects. Metrics get no label of Banyan's that the query does
// not mention, because its result may have another label of that name. They always get banyan_source,
// for the results that it disambiguates.
func (e *Engine) inputs(who access.Principal, limit int, s Selectors) ([]variable, error) {
	found, err := e.find(who, limit, s...)
	found = slices.DeleteFunc(found, e.isAbsent)
	n := namingOfSelectors(s)
	n.mentioned[labelSource], n.combines = true, true
	n.apply(found)
	return found, err
}

// InputsBelow returns the address and the kind of up to MaxSeries variables that a query selects at the
// node whose tree is at root.
func (e *Engine) InputsBelow(who access.Principal, root model.Path, s Selectors) (all []Input) {
	for _, matchers := range s {
		e.eachBelow(who, root, matchers, func(v *variable) bool {
			here := *v.origin
			here.path, _ = root.Join(v.path) // it was found there
			if found := (variable{v.Variable, &here}); !e.isAbsent(found) {
				all = append(all, Input{Address: found.address(), Kind: v.kind})
			}
			return len(all) < MaxSeries
		})
	}
	return all
}

// isAbsent reports whether a variable is a scraped series that its target no longer has. It counts as removed.
func (e *Engine) isAbsent(v variable) bool {
	if v.kind != devices.KindScraped {
		return false
	}
	r, _ := e.cfg.Tree.Read(v.address())
	return r.Sample.Quality == devices.QualityAbsent
}

// Inputs counts the variables that a query selects, and lists those that are not good now. PromQL leaves
// these out without notice, so a result may be incomplete. A variable that its device does not support
// is not listed. Beyond maxNotGood, one entry without labels stands for all the others.
func (e *Engine) Inputs(who access.Principal, s Selectors) (count int, notGood []Input, err error) {
	found, err := e.inputs(who, maxAggregated, s)
	for i := range found {
		r, _ := e.cfg.Tree.Read(found[i].address())
		switch q := r.Sample.Quality; {
		case q.Level == model.Good || q.Reason == model.ReasonUnsupported:
		case len(notGood) < maxNotGood:
			notGood = append(notGood, found[i].input(q))
		case len(notGood) == maxNotGood:
			notGood = append(notGood, Input{Quality: q})
		default:
			notGood[maxNotGood].Quality = notGood[maxNotGood].Quality.Worse(q)
		}
	}
	return len(found), notGood, err
}

// AlertInputs is Inputs with the limit of AllInputs, so that an alert on too many variables fails
// from the start and not only when it would be raised.
func (e *Engine) AlertInputs(who access.Principal, s Selectors) (count int, notGood []Input, err error) {
	if count, notGood, err = e.Inputs(who, s); err == nil && count > MaxSeries {
		err = model.Errorf(model.KindExhausted, "the query of an alert may select at most %d series: narrow it by node, kind or path", MaxSeries)
	}
	return count, notGood, err
}

// AllInputs lists the variables that a query selects, good or not.
func (e *Engine) AllInputs(who access.Principal, s Selectors) ([]Input, error) {
	found, err := e.inputs(who, MaxSeries, s)
	all := make([]Input, len(found))
	for i := range found {
		r, _ := e.cfg.Tree.Read(found[i].address())
		all[i] = found[i].input(r.Sample.Quality)
		if r.Sample.Value.IsNone() {
			all[i].Quality.Level = model.Bad
		} else {
			all[i].Time = r.Sample.Source
		}
	}
	return all, err
}
