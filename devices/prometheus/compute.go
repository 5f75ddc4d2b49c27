package prometheus

import (
	"maps"
	"math"
	"regexp"
	"slices"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/internal/condition"
	"banyan/model"
)

// formula is a point's compute expression.
type formula struct {
	*condition.OnValue
	operands []int // for each of Vars, its index among the points or the table's columns
}

// checkFormulas parses the compute expressions of the points, or of one table's columns. Each may use
// those before it, so there are no cycles.
func checkFormulas(points []*point) {
	for i, p := range points {
		if p.keys.Compute == "" {
			continue
		}
		parsed, err := condition.ParseMeasure(p.keys.Compute)
		if err != nil || p.keys.Label != "" {
			if err == nil {
				err = model.Errorf(model.KindInvalid, "a label is not a number")
			}
			p.Source.Fault("compute", "write it like 100.0 * value / vars.size", "%v", err)
			continue
		}
		p.formula = &formula{OnValue: parsed}
		for _, name := range parsed.Vars {
			at := slices.IndexFunc(points[:i], func(other *point) bool { return other.Name == name })
			if at < 0 {
				p.Source.Fault("compute", "name a point or column that stands above this one", "there is no %.80q before it", name)
			}
			p.formula.operands = append(p.formula.operands, at)
		}
	}
}

// computed applies a point's formula to its number. The result has the worst quality of its operands, and
// is NaN if one of them has no value.
func (p *point) computed(number float64, earlier []devices.Update, now model.Time) (float64, model.Quality) {
	if p.formula == nil || math.IsNaN(number) {
		return number, model.QualityGood
	}
	in := &condition.Input{Value: model.Float64(number), Now: now, Vars: map[string]model.Value{}}
	quality := model.QualityGood
	for i, at := range p.formula.operands {
		if earlier[at].Value.IsNone() {
			return math.NaN(), earlier[at].Quality
		}
		in.Vars[p.formula.Vars[i]] = earlier[at].Value
		quality = quality.Worse(earlier[at].Quality)
	}
	switch result, err := p.formula.Number(in); {
	case err != nil:
		return math.NaN(), model.Quality{Level: model.Bad, Reason: model.ReasonRange}
	case math.IsNaN(result), math.IsInf(result, 0): // null, or a division by zero
		return math.NaN(), devices.QualityAbsent
	default:
		return result, quality
	}
}

// labelPatterns are regular expressions for whole label values, by label.
type labelPatterns map[string]*regexp.Regexp

func checkPatterns(s *profiles.Source, key string, texts map[string]string) labelPatterns {
	patterns := labelPatterns{}
	for _, label := range slices.Sorted(maps.Keys(texts)) {
		pattern, err := regexp.Compile("^(?s:" + texts[label] + ")$")
		if err != nil {
			s.Fault(key, "write a regular expression", "%s: %v", label, err)
			continue
		}
		patterns[label] = pattern
	}
	return patterns
}

// matching counts the patterns that a series' labels match. A missing label equals an empty one.
func (t *tablePlan) matching(l labelPatterns, s *series) (n int) {
	for label, pattern := range l {
		if value, _ := t.labelOf(s, label); pattern.MatchString(value) {
			n++
		}
	}
	return n
}

// shows reports whether a series passes the table's where and unless.
func (t *tablePlan) shows(s *series) bool {
	return t.matching(t.where, s) == len(t.where) && t.matching(t.unless, s) == 0
}
