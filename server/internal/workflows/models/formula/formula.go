// Package formula parses and evaluates the CEL formulas of a model. It does not read the tree: it
// says which inputs a formula has, and the caller reads them.
package formula

import (
	"context"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"banyan/internal/invalid"
	"banyan/internal/text/charset"
	"banyan/model"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
)

// Limits of a model.
const (
	maxFormulas = 64
	maxInputs   = 64 // of one formula
	maxBytes    = 16 << 10
	maxCost     = 2_000_000
)

// The sorts of inputs, named after the functions that read them.
const (
	Value   = "value"  // one number
	Text    = "text"   // one value as text
	Values  = "values" // the numbers that match a pattern
	Good    = "good"   // the same, only those of good quality
	PromQL  = "promql" // the one number that a query gives
	Earlier = ""       // a variable that the same model defines on an earlier line
)

var inputTypes = map[string]*cel.Type{Value: cel.DoubleType, Text: cel.StringType, Values: numbers, Good: numbers, PromQL: cel.DoubleType}

// Input is something that a formula reads.
type Input struct {
	Sort string
	Text string // the address, the pattern, the query, or the name of the earlier variable
	Tags string // a selector, for Values and Good

	name string // in the program
}

// Formula defines one variable. It is safe for concurrent use.
type Formula struct {
	Name, Unit string
	Type       model.Type // float64, bool or string
	Inputs     []Input

	program cel.Program
	terms   []*term
	result  *term // the term whose unit the result has; nil if it has none of the inputs'
}

var head = regexp.MustCompile(`^\s*([A-Za-z_]\w{0,62})\s*(?:\[([^\]]{0,32})\])?\s*=($|[^=~].*)`)

const hint = `write one variable a line, like power [kW] = sum(values("/devices/*:power"))`

// Parse reads lines of NAME [UNIT] = EXPRESSION. An expression continues until the next such line.
// Lines that begin with # are comments.
func Parse(text string) ([]Formula, error) {
	if len(text) > maxBytes {
		return nil, invalid.Input(hint, "the formulas have %d bytes; the limit is %d", len(text), maxBytes)
	}
	var all []Formula
	var sources []string
	text, _ = charset.Decode(text, charset.UTF8) // settings are UTF-8, but may have a byte order mark
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		switch m := head.FindStringSubmatch(line); {
		case line == "" || line[0] == '#':
		case m != nil && slices.ContainsFunc(all, func(f Formula) bool { return f.Name == m[1] }):
			return nil, invalid.Input(hint, "line %d: %s is defined twice", i+1, m[1])
		case m != nil:
			all = append(all, Formula{Name: m[1], Unit: strings.TrimSpace(m[2])})
			sources = append(sources, strings.TrimSpace(m[3]))
		case len(all) == 0:
			return nil, invalid.Input(hint, "line %d does not begin with NAME =", i+1)
		default:
			sources[len(sources)-1] += "\n" + line
		}
	}
	if len(all) == 0 || len(all) > maxFormulas {
		return nil, invalid.Input(hint, "a model has 1 to %d variables, not %d", maxFormulas, len(all))
	}
	for i := range all {
		if err := all[i].compile(sources[i], all[:i]); err != nil {
			return nil, invalid.Input(hint, "%s: %v", all[i].Name, err)
		}
	}
	return all, nil
}

func firstProblem(issues *cel.Issues) error {
	first := issues.Errors()[0]
	what, _, _ := strings.Cut(first.Message, " (in container")
	if first.Location.Line() > 1 {
		return fmt.Errorf("in line %d of its formula at character %d: %s", first.Location.Line(), first.Location.Column()+1, what)
	}
	return fmt.Errorf("at character %d of its formula: %s", max(first.Location.Column(), 0)+1, what)
}

func (f *Formula) compile(source string, earlier []Formula) error {
	env, err := environment()
	if err != nil {
		return err
	}
	parsed, issues := env.Parse(source)
	if issues.Err() != nil {
		return firstProblem(issues)
	}

	declared, err := f.bindInputs(parsed.NativeRep().Expr(), earlier)
	if err != nil {
		return err
	}
	if env, err = env.Extend(declared...); err != nil {
		return err
	}
	checked, issues := env.Check(parsed)
	if issues.Err() != nil {
		return firstProblem(issues)
	}

	f.Type = map[types.Kind]model.Type{
		types.DoubleKind: model.TypeFloat64, types.IntKind: model.TypeFloat64, types.BoolKind: model.TypeBool, types.StringKind: model.TypeString,
	}[checked.OutputType().Kind()]
	if f.Type == model.TypeNone {
		return fmt.Errorf("the result is a %s, and must be a number, a boolean or text", checked.OutputType())
	}
	f.findTerms(parsed.NativeRep().Expr())
	f.program, err = env.Program(checked, cel.CostLimit(maxCost), cel.InterruptCheckFrequency(100))
	return err
}

