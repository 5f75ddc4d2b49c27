package profiles

import (
	"errors"
	"slices"

	"banyan/internal/condition"
	"banyan/model"
)

// Expression is a CEL expression on the points of a device or the columns of a row, which it names
// as vars.NAME. Drivers use it for the keys filter and compute. It is safe for concurrent use.
type Expression struct {
	parsed  *condition.OnValue
	indexes []int // the index of each of parsed.Vars among the points
}

// Getter returns the value of the point or column at an index.
type Getter func(index int) (model.Value, model.Quality)

// ReadFilter parses the key "filter" of a table. It returns nil if text is empty or invalid.
func ReadFilter(t *Table, text string) *Expression {
	return readExpression(&t.Source, "filter", text, t.Columns, condition.ParseCheck)
}

// ReadCompute parses the key "compute" of a point, which may refer to earlier points. It returns
// nil if text is empty or invalid.
func ReadCompute(p *Point, text string, all []Point) *Expression {
	if text == "" {
		return nil
	}
	if p.Type == model.TypeNone {
		p.Type = model.TypeFloat64
	}
	if p.Rate || p.Writable {
		p.Source.Fault("compute", "leave rate and writable out", "a computed value is no counter, and cannot be written")
	}
	before := all[:slices.IndexFunc(all, func(other Point) bool { return other.Name == p.Name })]
	return readExpression(&p.Source, "compute", text, before, condition.ParseCheckMeasure)
}

func readExpression(s *Source, key, text string, points []Point, parse func(string) (*condition.OnValue, error)) *Expression {
	if text == "" {
		return nil
	}
	parsed, err := parse(text)
	if err != nil {
		wrong := &model.Error{Detail: err.Error()}
		errors.As(err, &wrong)
		s.Fault(key, "write an expression on vars.NAME", "%s", wrong.Detail)
		return nil
	}
	if len(parsed.Windows)+len(parsed.Settings) > 0 || parsed.Previous || parsed.Clock {
		s.Fault(key, "use only vars.NAME", "%s sees only the values of one poll", key)
		return nil
	}
	e := &Expression{parsed: parsed}
	for _, name := range parsed.Vars {
		if _, found := variableIn(s, key, variables(points), name); !found {
			return nil
		}
		e.indexes = append(e.indexes, slices.IndexFunc(points, func(p Point) bool { return p.Name == name }))
	}
	return e
}

// Places returns the indexes of the points that it reads. A nil Expression has none.
func (e *Expression) Places() []int {
	if e == nil {
		return nil
	}
	return e.indexes
}

// input collects the values, and their worst quality. A value that the device does not support is
// null, and any other bad value is omitted.
func (e *Expression) input(get Getter) (*condition.Input, model.Quality) {
	in := &condition.Input{Vars: make(map[string]model.Value, len(e.indexes))}
	worst := model.QualityGood
	for i, name := range e.parsed.Vars {
		v, q := get(e.indexes[i])
		worst = worst.Worse(q)
		if q.Reason == model.ReasonUnsupported {
			in.Vars[name] = model.Value{}
		} else if q.Level != model.Bad {
			in.Vars[name] = v
		}
	}
	return in, worst
}

// Holds evaluates a filter. known is false if that needs a value which could not be read.
func (e *Expression) Holds(get Getter) (holds, known bool) {
	in, _ := e.input(get)
	holds, err := e.parsed.Holds(in)
	return holds, err == nil
}

// Compute evaluates the key "compute" of a point. The result's quality is no better than that of
// its worst input.
func (e *Expression) Compute(p *Point, get Getter) (model.Value, model.Quality) {
	in, worst := e.input(get)
	n, err := e.parsed.Number(in)
	if err == nil {
		var v model.Value
		var q model.Quality
		if v, q, err = p.Convert(n); err == nil && worst.Level != model.Bad {
			return v, worst.Worse(q)
		}
	}
	if worst.Level == model.Good {
		worst = model.Quality{Level: model.Bad, Reason: model.ReasonFailed}
	}
	return model.Value{}, worst
}
