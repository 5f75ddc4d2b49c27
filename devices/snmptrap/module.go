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
	sort   objectSort
	parent string // a name; empty where the numbers begin at the root
	arcs   []uint32
	syntax syntax
}

type objectSort uint8

const (
	sortNode         objectSort = iota // only a parent of other objects
	sortValue                          // OBJECT-TYPE
	sortNotification                   // NOTIFICATION-TYPE
	sortTrap                           // TRAP-TYPE, whose parent is its enterprise
)

// macros are the macros that assign an OID to a name.
var macros = map[string]objectSort{
	"OBJECT-TYPE": sortValue, "NOTIFICATION-TYPE": sortNotification, "TRAP-TYPE": sortTrap, "MODULE-IDENTITY": sortNode, "OBJECT-IDENTITY": sortNode,
	"OBJECT-GROUP": sortNode, "NOTIFICATION-GROUP": sortNode, "MODULE-COMPLIANCE": sortNode, "AGENT-CAPABILITIES": sortNode,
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
	return r.token.text == text && (r.token.sort == sortSign || r.token.sort == sortWord)
}

// take consumes a required token.
func (r *moduleReader) take(text string) {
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
	for r.advance(); r.token.sort != sortEnd; {
		switch {
		case r.is("DEFINITIONS"):
			if m := r.module(last); r.err == nil {
				all = append(all, m)
			}
		case r.is("{"):
			r.group()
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

// module reads from DEFINITIONS to the END that belongs to it.
func (r *moduleReader) module(name string) *module {
	m := &module{name: name, imports: map[string]string{}, types: map[string]syntax{}}
	last := ""
	for r.advance(); !r.is("END"); {
		sort, macro := macros[r.token.text]
		switch {
		case r.token.sort == sortEnd:
			r.fail("module %s has no END", name)
			return m
		case r.is("IMPORTS"):
			r.imports(m)
		case r.is("EXPORTS"):
			r.until(";")
		case r.is("MACRO"):
			r.until("END")
		case macro && r.token.sort == sortWord:
			r.advance()
			if !r.is("MACRO") {
				r.macro(m, last, sort)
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
			r.group()
		default:
			if r.token.sort == sortWord && !r.is("OBJECT") {
				last = r.token.text
			}
			r.advance()
		}
	}
	r.advance()
	return m
}

// until skips past the next token that equals text.
func (r *moduleReader) until(text string) {
	for r.token.sort != sortEnd && !r.is(text) {
		r.advance()
	}
	r.advance()
}

// group skips past the brace that closes the current one.
func (r *moduleReader) group() {
	for depth := 0; r.token.sort != sortEnd; {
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
	for r.advance(); r.token.sort != sortEnd && !r.is(";"); r.advance() {
		if r.token.sort != sortWord {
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
	r.take(";")
	if r.err != nil {
		r.err = fmt.Errorf("the imports of module %s do not end with a semicolon", m.name)
	}
}

// macro parses a definition, from after its keyword up to and including its value.
func (r *moduleReader) macro(m *module, name string, sort objectSort) {
	d := definition{name: name, sort: sort}
	for !r.is("::=") {
		switch _, other := macros[r.token.text]; {
		case r.token.sort == sortEnd, other && r.token.sort == sortWord:
			r.fail("line %d: %s has no value", r.line, name)
			return
		case r.is("SYNTAX") && d.syntax.of == "":
			r.advance()
			d.syntax = r.syntax()
		case r.is("ENTERPRISE") && sort == sortTrap:
			r.advance()
			if r.is("{") {
				r.advance()
			}
			d.parent = r.token.text
			r.advance()
		case r.is("{"):
			r.group()
		default:
			r.advance()
		}
	}
	r.advance()
	if sort != sortTrap {
		r.identifier(m, d)
		return
	}
	d.arcs = []uint32{r.number()}
	m.definitions = append(m.definitions, d)
}

// identifier reads the value of an object identifier: { parent 1 2 }, { iso org(3) 6 }.
func (r *moduleReader) identifier(m *module, d definition) {
	for r.take("{"); r.token.sort != sortEnd && !r.is("}"); {
		if r.token.sort == sortNumber {
			d.arcs = append(d.arcs, r.number())
			continue
		}
		word := r.token.text
		r.advance()
		if r.is("(") {
			r.advance()
			d.arcs = append(d.arcs, r.number())
			r.take(")")
			continue
		}
		if d.parent != "" || len(d.arcs) > 0 {
			r.fail("line %d: %.40q has no number", r.line, word)
		}
		d.parent = word
	}
	r.take("}")
	if len(d.arcs) > maxArcs {
		r.fail("line %d: %s has too many numbers", r.line, d.name)
	}
	m.definitions = append(m.definitions, d)
}

func (r *moduleReader) number() uint32 {
	n, err := strconv.ParseUint(r.token.text, 10, 32)
	if err != nil || r.token.sort != sortNumber {
		r.fail("line %d: found %.40q, expected a number", r.line, r.token.text)
		return 0
	}
	r.advance()
	return uint32(n)
}
