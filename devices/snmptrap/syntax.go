package snmptrap

// syntax is an object's type: the name of its base type, with any refinements.
type syntax struct {
	of     string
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
	for r.advance(); r.token.sort != sortEnd && !r.is("SYNTAX"); r.advance() {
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
	s := syntax{of: r.token.text}
	r.advance()
	structured := s.of == "SEQUENCE" || s.of == "CHOICE" || s.of == "BITS"
	if !r.is("{") || structured {
		return s
	}
	s.values = map[int64]string{}
	for r.advance(); r.token.sort != sortEnd && !r.is("}"); {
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
		r.take(")")
	}
	r.advance()
	return s
}
