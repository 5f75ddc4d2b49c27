package zabbixtemplate

import (
	"fmt"
	"go/ast"
	goparser "go/parser"
	"go/token"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"banyan/internal/text/lazyregexp"
)

// Banyan runs no JavaScript. This file recognises the scripts that need no interpreter.

var (
	scriptComments = lazyregexp.New(`(?s)/\*.*?\*/|//[^\n]*`)
	returned       = lazyregexp.New(`^return\b[ \t]*([^\n;]{1,500})[\s;]*$`)
	decimal        = lazyregexp.New(`^(?:(?:0|[1-9]\d*)(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$`)
)

func withoutComments(script string) string {
	return strings.TrimSpace(scriptComments.ReplaceAllString(script, " "))
}

// linear is factor*value + offset.
type linear struct {
	factor, offset float64
	text           bool // it is the raw value, a string in JavaScript, so + would concatenate
}

// linearScript reads a script that returns a linear function of the value. For such arithmetic,
// JavaScript has the syntax of Go.
func linearScript(script string) (linear, bool) {
	parts := returned.FindStringSubmatch(withoutComments(script))
	if parts == nil {
		return linear{}, false
	}
	e, err := goparser.ParseExpr(parts[1])
	if err != nil {
		return linear{}, false
	}
	return linearOf(e)
}

func linearOf(e ast.Expr) (linear, bool) {
	switch e := e.(type) {
	case *ast.Ident:
		return linear{factor: 1, text: true}, e.Name == "value"
	case *ast.BasicLit:
		n, err := strconv.ParseFloat(e.Value, 64)
		return linear{offset: n}, err == nil && decimal.MatchString(e.Value)
	case *ast.ParenExpr:
		return linearOf(e.X)
	case *ast.CallExpr:
		name, named := e.Fun.(*ast.Ident)
		convertsToNumber := named && (name.Name == "Number" || name.Name == "parseFloat")
		if convertsToNumber && len(e.Args) == 1 {
			a, ok := linearOf(e.Args[0])
			return linear{factor: a.factor, offset: a.offset}, ok
		}
	case *ast.UnaryExpr:
		a, ok := linearOf(e.X)
		a.text = false
		result, known := linear{}.apply(e.Op, a)
		isSign := e.Op == token.ADD || e.Op == token.SUB
		return result, ok && known && isSign
	case *ast.BinaryExpr:
		a, okA := linearOf(e.X)
		b, okB := linearOf(e.Y)
		result, known := a.apply(e.Op, b)
		return result, okA && okB && known
	}
	return linear{}, false
}

// apply computes "a operator b", and reports whether the result is still linear.
func (a linear) apply(operator token.Token, b linear) (linear, bool) {
	switch operator {
	case token.ADD:
		return linear{factor: a.factor + b.factor, offset: a.offset + b.offset}, !a.text && !b.text
	case token.SUB:
		return linear{factor: a.factor - b.factor, offset: a.offset - b.offset}, true
	case token.MUL:
		return linear{factor: a.factor*b.offset + b.factor*a.offset, offset: a.offset * b.offset}, a.factor == 0 || b.factor == 0
	case token.QUO:
		return linear{factor: a.factor / b.offset, offset: a.offset / b.offset}, b.factor == 0 && b.offset != 0
	}
	return linear{}, false
}

// compact returns the script of a step without comments, white space and semicolons. It is empty for
// other steps.
func (s step) compact() string {
	if s.kind != "JAVASCRIPT" {
		return ""
	}
	return strings.ReplaceAll(strings.Join(strings.Fields(withoutComments(s.parameter(0))), ""), ";", "")
}

var (
	projection = lazyregexp.New(`^var(\w+)=JSON\.parse\(value\)(?:var)?(\w+)=(\w+)\.map\(function\((\w+)\)\{return\{([^{}]+)\}\}\)returnJSON\.stringify\((\w+)\)$`)
	replacer   = lazyregexp.New(`^returnJSON\.stringify\(JSON\.parse\(value\),\[['"\w,]+\]\)$`)
	member     = lazyregexp.New(`^['"]?(\w+)['"]?:(\w+)\.(\w+)$`)
)

// projects reports whether a step only drops members from the objects of a list. Zabbix's own
// templates do that so as to discard unchanged lists.
func (s step) projects() bool {
	parts := projection.FindStringSubmatch(s.compact())
	if replacer.MatchString(s.compact()) {
		return true
	}
	namesAgree := parts != nil && parts[1] == parts[3] && parts[2] == parts[6]
	return namesAgree &&
		!slices.ContainsFunc(strings.Split(strings.TrimSuffix(parts[5], ","), ","), func(text string) bool {
			m := member.FindStringSubmatch(text)
			return m == nil || m[1] != m[3] || m[2] != parts[4]
		})
}

var (
	splitter = lazyregexp.New(`return\s+JSON\.stringify\(value\.trim\(\)\.split\(/( |\\s)\+/\)\)`)
	element  = lazyregexp.New(`^\$\.?\[(\d{1,2})\]$`)
)

