package zabbixtemplate

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"banyan/internal/condition"
	"banyan/internal/text/lazyregexp"
)

// function translates a function whose arguments are other terms, such as abs or between.
func (tr *translator) function(name string, operands []value) value {
	switch {
	case name == "now" && len(operands) == 0 && !tr.formula:
		return value{cel: "double(int(now))"}
	case name == "length" && len(operands) == 1 && operands[0].typ == isText:
		return value{cel: "double(size(" + operands[0].cel + "))"}
	case name == "length" && len(operands) == 1:
		return value{cel: "double(size(string(" + operands[0].cel + ")))"}
	case name == "abs" && len(operands) == 1:
		return value{cel: "abs(" + tr.asNumber(operands[0]).cel + ")", ofChange: operands[0].ofChange}
	case name == "bitand" && len(operands) == 2:
		return value{cel: "bitand(" + tr.asNumber(operands[0]).cel + ", " + tr.asNumber(operands[1]).cel + ")"}
	case name == "between" && len(operands) == 3:
		return logic(false, tr.compare(">=", operands[0], operands[1]), tr.compare("<=", operands[0], operands[2]))
	case name == "in" && len(operands) > 1:
		v := truth(false)
		for _, choice := range operands[1:min(len(operands), condition.MaxBytes/8)] { // more are too long anyway
			v = logic(true, v, tr.compare("=", operands[0], choice))
		}
		return v
	}
	return tr.fail("a check has no function %s", name)
}

// history translates a history function, whose first argument is an item, such as last or avg.
func (tr *translator) history(t *term) value {
	p, err := tr.group.point(t.key)
	switch {
	case !tr.isPart(t.host):
		return tr.fail("it uses an item of %.80q", t.host)
	case err != nil:
		return tr.check(err)
	case tr.scope != nil && tr.scope != p.scope:
		return tr.check(errScopes)
	}
	tr.scope = p.scope
	tr.uses = append(tr.uses, p)
	if !slices.Contains(tr.items, p) {
		tr.items = append(tr.items, p)
	}
	c := call{translator: tr, point: p, name: "vars." + p.name, parameters: make([]string, max(4, len(t.parameters)))}
	if p == tr.items[0] && !tr.formula {
		c.name = "value"
	}
	for i, text := range t.parameters {
		c.parameters[i], err = tr.expandConstant(text)
		tr.check(err)
	}
	if t.legacy {
		return c.legacy(t.text)
	}
	return c.modern(t.text)
}

// call translates one call of a history function.
type call struct {
	*translator
	point      *point
	name       string // the point's name in CEL
	parameters []string
}

// modern translates the functions of Zabbix 5.4 and later.
func (c *call) modern(function string) value {
	period, shift, _ := strings.Cut(c.parameters[0], ":")
	if shift != "" && function != "last" {
		return c.fail("%s has a time shift", function)
	}
	switch function {
	case "last":
		return c.last(period, strings.TrimPrefix(shift, "now-"))
	case "change":
		return c.change()
	case "avg", "min", "max", "sum":
		return c.aggregate(function, period)
	case "count":
		return c.count(period, c.parameters[1], c.parameters[2])
	case "find":
		return c.find(period, c.parameters[1], c.parameters[2])
	case "timeleft":
		return c.timeLeft(period, c.parameters[1], c.parameters[2])
	case "fuzzytime":
		if c.point.text {
			return c.fail("fuzzytime is applied to a text")
		}
		return c.compare("<=", value{cel: "abs(" + c.window("clock_offset", "#1", "") + ")"}, literal(period))
	case "nodata": // a check is evaluated when there are data
		c.usesNoData = true
		if c.formula {
			return c.fail("its formula needs earlier values")
		}
		return truth(false)
	}
	return c.fail("a check has no function %s", function)
}

