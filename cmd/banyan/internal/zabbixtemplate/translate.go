package zabbixtemplate

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"banyan/internal/condition"
	"banyan/internal/text/lazyregexp"
	"banyan/model"
)

var errScopes = errors.New("it combines items of a discovery rule with others, or SNMP with agent items")

// The types of values.
const (
	isNumber = iota
	isText
	isTruth
)

// value is a term translated to CEL code, with what is known about its result.
type value struct {
	cel      string
	typ      int
	compound bool // it needs parentheses as an operand
	mayBeInt bool // a number that may be an integer; CEL does not mix integers with doubles
	ofChange bool // it is computed from the sample before the latest
	nullable bool // a variable that the device may lack

	constant bool // number or text has the value
	number   float64
	text     string

	byRow    bool   // constant within each row, from a macro with contexts; number is the default
	compared *value // set if the value is the threshold comparison "compared operator limit"
	limit    *value
	operator string
	macro    string // the user macro that the value comes from, as written
}

func constant(n float64) value { return value{cel: numberText(n), constant: true, number: n} }

func literal(text string) value {
	return value{cel: strconv.Quote(text), typ: isText, constant: true, text: text}
}

func truth(holds bool) value {
	return value{cel: strconv.FormatBool(holds), typ: isTruth, constant: true, number: map[bool]float64{true: 1}[holds]}
}

// operand returns the code, in parentheses if needed.
func (v value) operand() string {
	if v.compound {
		return "(" + v.cel + ")"
	}
	return v.cel
}

// double returns the code of a number as a CEL double, for arithmetic.
func (v value) double() string {
	switch {
	case v.constant && !strings.ContainsAny(v.cel, ".e"):
		return v.cel + ".0"
	case v.mayBeInt:
		return "double(" + v.cel + ")"
	}
	return v.operand()
}

// failIfNull wraps a variable that the device may lack, so that a test for equality is unknown in
// that case, as in Zabbix. Otherwise null would simply differ from every value.
func (v value) failIfNull() value {
	switch {
	case !v.nullable:
		return v
	case v.typ == isText:
		return value{cel: "string(" + v.cel + ")", typ: isText}
	}
	return value{cel: "number(" + v.cel + ")"}
}

func (v value) negated() value {
	if v.constant {
		return truth(v.number == 0)
	}
	return value{cel: "!" + v.operand(), typ: isTruth}
}

// translator turns the expressions of one trigger, or a formula, into CEL.
type translator struct {
	*template
	group   *group
	ownKey  string // the key of the item to which the trigger belongs
	formula bool   // translating a calculated item, which cannot use earlier samples

	state     float64 // the value of {TRIGGER.VALUE}: 1 during a problem
	usesState bool
	constants []string // as written, for $1 to $9 in the name

	scope   *scope
	items   []*point // in the order of their first use; the check watches the first
	uses    []*point // one for each function, as {ITEM.VALUE2} counts them
	counted []*point // items whose result depends on how often they are sampled
	err     error

	usesNoData, seesDecimals, measuresChange bool
}

func (tr *translator) fail(format string, args ...any) value {
	return tr.check(fmt.Errorf(format, args...))
}

// check records err if it is the first error, and returns a dummy value.
func (tr *translator) check(err error) value {
	if tr.err == nil {
		tr.err = err
	}
	return value{cel: "0"}
}

// withoutHint drops the hint from a CEL error, which helps only users who write CEL themselves.
func withoutHint(err error) error {
	if known := (*model.Error)(nil); errors.As(err, &known) {
		return fmt.Errorf("as CEL, %.200s", known.Detail)
	}
	return err
}

func (tr *translator) translate(text string) value {
	t, err := parseExpression(text, tr.ownKey, tr.formula)
	if err != nil {
		return tr.check(err)
	}
	return tr.value(t)
}

// condition translates a trigger's expression.
func (tr *translator) condition(text string) (value, error) {
	v := tr.asTruth(tr.translate(text))
	tr.validate(v)
	return v, tr.err
}

func (tr *translator) validate(v value) {
	if tr.err == nil {
		_, err := condition.ParseCheck(v.cel)
		tr.check(withoutHint(err))
	}
}

// translateFormula translates the formula of a calculated item.
func (tr *translator) translateFormula(text string) (string, error) {
	v := tr.translate(text)
	if v.typ == isText {
		tr.fail("its formula gives a text")
	}
	v = tr.asNumber(v)
	if tr.err == nil {
		_, err := condition.ParseCheckMeasure(v.cel)
		tr.check(withoutHint(err))
	}
	return v.cel, tr.err
}

