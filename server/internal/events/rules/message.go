package rules

import (
	"cmp"
	"strconv"
	"strings"

	"banyan/internal/invalid"
	"banyan/model"
)

// piece is part of a message template: literal text or a placeholder.
type piece struct {
	text string
	part int // index into the rule's parts, or noPart, countPart, windowPart or distinctPart
}

// maxFindingMessage is the maximum size in bytes of a finding's message.
const maxFindingMessage = 4 << 10

const (
	noPart = -1 - iota
	countPart
	windowPart
	distinctPart
)

// defaultMessage returns a template that says what the rule has found, and for which group. A finding
// needs a text, since it may become an alert.
func (r *Rule) defaultMessage() string {
	text := "{count} matching events within {window}"
	switch {
	case r.Unless != "":
		text = "an expected event did not follow within {window}"
	case r.Then != "":
		text = "a sequence of matching events within {window}"
	case r.Distinct != "":
		text = "matching events within {window} with different values of " + r.Distinct + ": {" + FieldDistinct + "}"
	case r.Usual != 0:
		text += ", more than usual"
	case r.Count <= 1:
		text = "a matching event"
	}

	var group []string
	for _, name := range r.By {
		group = append(group, name+" {"+name+"}")
	}
	if len(group) > 0 {
		text += " (" + strings.Join(group, ", ") + ")"
	}
	return text
}

// readMessage parses the rule's message template. Placeholders are names in braces.
func (m *matcher) readMessage() ([]piece, error) {
	if len(m.Message) > maxMessage {
		return nil, invalid.Input("", "the message has %d bytes, at most %d are allowed", len(m.Message), maxMessage)
	}
	var pieces []piece
	for left := cmp.Or(m.Message, m.defaultMessage()); left != ""; {
		before, rest, found := strings.Cut(left, "{")
		if before != "" {
			pieces = append(pieces, piece{text: before, part: noPart})
		}
		if !found {
			break
		}
		name, after, closed := strings.Cut(rest, "}")
		if !closed {
			return nil, invalid.Input("", "the message has a { without its }")
		}
		at := m.placeholderPart(name)
		if at == noPart {
			return nil, &model.Error{Kind: model.KindInvalid, Detail: "the message names {" + name + "}, which a finding does not have", Remedy: "use " + strings.Join(m.placeholders(), ", ")}
		}
		pieces = append(pieces, piece{part: at})
		left = after
	}
	return pieces, nil
}

func (m *matcher) placeholders() []string {
	names := []string{"{count}", "{window}"}
	if m.Distinct != "" {
		names = append(names, "{"+FieldDistinct+"}")
	}
	for i := range m.By {
		names = append(names, "{"+m.parts[i].name+"}")
	}
	return names
}

func (m *matcher) placeholderPart(name string) int {
	switch {
	case name == "count":
		return countPart
	case name == "window":
		return windowPart
	case name == FieldDistinct && m.Distinct != "":
		return distinctPart
	}
	for i := range m.By {
		if m.parts[i].name == name || m.By[i] == name {
			return i
		}
	}
	return noPart
}

// text renders the message for a group's finding.
func (m *matcher) text(g *group) string {
	var all strings.Builder
	for _, p := range m.message {
		if all.Len() > maxFindingMessage {
			break
		}
		switch p.part {
		case noPart:
			all.WriteString(p.text)
		case countPart:
			all.WriteString(strconv.FormatUint(g.count, 10))
		case windowPart:
			all.WriteString(m.Window.String())
		case distinctPart:
			all.WriteString(g.distinctText())
		default:
			all.WriteString(g.key[p.part])
		}
	}
	return all.String()[:min(all.Len(), maxFindingMessage)]
}
