package condition

import (
	"fmt"
	"regexp/syntax"
	"strings"
	"sync"

	"banyan/model"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// Limits of an expression.
const (
	MaxBytes = 4096
	maxDepth = 50
	// maxCost is the maximum cost of evaluating one event, in CEL's units: about one per step and
	// per ten characters examined. An evaluation that exceeds it counts as false.
	maxCost = 5_000
	// CEL charges for a regular expression only after matching it, so it has limits of its own:
	// maxSteps instructions when compiled, and MostText bytes of input.
	maxSteps = 500
	MostText = 8 << 10
)

// Condition is a compiled expression. It is safe for concurrent use.
type Condition struct {
	text       string
	fast       fastFunc // the fast path; nil if the expression needs CEL's interpreter
	program    cel.Program
	term       *Term
	bySeverity severities // precomputed verdict for each severity
	matches    bool       // it uses a regular expression
	paths      bool       // it refers to path

	names      map[string]bool // the variables that it uses
	substrings []string        // see Substrings
	anyDigits  bool            // see IgnoresDigits
}

// Names lists the variables that an expression can use, with their descriptions, in display order.
var Names = []struct{ Name, Means string }{
	{"severity", "compare with debug, info, notice, warning, error, critical"},
	{"message", "the first 8 KiB of the message"},
	{"source", "the source, such as a host name or address"},
	{"name", "the event name"},
	{"path", "the event's context; path.below(\"/devices\") matches a subtree"},
	{"fields", `fields.level < 0.2 or fields["ifIndex.3"] == 3; a missing field never matches`},
	{"count", "the number of events that this one represents"},
	{"time", "when it happened, or else when it was stored: time.getHours() < 6"},
	{"node", "the ID of the node of origin"},
}

// environment returns the CEL declarations for expressions. It is built on first use, which takes a
// millisecond.
var environment = sync.OnceValues(func() (*cel.Env, error) {
	options := []cel.EnvOption{
		cel.ParserRecursionLimit(maxDepth), cel.ParserExpressionSizeLimit(MaxBytes), cel.CrossTypeNumericComparisons(true),
		cel.Variable("severity", cel.IntType), cel.Variable("message", cel.StringType), cel.Variable("source", cel.StringType), cel.Variable("name", cel.StringType),
		cel.Variable("path", cel.StringType), cel.Variable("fields", cel.MapType(cel.StringType, cel.DynType)), cel.Variable("count", cel.IntType),
		cel.Variable("time", cel.TimestampType), cel.Variable("node", cel.StringType),
		cel.Function("below", cel.MemberOverload("string_below_string", []*cel.Type{cel.StringType, cel.StringType}, cel.BoolType, cel.BinaryBinding(below))),
	}
	for severity := model.SeverityDebug; severity <= model.SeverityCritical; severity++ {
		options = append(options, cel.Constant(severity.String(), cel.IntType, types.Int(severity)))
	}
	return cel.NewEnv(options...)
})

// below reports whether a path is at or below another.
func below(path, ancestor ref.Val) ref.Val {
	at, isPath := path.Value().(string)
	root, isRoot := ancestor.Value().(string)
	return types.Bool(isPath && isRoot && isBelow(at, root))
}

func isBelow(path, root string) bool {
	root = strings.TrimSuffix(root, "/")
	return path == root || strings.HasPrefix(path, root) && path[len(root)] == '/'
}

// Parse compiles and type-checks an expression.
func Parse(text string) (*Condition, error) {
	if len(text) > MaxBytes {
		return nil, model.Errorf(model.KindInvalid, "a condition has %d bytes, at most %d are allowed", len(text), MaxBytes)
	}
	env, err := environment()
	if err != nil {
		return nil, model.Errorf(model.KindInternal, "preparing conditions: %w", err)
	}
	checked, problems := env.Compile(text)
	if err := problems.Err(); err != nil {
		return nil, compileError(problems)
	}
	if err := checkPatterns(checked); err != nil {
		return nil, err
	}
	if t := checked.OutputType(); t != cel.BoolType && t != cel.DynType {
		return nil, badCondition(fmt.Sprintf("the condition is a %s, and has to be true or false", checked.OutputType()))
	}
	program, err := env.Program(checked, cel.EvalOptions(cel.OptOptimize), cel.CostLimit(maxCost))
	if err != nil {
		return nil, badCondition(err.Error()) // an invalid regular expression
	}
	q := fastCompiler{ast: checked.NativeRep()}
	fast := q.compile()
	return &Condition{
		names: namesIn(q.ast), anyDigits: q.ignoresDigits(), substrings: q.substrings(q.ast.Expr()),
		text: text, fast: fast, matches: q.matches > 0, paths: namesPath(q.ast), program: program, term: q.term(q.ast.Expr()), bySeverity: q.severities(q.ast.Expr()),
	}, nil
}

func namesPath(tree *ast.AST) bool {
	return len(ast.MatchDescendants(ast.NavigateAST(tree), func(e ast.NavigableExpr) bool { return e.Kind() == ast.IdentKind && e.AsIdent() == "path" })) > 0
}

// NamesPath reports whether the condition refers to the context's path.
func (c *Condition) NamesPath() bool { return c != nil && c.paths }

// checkPatterns refuses regular expressions that are too complex, or that are not literals and so
// could come from an event.
func checkPatterns(checked *cel.Ast) error {
	for _, call := range ast.MatchDescendants(ast.NavigateAST(checked.NativeRep()), ast.FunctionMatcher("matches")) {
		arguments := call.AsCall().Args()
		pattern := arguments[len(arguments)-1]
		text, isText := "", false
		if pattern.Kind() == ast.LiteralKind {
			text, isText = pattern.AsLiteral().Value().(string)
		}
		if !isText {
			return badCondition("the pattern of matches must be a quoted string")
		}
		parsed, err := syntax.Parse(text, syntax.Perl)
		if err != nil {
			return badCondition(err.Error())
		}
		if steps, err := syntax.Compile(parsed.Simplify()); err != nil || len(steps.Inst) > maxSteps {
			return badCondition(fmt.Sprintf("the pattern %.40q is too long: it repeats too much", text))
		}
	}
	return nil
}

// Optional is like Parse, but returns nil for empty text. A nil Condition always holds.
func Optional(text string) (*Condition, error) {
	if text == "" {
		return nil, nil //nolint:nilnil // nil means no condition
	}
	return Parse(text)
}

// compileError returns an error for the first problem, with its position.
func compileError(problems *cel.Issues) error {
	first := problems.Errors()[0]
	what, _, _ := strings.Cut(first.Message, " (in container")
	return badCondition(fmt.Sprintf("the condition is wrong in line %d at character %d: %s", first.Location.Line(), first.Location.Column()+1, what))
}

// badCondition rejects an expression, with a hint that lists the variables it can use.
func badCondition(detail string) error {
	names := make([]string, len(Names))
	for i, n := range Names {
		names[i] = n.Name
	}
	return &model.Error{
		Kind: model.KindInvalid, Detail: detail,
		Remedy: `write it like severity >= warning && source == "pump"; it can name ` + strings.Join(names, ", "),
	}
}

// String returns the expression's text.
func (c *Condition) String() string { return c.text }

// Subject is an event as one principal may see it.
type Subject struct {
	*model.KeptEvent
	Path   string                        // the path of its context; empty if unknown
	Shown  func(model.Value) model.Value // redacts a field's value for the principal; nil shows everything
	fields map[string]any
}

// Holds reports whether the condition is true of an event. An evaluation error, such as a missing
// field or a wrong type, counts as false.
func (c *Condition) Holds(subject *Subject) bool {
	if c == nil {
		return true
	}
	if c.fast != nil {
		return c.fast(subject) == yes
	}
	return c.interpret(subject)
}

// interpret evaluates the condition with CEL's interpreter.
func (c *Condition) interpret(subject *Subject) bool {
	result, _, err := c.program.Eval(subject)
	return err == nil && result == types.True
}

// Parent implements cel.Activation.
func (s *Subject) Parent() cel.Activation { return nil }

// ResolveName returns the value of a variable, for CEL.
func (s *Subject) ResolveName(name string) (any, bool) {
	switch name {
	case "severity":
		return int64(s.Severity), true
	case "message":
		return truncate(s.Message), true
	case "source":
		return truncate(s.Source), true
	case "name":
		return s.Name, true
	case "path":
		return s.Path, true
	case "fields":
		return s.fieldMap(), true
	case "count":
		return int64(max(s.Count, 1)), true
	case "time":
		if s.Time != 0 {
			return s.Time.Std(), true
		}
		return s.Committed.Std(), true
	case "node":
		return s.Origin.String(), true
	}
	return nil, false
}

// field returns a field's value, and whether the event has the field.
func (s *Subject) field(name string) (model.Value, bool) {
	for i := range s.Fields {
		if s.Fields[i].Name == name {
			if s.Shown != nil {
				return s.Shown(s.Fields[i].Value), true
			}
			return s.Fields[i].Value, true
		}
	}
	return model.Value{}, false
}

// fieldMap returns the fields as a map, which it builds on first use.
func (s *Subject) fieldMap() map[string]any {
	if s.fields == nil {
		s.fields = make(map[string]any, len(s.Fields))
		for i := range s.Fields {
			v := s.Fields[i].Value
			if s.Shown != nil {
				v = s.Shown(v)
			}
			s.fields[s.Fields[i].Name] = native(v)
		}
	}
	return s.fields
}

// native converts a value for CEL. Types that CEL lacks become strings.
func native(v model.Value) any {
	switch v.Type() {
	case model.TypeNone:
		return types.NullValue
	case model.TypeBool:
		return v.Bool()
	case model.TypeInt64:
		return v.Int64()
	case model.TypeFloat64:
		return v.Float64()
	case model.TypeTime:
		return v.Time().Std()
	case model.TypeDuration:
		return v.Duration()
	case model.TypeBytes:
		return v.Bytes()
	case model.TypeString:
		return truncate(v.Text())
	}
	return truncate(v.String())
}

// truncate shortens text to the MostText bytes that a condition examines.
func truncate(text string) string { return text[:min(len(text), MostText)] }
