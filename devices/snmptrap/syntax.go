package snmptrap

// syntax is an object's type: the name of its base type, with any refinements.
type syntax struct {
	base   string
	hint   string           // DISPLAY-HINT
	values map[int64]string // enumeration labels
}

// typeOf parses a type definition.
func (r *moduleReader) typeOf(m *module, name string) {
	if !r.is("TEXTUAL-CONVENTION") {
		m.types[name] = r.syntax()
		return
	}
	hint := ""
	for r.advance(); r.token.kind != tokenEnd && !r.is("SYNTAX"); r.advance() {
		if r.is("DISPLAY-HINT") {
			r.advance()
			hint = r.token.text
		}
	}
	r.advance()
	s := r.syntax()
	s.hint = hint
	m.types[name] = s
}

// syntax parses a type's name, and its enumeration labels if it has any.
func (r *moduleReader) syntax() syntax {
	s := syntax{base: r.token.text}
	r.advance()
	structured := s.base == "SEQUENCE" || s.base == "CHOICE" || s.base == "BITS"
	if !r.is("{") || structured {
		return s
	}
	s.values = map[int64]string{}
	for r.advance(); r.token.kind != tokenEnd && !r.is("}"); {
		word := r.token.text
		r.advance()
		if !r.is("(") {
			continue
		}
		sign := int64(1)
		r.advance()
		if r.is("-") {
			sign = -1
			r.advance()
		}
		s.values[sign*int64(r.number())] = word
		r.expect(")")
	}
	r.advance()
	return s
}
