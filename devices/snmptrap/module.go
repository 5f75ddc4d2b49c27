package snmptrap

import (
	"fmt"
	"strconv"
)

// module holds what is needed of a MIB module: the names of OIDs and the meaning of values.
type module struct {
	name        string
	imports     map[string]string // the module that each imported name comes from
	definitions []definition
	types       map[string]syntax
}

// definition gives a name to an object identifier.
type definition struct {
	name   string
	kind   objectKind
	parent string // a name; empty if the arcs begin at the root
	arcs   []uint32
	syntax syntax
}

type objectKind uint8

const (
	kindNode         objectKind = iota // only a parent of other objects
	kindValue                          // OBJECT-TYPE
	kindNotification                   // NOTIFICATION-TYPE
	kindTrap                           // TRAP-TYPE, whose parent is its enterprise
)

// macros are the macros that assign an OID to a name.
var macros = map[string]objectKind{
	"OBJECT-TYPE": kindValue, "NOTIFICATION-TYPE": kindNotification, "TRAP-TYPE": kindTrap, "MODULE-IDENTITY": kindNode, "OBJECT-IDENTITY": kindNode,
	"OBJECT-GROUP": kindNode, "NOTIFICATION-GROUP": kindNode, "MODULE-COMPLIANCE": kindNode, "AGENT-CAPABILITIES": kindNode,
}

// moduleReader parses the modules of a file. It recognises the definitions that it needs by their
// keywords, and skips everything else.
type moduleReader struct {
	scanner
	token token
	err   error // the first error, which ends the token stream
}

func (r *moduleReader) advance() {
	var err error
	if r.token, err = r.scan(); err != nil {
		r.fail("%w", err)
	}
}

func (r *moduleReader) fail(format string, args ...any) {
	if r.err == nil {
		r.err = fmt.Errorf(format, args...)
	}
	r.token, r.at = token{}, len(r.text)
}

// is reports whether the current token is this punctuation or keyword.
func (r *moduleReader) is(text string) bool {
	return r.token.text == text && (r.token.kind == tokenPunctuation || r.token.kind == tokenWord)
}

// expect consumes a required token.
func (r *moduleReader) expect(text string) {
	if !r.is(text) {
		r.fail("line %d: found %.40q, expected %s", r.line, r.token.text, text)
		return
	}
	r.advance()
}

// readModules parses a file. After an error it still returns the modules that were complete.
func readModules(text []byte) ([]*module, error) {
	r := &moduleReader{scanner: scanner{text: text, line: 1}}
	var all []*module
	last := ""
	for r.advance(); r.token.kind != tokenEnd; {
		switch {
		case r.is("DEFINITIONS"):
			if m := r.module(last); r.err == nil {
				all = append(all, m)
			}
		case r.is("{"):
			r.skipBraces()
		default:
			last = r.token.text
			r.advance()
		}
	}
	if r.err == nil && len(all) == 0 {
		r.fail("it holds no MIB module")
	}
	return all, r.err
}

// module parses from DEFINITIONS to the matching END.
func (r *moduleReader) module(name string) *module {
	m := &module{name: name, imports: map[string]string{}, types: map[string]syntax{}}
	last := ""
	for r.advance(); !r.is("END"); {
		kind, macro := macros[r.token.text]
		switch {
		case r.token.kind == tokenEnd:
			r.fail("module %s has no END", name)
			return m
		case r.is("IMPORTS"):
			r.imports(m)
		case r.is("EXPORTS"):
			r.skipPast(";")
		case r.is("MACRO"):
			r.skipPast("END")
		case macro && r.token.kind == tokenWord:
			r.advance()
			if !r.is("MACRO") {
				r.macro(m, last, kind)
			}
		case r.is("IDENTIFIER"):
			r.advance()
			if r.is("::=") {
				r.advance()
				r.identifier(m, definition{name: last})
			}
		case r.is("::="):
			r.advance()
			r.typeOf(m, last)
		case r.is("{"):
			r.skipBraces()
		default:
			if r.token.kind == tokenWord && !r.is("OBJECT") {
				last = r.token.text
			}
			r.advance()
		}
	}
	r.advance()
	return m
}

// skipPast skips past the next token that equals text.
func (r *moduleReader) skipPast(text string) {
	for r.token.kind != tokenEnd && !r.is(text) {
		r.advance()
	}
	r.advance()
}

// skipBraces skips past the brace that closes the current one.
func (r *moduleReader) skipBraces() {
	for depth := 0; r.token.kind != tokenEnd; {
		switch {
		case r.is("{"):
			depth++
		case r.is("}"):
			depth--
		}
		r.advance()
		if depth == 0 {
			return
		}
	}
}

// imports parses any number of "name, name FROM MODULE" clauses.
func (r *moduleReader) imports(m *module) {
	var names []string
	for r.advance(); r.token.kind != tokenEnd && !r.is(";"); r.advance() {
		if r.token.kind != tokenWord {
			continue
		}
		if !r.is("FROM") {
			names = append(names, r.token.text)
			continue
		}
		r.advance()
		for _, n := range names {
			m.imports[n] = r.token.text
		}
		names = names[:0]
	}
	r.expect(";")
	if r.err != nil {
		r.err = fmt.Errorf("the imports of module %s do not end with a semicolon", m.name)
	}
}

// macro parses a definition, from after its keyword up to and including its value.
func (r *moduleReader) macro(m *module, name string, kind objectKind) {
	d := definition{name: name, kind: kind}
	for !r.is("::=") {
		switch _, other := macros[r.token.text]; {
		case r.token.kind == tokenEnd, other && r.token.kind == tokenWord:
			r.fail("line %d: %s has no value", r.line, name)
			return
		case r.is("SYNTAX") && d.syntax.base == "":
			r.advance()
			d.syntax = r.syntax()
		case r.is("ENTERPRISE") && kind == kindTrap:
			r.advance()
			if r.is("{") {
				r.advance()
			}
			d.parent = r.token.text
			r.advance()
		case r.is("{"):
			r.skipBraces()
		default:
			r.advance()
		}
	}
	r.advance()
	if kind != kindTrap {
		r.identifier(m, d)
		return
	}
	d.arcs = []uint32{r.number()}
	m.definitions = append(m.definitions, d)
}

// identifier parses the value of an object identifier: { parent 1 2 }, { iso org(3) 6 }.
func (r *moduleReader) identifier(m *module, d definition) {
	for r.expect("{"); r.token.kind != tokenEnd && !r.is("}"); {
		if r.token.kind == tokenNumber {
			d.arcs = append(d.arcs, r.number())
			continue
		}
		word := r.token.text
		r.advance()
		if r.is("(") {
			r.advance()
			d.arcs = append(d.arcs, r.number())
			r.expect(")")
			continue
		}
		if d.parent != "" || len(d.arcs) > 0 {
			r.fail("line %d: %.40q has no number", r.line, word)
		}
		d.parent = word
	}
	r.expect("}")
	if len(d.arcs) > maxArcs {
		r.fail("line %d: %s has too many numbers", r.line, d.name)
	}
	m.definitions = append(m.definitions, d)
}

func (r *moduleReader) number() uint32 {
	n, err := strconv.ParseUint(r.token.text, 10, 32)
	if err != nil || r.token.kind != tokenNumber {
		r.fail("line %d: found %.40q, expected a number", r.line, r.token.text)
		return 0
	}
	r.advance()
	return uint32(n)
}