// legacy translates the functions from before Zabbix 5.4.
func (c *call) legacy(function string) value {
	first, second := c.parameters[0], c.parameters[1]
	nth := first
	if !strings.HasPrefix(nth, "#") {
		nth = "" // seconds are ignored
	}
	switch function {
	case "last":
		return c.last(nth, second)
	case "prev":
		return c.ago(1)
	case "diff":
		return c.compare("<>", c.ago(0), c.ago(1))
	case "change":
		return c.change()
	case "abschange":
		return c.function("abs", []value{c.change()})
	case "strlen":
		return c.function("length", []value{c.last(nth, second)})
	case "band":
		return c.function("bitand", []value{c.last(nth, c.parameters[2]), literal(second)})
	case "str", "regexp", "iregexp":
		return c.find(second, strings.Replace(function, "str", "like", 1), first)
	case "count":
		if c.parameters[3] == "" {
			return c.count(first, c.parameters[2], second)
		}
	case "delta":
		if second == "" {
			return c.arithmetic("-", c.aggregate("max", first), c.aggregate("min", first))
		}
	case "avg", "min", "max", "sum":
		if second == "" {
			return c.aggregate(function, first)
		}
	case "timeleft":
		if second == "" {
			return c.timeLeft(first, c.parameters[2], c.parameters[3])
		}
	case "fuzzytime":
		return c.modern(function)
	default:
		c.parameters[0] = ""
		if function != "find" {
			return c.modern(function)
		}
	}
	return c.fail("%s has a time shift", function)
}

// typed wraps CEL code that yields a sample of the point, and truncates it if Zabbix does.
func (c *call) typed(cel string) value {
	switch {
	case c.point.text:
		return value{cel: cel, typ: isText}
	case c.point.truncated && !c.formula:
		return value{cel: "floor(" + cel + ")"}
	}
	return value{cel: cel, mayBeInt: true}
}

// latest returns the latest sample. Any variable other than the check's own value is null if the
// device lacks it.
func (c *call) latest() value {
	v := c.typed(c.name)
	switch {
	case c.name == "value" || c.formula:
	case c.point.substitute != nil && c.point.text:
		v.cel = c.name + " == null ? " + c.point.substitute.cel + " : " + v.cel
		v.compound = true
	case c.point.substitute != nil:
		v = value{cel: c.name + " == null ? " + c.point.substitute.double() + " : " + v.double(), compound: true}
	default:
		v.nullable = v.cel == c.name
	}
	return v
}

func (c *call) timeLeft(period, limit, fit string) value {
	if c.point.text || fit != "" && fit != "linear" {
		return c.fail("timeleft is converted only for numbers, with a linear fit")
	}
	return value{cel: c.window("time_left", period, ", "+c.asNumber(literal(limit)).cel)}
}

// noteDecimals records that a function works with decimals which Zabbix cuts off each sample.
func (c *call) noteDecimals() { c.seesDecimals = c.seesDecimals || c.point.truncated }

// ago returns an earlier sample: 0 is the latest, 1 the one before it, and so on.
func (c *call) ago(samples int) value {
	if samples == 0 {
		return c.latest()
	}
	return c.typed(c.window("ago", "#"+strconv.Itoa(samples), ""))
}

func (c *call) last(nth, shift string) value {
	n, err := strconv.Atoi(strings.TrimPrefix(cmp.Or(nth, "#1"), "#"))
	d, plain := durationOf(cmp.Or(shift, "0"))
	hasCountSign := nth == "" || nth[0] == '#'
	validCount := err == nil && n >= 1 && hasCountSign
	countAndShift := d > 0 && n > 1
	switch {
	case !validCount || !plain || countAndShift:
		return c.fail("last has the parameters %.40q and %.40q", nth, shift)
	case d > 0:
		return c.typed(c.window("ago", shift, ""))
	}
	return c.ago(n - 1)
}

func (c *call) change() value {
	if c.point.text {
		return c.compare("<>", c.ago(0), c.ago(1))
	}
	return c.arithmetic("-", c.ago(0), c.ago(1))
}

func (c *call) aggregate(function, period string) value {
	switch {
	case c.point.text:
		return c.fail("%s is applied to a text", function)
	case period == "#1":
		return c.ago(0)
	case function == "min" || function == "max":
		return c.typed(c.window(function+"_over", period, ""))
	}
	c.noteDecimals()
	return value{cel: c.window(function+"_over", period, ""), mayBeInt: true}
}

