package zabbixtemplate

import (
	"fmt"
	"slices"
	"strings"

	"banyan/internal/text/lazyregexp"
)

// Limits of an expression.
const (
	maxExpression = 16 << 10
	maxNesting    = 40
)

// The kinds of terms. The kind of an operator is the operator itself.
const (
	termNumber   = "number"
	termText     = "text"
	termMacro    = "macro"    // a user or discovery macro, with an optional unit suffix
	termFunction = "function" // a function of other terms
	termHistory  = "history"  // a function on an item
)

// term is a part of a trigger expression or a formula.
type term struct {
	kind, text string // text is the literal, or the name of the function
	operands   []*term
	host, key  string
	parameters []string
	legacy     bool // the parameters are in the order from before Zabbix 5.4
	written    bool // it is a constant written in the expression, to which $1 to $9 can refer
}

// String writes the term without its hosts, for comparing.
func (t *term) String() string {
	return fmt.Sprint("(", t.kind, t.text, t.key, t.parameters, t.operands, ")")
}

// operators lists the binary operators from the lowest precedence to the highest. The signs |, & and
// # are from Zabbix 2.2.
var operators = [][]string{{"or", "|"}, {"and", "&"}, {"=", "<>", "#"}, {"<=", ">=", "<", ">"}, {"+", "-"}, {"*", "/"}}

var (
	numberToken = lazyregexp.New(`^` + numberSyntax + `[KMGTsmhdw]?`)
	macroToken  = lazyregexp.New(`^(?:` + macroSyntax + `|\{#[A-Z0-9_.]+\}|\{TRIGGER\.VALUE\})[KMGTsmhdw]?`)
	callToken   = lazyregexp.New(`^([a-z][a-z0-9_]*)\s*\(\s*`)
	hostToken   = lazyregexp.New(`^/([^/,()]*)/`)
	legacyHost  = lazyregexp.New(`^([\w. -]+):`)
	keyToken    = lazyregexp.New(`^(?:[\w.-]|\{#[A-Z0-9_.]+\})+`)
)

// parser is a recursive descent parser for trigger expressions and formulas.
type parser struct {
	source, rest string
	ownKey       string // the key of the item to which the trigger belongs
	formula      bool
	depth        int
	err          error
}

// parseExpression reads an expression in the old or the new syntax.
func parseExpression(text, ownKey string, formula bool) (*term, error) {
	if len(text) > maxExpression {
		return nil, fmt.Errorf("its expression has more than %d bytes", maxExpression)
	}
	p := &parser{source: text, rest: text, ownKey: ownKey, formula: formula}
	t := p.binary(0)
	p.skip()
	if p.rest != "" {
		p.fail()
	}
	return t, p.err
}

func (p *parser) fail() *term {
	if p.err == nil {
		p.err = fmt.Errorf("its expression cannot be read at character %d: %.40q", len([]rune(p.source[:len(p.source)-len(p.rest)]))+1, p.rest)
	}
	p.rest = ""
	return &term{}
}

func (p *parser) skip() { p.rest = strings.TrimLeft(p.rest, " \t\r\n") }

func (p *parser) accept(token string) (found bool) {
	p.skip()
	p.rest, found = strings.CutPrefix(p.rest, token)
	return found
}

func (p *parser) match(token *lazyregexp.Regexp) []string {
	parts := token.FindStringSubmatch(p.rest)
	if parts != nil {
		p.rest = p.rest[len(parts[0]):]
	}
	return parts
}

func (p *parser) binary(level int) *term {
	if level == len(operators) {
		return p.unary()
	}
	left := p.binary(level + 1)
	for {
		p.skip()
		if level > 2 && strings.HasPrefix(p.rest, "<>") {
			return left
		}
		at := slices.IndexFunc(operators[level], p.accept)
		if at < 0 {
			return left
		}
		operator := operators[level][at]
		if modern, old := map[string]string{"|": "or", "&": "and", "#": "<>"}[operator]; old {
			operator = modern
		}
		left = &term{kind: operator, operands: []*term{left, p.binary(level + 1)}}
	}
}