// withFields replaces a script that splits a line at spaces, and the JSONPath that picks one field,
// by a regular expression. Zabbix's own templates read disk statistics this way.
func withFields(steps []step) []step {
	for i := 0; i+1 < len(steps); i++ {
		split := splitter.FindStringSubmatch(steps[i].parameter(0))
		pick := element.FindStringSubmatch(strings.TrimSpace(steps[i+1].parameter(0)))
		onlySplits := split != nil && steps[i].compact() == strings.ReplaceAll(split[0], " ", "")
		picksField := steps[i+1].kind == "JSONPATH" && pick != nil
		if onlySplits && picksField {
			field := steps[i+1]
			field.kind = "REGEX"
			field.parameters = []string{fmt.Sprintf(`^\s*(?:[^%[1]s]+%[1]s+){%[2]s}(\S+)`, split[1], pick[1]), `\1`}
			return slices.Concat(steps[:i], []step{field}, steps[i+2:])
		}
	}
	return steps
}

var rounding = lazyregexp.New(`^return(?:\+?(?:parseFloat|Number)\(value\)\.toFixed\(\d\)|Math\.round\(value\))$`)

const (
	scriptText    = `(?:"[^"\\\n]*"|'[^'\\\n]*')`
	scriptLiteral = `(?:` + scriptText + `|-?(?:0|[1-9]\d{0,14}))`
)

var (
	switchScript = lazyregexp.New(`(?s)^(?:var\s+(\w+)\s*;\s*)?switch\s*\(\s*value\s*\)\s*\{(.*)\}[\s;]*(?:return\s+(\w+)[\s;]*)?$`)
	switchCase   = lazyregexp.New(`^\s*(?:case\s*(` + scriptText + `)|default)\s*:\s*(?:return[ \t]+(` + scriptLiteral + `)|(\w+)\s*=\s*(` + scriptLiteral + `)[\s;]*(break\b)?)[\s;]*`)
	choiceScript = lazyregexp.New(`^return[ \t(]+value\s*===?\s*(` + scriptText + `)\s*\?\s*(` + scriptLiteral + `)\s*:\s*value[\s);]*$`)
)

// mapScript reads a script that replaces whole texts: a switch on the value with a default, or a choice
// between a constant and the value. It returns the keys of a step, or nil.
func mapScript(script string) (keys fields) {
	inside := func(literal string) string {
		if literal[0] == '"' || literal[0] == '\'' {
			literal = literal[1 : len(literal)-1]
		}
		return quote(literal)
	}
	if parts := choiceScript.FindStringSubmatch(strings.TrimSpace(script)); parts != nil {
		return fields{"map: {" + inside(parts[1]) + ": " + inside(parts[2]) + "}"}
	}
	parts := switchScript.FindStringSubmatch(strings.TrimSpace(script))
	if parts == nil || parts[1] != parts[3] {
		return nil
	}
	texts, seen := fields{}, map[string]bool{}
	for rest := parts[2]; len(texts) < maxMappings; {
		c := switchCase.FindStringSubmatch(rest)
		if c == nil || c[2] == "" && c[3] != parts[1] {
			break
		}
		rest = rest[len(c[0]):]
		switch {
		case c[1] == "" && rest == "" && len(texts) > 0:
			return fields{"map: " + texts.String(), "otherwise: " + inside(c[2]+c[4])}
		case c[1] == "" || c[2]+c[5] == "" || seen[inside(c[1])]: // it falls through, or is never reached
			return nil
		}
		texts.value(inside(c[1]), inside(c[2]+c[4]))
		seen[inside(c[1])] = true
	}
	return nil
}

var (
	renaming = lazyregexp.New(`^(?:var)?(\w+)=JSON\.parse\(value\)\.map\(function\((\w+)\)\{return\{(.+)\}\}\)returnJSON\.stringify\((?:(\w+)|\{['"]?data['"]?:(\w+)\})\)$`)
	renamed  = lazyregexp.New(`^['"](\{#[A-Z0-9_.]+\})['"]:(\w+)\.(\w+)$`)
)

// renames recognizes a discovery step that only copies members of each object into macros. It
// returns the JSONPath of each macro, or nil if the step does anything else.
func (s step) renames() map[string]string {
	from, to := s.parameter(0), s.parameter(1)
	if s.kind == "STR_REPLACE" && isDiscoveryMacro(from) && isDiscoveryMacro(to) {
		return map[string]string{to: "$['" + from + "']"}
	}
	parts := renaming.FindStringSubmatch(s.compact())
	if parts == nil || parts[1] != parts[4]+parts[5] {
		return nil
	}
	paths := map[string]string{}
	for text := range strings.SplitSeq(strings.TrimSuffix(parts[3], ","), ",") {
		m := renamed.FindStringSubmatch(text)
		if m == nil || m[2] != parts[2] {
			return nil
		}
		paths[m[1]] = "$." + m[3]
	}
	return paths
}

var blanking = lazyregexp.New(`^try\{vardata=JSON\.parse\(value\)\}catch\(error\)\{throw'[^']*'\}varfields=\[([^\]]*)\]` +
	regexp.QuoteMeta(`data.forEach(function(element){fields.forEach(function(field){element[field]=element[field]||''})})returnJSON.stringify(data)`) + `$`)

// blanks recognizes a discovery step that only sets missing macros to "". It returns those macros,
// or nil if the step does anything else.
func (s step) blanks() []string {
	if parts := blanking.FindStringSubmatch(s.compact()); parts != nil {
		return discoveryMacro.FindAllString(parts[1], -1)
	}
	return nil
}