// window returns CEL code that calls a function on the samples of a period, which is a count such
// as #3 or a duration. test holds any further arguments.
func (c *call) window(function, period, test string) string {
	size := ""
	count, err := strconv.Atoi(strings.TrimPrefix(period, "#"))
	span, isSpan := durationOf(period)
	isCount := strings.HasPrefix(period, "#")
	validCount := err == nil && count > 0 && count < condition.MaxWindowSamples
	switch {
	case c.formula:
		c.fail("its formula needs earlier values")
	case isCount && validCount:
		size = strconv.Itoa(count)
	case isSpan && span > 0 && span <= condition.MaxWindowSpan:
		size = strconv.Quote(durationText(span))
	default:
		c.fail("its period is %.40q; a check looks back up to 24 hours", period)
	}
	// Whether a value differs from the sample before means the same at any interval.
	dependsOnInterval := isCount || function == "sum_over" || function == "count_over"
	if period != "#1" && dependsOnInterval {
		c.counted = append(c.counted, c.point)
		if c.point.discards {
			c.fail("it counts the values of an item that discards unchanged ones")
		}
	}
	return fmt.Sprintf("%s(%s, %s%s)", function, c.name, size, test)
}

var signs = map[string]string{"eq": "==", "ne": "!=", "gt": ">", "ge": ">=", "lt": "<", "le": "<="}

// test translates the operator and pattern of count and find into the arguments of count_over.
func (c *call) test(operator, pattern string) (sign, operand string) {
	if c.escapesBackslashes() {
		pattern = strings.ReplaceAll(pattern, `\\`, `\`)
	}
	if operator == "" {
		operator = map[bool]string{false: "eq", true: "like"}[c.point.text]
	}
	sign = signs[operator]
	equality := sign == "==" || sign == "!="
	switch {
	case operator == "like":
		return "contains", strconv.Quote(pattern)
	case operator == "regexp" || operator == "iregexp":
		pattern, err := c.pattern(pattern)
		c.check(err)
		if operator == "iregexp" {
			pattern = "(?i)" + pattern
		}
		return "matches", strconv.Quote(pattern)
	case sign == "" || c.point.text && !equality:
		c.fail("the operator %.40q does not fit its item", operator)
	case c.point.text:
		return sign, strconv.Quote(pattern)
	}
	return sign, c.asNumber(literal(pattern)).cel
}

var fromSeven = lazyregexp.New(`^(?:[7-9]|\d\d)\.`)

// escapesBackslashes reports whether the export doubles backslashes in the parameters of functions.
func (c *call) escapesBackslashes() bool { return fromSeven.MatchString(c.export.get("version")) }

func (c *call) count(period, operator, pattern string) value {
	test := ""
	if operator != "" || pattern != "" {
		sign, operand := c.test(operator, pattern)
		test = fmt.Sprintf(", %q, %s", sign, operand)
	}
	if period == "#1" && test != "" {
		return c.asNumber(c.find(period, operator, pattern))
	} else if test != "" {
		c.noteDecimals()
	}
	return value{cel: c.window("count_over", period, test), mayBeInt: true}
}

func (c *call) find(period, operator, pattern string) value {
	if period != "" && period != "#1" {
		v := c.compare(">", c.count(period, operator, pattern), constant(0))
		return value{cel: v.cel, typ: isTruth, compound: true}
	}
	sign, operand := c.test(operator, pattern)
	switch latest := c.latest().operand(); {
	case sign != "contains" && sign != "matches":
		if !c.point.text {
			return c.compare(cmp.Or(map[string]string{"==": "=", "!=": "<>"}[sign], sign), c.latest(), c.asNumber(literal(pattern)))
		}
		return value{cel: c.latest().failIfNull().operand() + " " + sign + " " + operand, typ: isTruth, compound: true}
	case c.point.text:
		return value{cel: latest + "." + sign + "(" + operand + ")", typ: isTruth}
	default:
		return value{cel: "string(" + latest + ")." + sign + "(" + operand + ")", typ: isTruth}
	}
}
