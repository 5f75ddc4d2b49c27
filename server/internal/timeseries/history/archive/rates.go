package archive

import (
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// rateTable records which variables are rates that this node derives from counters. The schemas in
// the tree do not say so: they are decoded from bytes that lack model.Variable.Rate.
type rateTable struct {
	changed atomic.Bool // bound series may have the wrong rule

	mu       sync.Mutex                 // guards the fields below; taken after Archive.mu
	bySchema map[model.SchemaHash][]int // indexes of variables; empty for a schema without rates
	pruneAt  int
}

// DeclareRates records which variables of a schema are rates, as its driver has declared them. Call
// it before they are published. Two profiles may differ only in this flag and so share a schema.
// A variable that was ever declared as a plain reading is therefore never rounded.
func (a *Archive) DeclareRates(schema model.SchemaHash, declared []model.Variable) {
	t := &a.recorder.rates
	t.mu.Lock()
	defer t.mu.Unlock()

	before, known := t.bySchema[schema]
	var rates []int
	for i := range declared {
		isRate := declared[i].Rate && declared[i].Type == model.TypeFloat64
		if isRate && (!known || slices.Contains(before, i)) {
			rates = append(rates, i)
		}
	}

	if len(t.bySchema) >= t.pruneAt {
		t.prune(a.cfg.Tree)
	}
	t.bySchema[schema] = rates
	if len(rates) != len(before) {
		t.changed.Store(true)
	}
}

// prune drops the unused schemas that have no rates, since senders can create any number of them.
func (t *rateTable) prune(live *tree.Tree) {
	maps.DeleteFunc(t.bySchema, func(schema model.SchemaHash, rates []int) bool {
		_, used := live.Schema(schema)
		return !used && len(rates) == 0
	})
	t.pruneAt = 2*len(t.bySchema) + 1024
}

// has reports whether a variable of a schema is a derived rate.
func (t *rateTable) has(schema *model.Schema, variable int) bool {
	if schema.Kind == devices.KindScraped || schema.Kind == controller.KindEvents { // only the program names their variables
		return schema.Variables[variable].Name == "rate"
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Contains(t.bySchema[schema.Hash], variable)
}

// ruleFor returns a policy's rule as it applies to one variable. RateDigits is cleared unless the
// variable is a rate.
func (r *recorder) ruleFor(rule *Rule, schema *model.Schema, variable int) *Rule {
	if rule.RateDigits == 0 || r.rates.has(schema, variable) {
		return rule
	}
	exact := *rule
	exact.RateDigits = 0
	if r.exactRules[exact] == nil {
		r.exactRules[exact] = new(exact)
	}
	return r.exactRules[exact]
}

// refreshRateRules corrects the rules of series that were bound before their driver had declared
// its rates, as happens after a start.
func (r *recorder) refreshRateRules() {
	if !r.rates.changed.Load() {
		return
	}
	r.rates.changed.Store(false)

	r.mu.Lock()
	defer r.mu.Unlock()
	for id, b := range r.bound.All() {
		c, there := r.cfg.Tree.Lookup(b.path)
		if !there || c.ID != id || c.Slots != b.slots { // it is about to be bound again
			continue
		}
		for i, s := range b.series {
			if s != nil && s.key.Type == model.TypeFloat64 {
				s.rule = r.ruleFor(r.applied.RuleOf(s.key.unpack()), c.Schema, i)
			}
		}
	}
}

// rounded returns a sample as the rule of its series records it.
func (s *series) rounded(p Point) Point {
	if s.rule != nil && s.rule.RateDigits > 0 && p.HasValue() {
		p.Bits = math.Float64bits(roundTo(math.Float64frombits(p.Bits), s.rule.RateDigits))
	}
	return p
}

// maxExactPower is the highest power of ten that a float64 holds exactly.
const maxExactPower = 22

// roundTo rounds v to a number of significant decimal digits, which the codec then stores as a small
// integer. Getting the nearest float64 takes one operation on two exact numbers, so a value that
// would need an inexact power of ten is returned unchanged. So are zero, the infinities and NaN.
func roundTo(v float64, digits int) float64 {
	decimals := float64(digits-1) - math.Floor(math.Log10(math.Abs(v)))
	if math.IsNaN(decimals) || math.Abs(decimals) > maxExactPower {
		return v
	}

	scale := math.Pow10(int(math.Abs(decimals)))
	if decimals < 0 {
		return math.Round(v/scale) * scale
	}
	return math.Round(v*scale) / scale
}