// value translates a term and its operands.
func (tr *translator) value(t *term) value {
	operands := make([]value, len(t.operands))
	for i, operand := range t.operands {
		if operands[i] = tr.value(operand); len(operands[i].cel) > condition.MaxBytes {
			tr.fail("its expression is too long")
		}
	}
	if t.written && tr.state == 0 {
		tr.constants = append(tr.constants, t.text)
	}
	switch {
	case tr.err != nil:
		return value{}
	case t.kind == termNumber:
		return tr.asNumber(literal(t.text))
	case t.kind == termText:
		return tr.text(t.text)
	case t.kind == termMacro:
		v := tr.macro(t.text)
		v.macro = t.text
		return v
	case t.kind == termHistory:
		return tr.history(t)
	case t.kind == termFunction:
		return tr.function(t.text, operands)
	case t.kind == "not":
		return tr.asTruth(operands[0]).negated()
	case t.kind == "and" || t.kind == "or":
		return logic(t.kind == "or", tr.asTruth(operands[0]), tr.asTruth(operands[1]))
	case strings.Contains("+-*/", t.kind):
		return tr.arithmetic(t.kind, tr.asNumber(operands[0]), tr.asNumber(operands[1]))
	}
	return tr.compare(t.kind, operands[0], operands[1])
}

func (tr *translator) asNumber(v value) value {
	switch {
	case v.typ == isNumber:
		return v
	case v.typ == isTruth && v.constant:
		return constant(v.number)
	case v.typ == isTruth:
		return value{cel: v.operand() + " ? 1.0 : 0.0", compound: true}
	case !v.constant:
		return value{cel: "number(" + v.cel + ")"}
	}
	n, ok := numberOf(v.text)
	if !ok {
		return tr.fail("%.80q is used as a number", v.text)
	}
	return constant(n)
}

func (tr *translator) asTruth(v value) value {
	if v.typ == isTruth {
		return v
	}
	return tr.compare("<>", tr.asNumber(v), constant(0))
}

// logic returns a || b if or is true, and a && b otherwise. It folds constants.
func logic(or bool, a, b value) value {
	if b.constant {
		a, b = b, a
	}
	switch {
	case a.constant && a.number != 0 == or:
		return a
	case a.constant:
		return b
	case or:
		return value{cel: a.cel + " || " + b.cel, typ: isTruth, compound: true, operator: "||"}
	}
	for _, v := range []*value{&a, &b} {
		if v.operator == "||" {
			v.cel = v.operand()
		}
	}
	return value{cel: a.cel + " && " + b.cel, typ: isTruth, compound: true}
}

var sampleBefore = lazyregexp.New(`ago\([\w.]+, 1\)`)

// arithmetic translates +, -, * and /. It folds constants.
func (tr *translator) arithmetic(operator string, a, b value) value {
	n := map[string]float64{"+": a.number + b.number, "-": a.number - b.number, "*": a.number * b.number, "/": a.number / b.number}[operator]
	isFixed := func(v value) bool { return v.constant || v.byRow }
	fixed := isFixed(a) && isFixed(b)
	ofChange := sampleBefore.MatchString(a.cel + b.cel)
	switch {
	case fixed && (math.IsNaN(n) || math.IsInf(n, 0)):
		return tr.fail("it divides by zero, or a number is too large")
	case a.constant && b.constant:
		return constant(n)
	case operator == "/" && (!b.constant || b.number == 0):
		return value{cel: "divide(" + a.cel + ", " + b.cel + ")", ofChange: ofChange}
	}
	return value{cel: a.double() + " " + operator + " " + b.double(), compound: true, ofChange: ofChange, byRow: fixed, number: n}
}

func holds(operator string, a, b float64) bool {
	return map[string]bool{"=": a == b, "<>": a != b, "<": a < b, "<=": a <= b, ">": a > b, ">=": a >= b}[operator]
}

var mirrored = map[string]string{"=": "=", "<>": "<>", "<": ">", "<=": ">=", ">": "<", ">=": "<="}