// bindInputs replaces each call that reads an input with a variable, and returns the declarations.
// It also makes integer literals floats, since CEL would refuse value("...") * 2.
func (f *Formula) bindInputs(root ast.Expr, earlier []Formula) (declared []cel.EnvOption, err error) {
	factory := ast.NewExprFactory()
	ast.PostOrderVisit(root, ast.NewExprVisitor(func(e ast.Expr) {
		switch {
		case err != nil:
		case e.Kind() == ast.LiteralKind:
			if n, isInt := e.AsLiteral().(types.Int); isInt {
				e.SetKindCase(factory.NewLiteral(e.ID(), types.Double(n)))
			}
		case e.Kind() == ast.IdentKind:
			in := Input{Sort: Earlier, Text: e.AsIdent(), name: e.AsIdent()}
			if i := slices.IndexFunc(earlier, func(f Formula) bool { return f.Name == in.Text }); i >= 0 && !slices.Contains(f.Inputs, in) {
				t := map[model.Type]*cel.Type{model.TypeFloat64: cel.DoubleType, model.TypeBool: cel.BoolType, model.TypeString: cel.StringType}
				f.Inputs = append(f.Inputs, in)
				declared = append(declared, cel.Variable(in.name, t[earlier[i].Type]))
			}
		case e.Kind() == ast.CallKind && !e.AsCall().IsMemberFunction() && inputTypes[e.AsCall().FunctionName()] != nil:
			var in Input
			in, err = inputOf(e.AsCall())
			in.name = fmt.Sprintf("@input%d", len(f.Inputs))
			f.Inputs = append(f.Inputs, in)
			declared = append(declared, cel.Variable(in.name, inputTypes[in.Sort]))
			e.SetKindCase(factory.NewIdent(e.ID(), in.name))
		}
	}))
	if len(f.Inputs) > maxInputs {
		return nil, fmt.Errorf("it has more than %d inputs", maxInputs)
	}
	return declared, err
}

// inputOf returns the input that a call reads. It accepts only literals, so that all inputs are known,
// and cycles can be found, before evaluation.
func inputOf(call ast.CallExpr) (Input, error) {
	in := Input{Sort: call.FunctionName()}
	into := []*string{&in.Text}
	if in.Sort == Values || in.Sort == Good {
		into = append(into, &in.Tags)
	}
	if n := len(call.Args()); n == 0 || n > len(into) {
		return in, fmt.Errorf("%s() cannot take %d arguments", in.Sort, n)
	}
	for i, argument := range call.Args() {
		text, isText := argument.AsLiteral().(types.String)
		if !isText {
			return in, fmt.Errorf("%s() takes text in quotes, not a computed argument", in.Sort)
		}
		*into[i] = string(text)
	}
	return in, nil
}

// ErrNotFinite is the outcome of a division by zero, or of the average of nothing.
var ErrNotFinite = errors.New("the result is not a finite number")

// Eval computes the variable from the values of its Inputs: float64, []float64, string or bool.
func (f *Formula) Eval(ctx context.Context, inputs []any) (model.Value, error) {
	named := make(map[string]any, len(inputs))
	for i, v := range inputs {
		named[f.Inputs[i].name] = v
	}
	result, _, err := f.program.ContextEval(ctx, named)
	if err != nil {
		return model.Value{}, err
	}

	switch v := result.(type) {
	case types.Bool:
		return model.Bool(bool(v)), nil
	case types.String:
		if len(v) > maxBytes {
			return model.Value{}, fmt.Errorf("the result is longer than %d bytes", maxBytes)
		}
		return model.String(string(v)), nil
	case types.Int:
		return model.Float64(float64(v)), nil
	case types.Double:
		if !math.IsNaN(float64(v)) && !math.IsInf(float64(v), 0) {
			return model.Float64(float64(v)), nil
		}
	}
	return model.Value{}, ErrNotFinite
}