func (p *parser) unary() *term {
	p.depth++
	if p.depth > maxNesting {
		return p.fail()
	}
	defer func() { p.depth-- }()
	switch {
	case p.accept("-"):
		return &term{kind: "-", operands: []*term{{kind: termNumber, text: "0"}, p.unary()}}
	case p.accept("not"):
		return &term{kind: "not", operands: []*term{p.unary()}}
	case p.accept("("):
		if t := p.binary(0); p.accept(")") {
			return t
		}
		return p.fail()
	case strings.HasPrefix(p.rest, `"`):
		text, rest, ok := cutQuoted(p.rest, true)
		if !ok {
			return p.fail()
		}
		p.rest = rest
		return &term{kind: termText, text: text, written: true}
	}
	if parts := p.match(numberToken); parts != nil {
		return &term{kind: termNumber, text: parts[0], written: true}
	}
	if parts := p.match(macroToken); parts != nil {
		return &term{kind: termMacro, text: parts[0], written: !strings.HasPrefix(parts[0], "{TRIGGER")}
	}
	if parts := p.match(callToken); parts != nil {
		return p.call(parts[1])
	}
	if p.accept("{") {
		return p.legacyCall()
	}
	return p.fail()
}

// call reads a function after its opening parenthesis.
func (p *parser) call(name string) *term {
	t := &term{kind: termHistory, text: name}
	if host := p.match(hostToken); host != nil {
		t.host, t.key = host[1], p.key()
		if t.host == "{HOST.HOST}" {
			t.host = ""
		}
		return p.remaining(t)
	}
	if p.formula && slices.Contains([]string{"last", "prev", "avg", "change"}, name) { // last("key"), before Zabbix 5.4
		t.legacy = true
		if strings.HasPrefix(p.rest, `"`) {
			key, rest, ok := cutQuoted(p.rest, false)
			if !ok {
				return p.fail()
			}
			t.key, p.rest = key, rest
		} else {
			t.key = p.key()
		}
		return p.remaining(t)
	}
	t.kind = termFunction
	for !p.accept(")") && p.err == nil {
		if len(t.operands) > 0 && !p.accept(",") {
			return p.fail()
		}
		t.operands = append(t.operands, p.binary(0))
	}
	return t
}

// remaining reads the parameters after an item.
func (p *parser) remaining(t *term) *term {
	if p.accept(")") {
		return t
	}
	if !p.accept(",") {
		return p.fail()
	}
	return p.parameters(t)
}

func (p *parser) parameters(t *term) *term {
	list, rest, ok := splitParameters(p.rest, ')')
	if !ok {
		return p.fail()
	}
	t.parameters, p.rest = list, rest
	return t
}

// legacyCall reads {HOST:KEY.FUNCTION(...)} or {FUNCTION(...)} after its opening brace.
func (p *parser) legacyCall() *term {
	t := &term{kind: termHistory, key: p.ownKey, legacy: true}
	if host := p.match(legacyHost); host != nil {
		t.host, t.key = host[1], p.key()
		if dot := strings.LastIndexByte(t.key, '.'); dot >= 0 && !strings.HasSuffix(t.key, "]") { // the key has consumed the function's name: give it back
			p.rest = p.source[len(p.source)-len(p.rest)-len(t.key[dot:]):]
			t.key = t.key[:dot]
		}
		if !p.accept(".") {
			return p.fail()
		}
	}
	name := p.match(callToken)
	if name == nil {
		return p.fail()
	}
	t.text = name[1]
	if p.parameters(t) != t || !p.accept("}") {
		return p.fail()
	}
	return t
}

// key reads the key of an item, as it is written.
func (p *parser) key() string {
	start := p.rest
	if p.match(keyToken) == nil {
		return p.fail().key
	}
	for depth := 0; depth > 0 || strings.HasPrefix(p.rest, "["); {
		if p.rest == "" {
			return p.fail().key
		}
		c := p.rest[0]
		p.rest, depth = p.rest[1:], depth+map[byte]int{'[': 1, ']': -1}[c]
		if next := strings.TrimLeft(p.rest, " "); (c == '[' || c == ',') && strings.HasPrefix(next, `"`) {
			_, p.rest, _ = cutQuoted(next, false)
		}
	}
	return start[:len(start)-len(p.rest)]
}