// compare translates a comparison, with Zabbix's rules for mixed types. A constant is moved to the
// right side, so that a check can use it as its threshold.
func (tr *translator) compare(operator string, a, b value) value {
	if (a.constant || a.byRow) && !b.constant {
		a, b, operator = b, a, mirrored[operator]
	}
	if !b.constant || b.number != 0 {
		tr.measuresChange = tr.measuresChange || a.ofChange || b.ofChange
	}
	sign, equality := map[string]string{"=": "==", "<>": "!="}[operator]
	if equality {
		a, b = a.failIfNull(), b.failIfNull()
	}
	bothText := a.typ == isText && b.typ == isText
	if _, numeric := numberOf(b.text); equality && bothText && !numeric {
		if a.constant {
			return truth(a.text == b.text == (operator == "="))
		}
		return value{cel: a.operand() + " " + sign + " " + b.operand(), typ: isTruth, compound: true}
	}
	b = tr.asNumber(b)
	if equality && a.typ == isText && !a.constant {
		// Zabbix compares numbers if the text is one. Any other text differs from every number.
		v := value{cel: a.operand() + `.matches("^ *[+-]?[0-9]+([.][0-9]*)? *$") && number(` + a.cel + ") == " + b.double(), typ: isTruth, compound: true}
		if operator == "<>" {
			return v.negated()
		}
		return v
	}
	// A truth value counts as 1 or 0, so comparing it with a constant can be simplified.
	if a.typ == isTruth && b.constant {
		switch ifTrue, ifFalse := holds(operator, 1, b.number), holds(operator, 0, b.number); {
		case ifTrue == ifFalse:
			return truth(ifTrue)
		case ifTrue:
			return a
		}
		return a.negated()
	}
	if a = tr.asNumber(a); a.constant {
		return truth(holds(operator, a.number, b.number))
	}
	if equality && a.mayBeInt {
		return value{cel: a.operand() + " " + sign + " " + b.operand(), typ: isTruth, compound: true}
	} else if equality {
		return value{cel: a.double() + " " + sign + " " + b.double(), typ: isTruth, compound: true}
	}
	v := value{cel: a.operand() + " " + operator + " " + b.operand(), typ: isTruth, compound: true}
	if b.constant || b.byRow {
		v.compared = &a
		v.limit = &b
		v.operator = operator
	}
	return v
}

// text translates a text that may contain macros.
func (tr *translator) text(text string) value {
	text, err := tr.expand(text)
	tr.check(err)
	found := discoveryMacro.FindAllStringIndex(text, -1)
	if found == nil {
		return literal(text)
	}
	var parts []string
	done := 0
	for _, at := range found {
		column := tr.column(text[at[0]:at[1]])
		if column == nil {
			return tr.fail("its discovery rule does not provide %s", text[at[0]:at[1]])
		}
		parts = append(parts, strconv.Quote(text[done:at[0]]), "vars."+column.name)
		done = at[1]
	}
	parts = slices.DeleteFunc(append(parts, strconv.Quote(text[done:])), func(part string) bool { return part == `""` })
	return value{cel: strings.Join(parts, " + "), typ: isText, compound: len(parts) > 1}
}

// column returns the column of a discovery macro, or nil.
func (tr *translator) column(macro string) *point {
	if tr.group.table == nil || tr.scope != nil && tr.scope != tr.group.table {
		return nil
	}
	tr.scope = tr.group.table
	return tr.scope.macro(macro)
}

// macro translates a macro that is an operand. If its value depends on the row's context, it becomes
// a chain of conditional expressions.
func (tr *translator) macro(text string) value {
	end := strings.LastIndexByte(text, '}') + 1
	use, isUser := macroOf(text[:end])
	switch {
	case strings.HasPrefix(text, "{TRIGGER"):
		tr.usesState = true
		return constant(tr.state)
	case !isUser && end < len(text):
		return tr.arithmetic("*", tr.asNumber(tr.text(text[:end])), constant(suffixes[text[end:]]))
	case !isUser || !tr.varies(use):
		v := tr.text(text)
		if _, numeric := numberOf(v.text); numeric {
			return tr.asNumber(v)
		}
		return v
	}
	context, choices := tr.text(use.context), ""
	for _, m := range tr.definitions(use.name) {
		if m.secret {
			return tr.fail(secretMisplaced, m.name)
		}
		n := tr.asNumber(literal(m.value + text[end:]))
		switch {
		case m.context == "":
			return value{cel: choices + n.double(), compound: true, byRow: true, number: n.number}
		case m.regex:
			choices += context.operand() + ".matches(" + strconv.Quote(m.context) + ") ? " + n.double() + " : "
		default:
			choices += context.operand() + " == " + strconv.Quote(m.context) + " ? " + n.double() + " : "
		}
		if len(choices) > condition.MaxBytes {
			return tr.fail("the macro {$%s} has too many contexts", use.name)
		}
	}
	return tr.fail("the macro {$%s} has no value without a context; give it with --macro", use.name)
}
