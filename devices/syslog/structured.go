package syslog

import (
	"strings"
	"unicode/utf8"

	"banyan/model"
)

// maxStructured limits the parameters that become fields, as each repeats its element's name.
// Further ones remain in the raw message.
const maxStructured = 128

// appendStructured parses STRUCTURED-DATA and MSG of RFC 5424, sections 6.3 and 6.4. Anything that
// is not valid structured data belongs to the message, because some devices omit it and others
// write their own bracketed lists.
func (s *scratch) appendStructured(fields []model.Argument, text string) (_ []model.Argument, message string) {
	rest := text
	if after, none := strings.CutPrefix(text, "-"); none && (after == "" || after[0] == ' ') {
		rest = after
	}
	before := len(fields)
	for strings.HasPrefix(rest, "[") {
		var ok bool
		if fields, rest, ok = s.appendElement(fields, before, rest[1:]); !ok {
			fields, rest = fields[:before], text
			break
		}
	}
	return fields, strings.TrimPrefix(rest, " ")
}

// appendElement parses one SD-ELEMENT after its opening bracket. Fields from index own on come from
// structured data.
func (s *scratch) appendElement(fields []model.Argument, own int, text string) (_ []model.Argument, rest string, ok bool) {
	end := strings.IndexAny(text, ` ]="`)
	if end <= 0 || text[end] == '=' || text[end] == '"' {
		return fields, "", false
	}
	element, rest := text[:end], text[end:]
	for {
		rest = strings.TrimLeft(rest, " ")
		if after, closed := strings.CutPrefix(rest, "]"); closed {
			return fields, after, true
		}
		name, after, found := strings.Cut(rest, `="`)
		if !found || name == "" || strings.ContainsAny(name, ` ]"`) {
			return fields, "", false
		}
		value, after, closed := quoted(after)
		if !closed {
			return fields, "", false
		}
		fields = appendParameter(fields, own, s.name(element, name), value)
		rest = after
	}
}

// appendParameter adds a field. The values of a repeated name, such as an origin's addresses, are
// joined in one field.
func appendParameter(fields []model.Argument, own int, name, value string) []model.Argument {
	for i := own; i < len(fields); i++ {
		if fields[i].Name == name {
			fields[i].Value = model.String(fields[i].Value.Text() + ", " + value)
			return fields
		}
	}
	if len(fields)-own >= maxStructured || len(name) > model.MaxEventSource || !utf8.ValidString(name) {
		return fields
	}
	return append(fields, model.Argument{Name: name, Value: model.String(value)})
}

// quoted parses a value up to its closing quote. A backslash escapes a quote, a bracket and itself.
// Before any other character it is literal.
func quoted(text string) (value, rest string, closed bool) {
	end := strings.IndexAny(text, `"\`)
	if end >= 0 && text[end] == '"' {
		return text[:end], text[end+1:], true
	}
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"':
			return b.String(), text[i+1:], true
		case c == '\\' && i+1 < len(text) && strings.IndexByte(`"\]`, text[i+1]) >= 0:
			i++
			b.WriteByte(text[i])
		default:
			b.WriteByte(c)
		}
	}
	return "", "", false
}
