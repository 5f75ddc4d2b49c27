// Package template parses the messages of alert definitions, and fills in their placeholders. It
// does not know what the placeholders stand for.
package template

import (
	"slices"
	"strings"
	"unicode/utf8"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

// Known reports whether a placeholder is one of names. A name that ends in NAME stands for any.
func Known(name string, names []string) bool {
	group, member, dotted := strings.Cut(name, ".")
	if dotted {
		return model.CheckName(member) == nil && slices.Contains(names, group+".NAME")
	}
	return slices.Contains(names, name)
}

// Template is literal text at even indexes and placeholders at odd ones.
type Template []string

// Parse reads a message with {placeholders}; {{ is a literal brace.
func Parse(text string, names []string) (Template, error) {
	hint := "use {" + strings.Join(names, "}, {") + "}, and {{ for a brace"
	if len(text) > lifecycle.MaxMessageBytes {
		return nil, invalid.Input("", "the message has %d bytes; the limit is %d", len(text), lifecycle.MaxMessageBytes)
	}
	t := Template{""}
	for rest := text; ; {
		literal, after, found := strings.Cut(rest, "{")
		t[len(t)-1] += strings.ReplaceAll(literal, "}}", "}")
		if !found {
			return t, nil
		}
		if escaped, isBrace := strings.CutPrefix(after, "{"); isBrace {
			t[len(t)-1] += "{"
			rest = escaped
			continue
		}
		position := utf8.RuneCountInString(text[:len(text)-len(after)])
		name, after, closed := strings.Cut(after, "}")
		switch {
		case !closed:
			return nil, invalid.Input(hint, "the brace at character %d is not closed", position)
		case !Known(name, names):
			return nil, invalid.Input(hint, "unknown placeholder %.64q at character %d", name, position)
		}
		t = append(t, name, "")
		rest = after
	}
}

// Render fills in the placeholders. What they stand for is never interpreted.
func (t Template) Render(lookup func(name string) string) string {
	var b strings.Builder
	for i := 0; i < len(t); i++ {
		part := t[i]
		if i%2 == 1 {
			part = lifecycle.Shorten(plainTime(lookup(part)), lifecycle.MaxMessageBytes)
			unitFollows := i+2 < len(t) && t[i+1] == " " && t[i+2] == "unit"
			if unitFollows && part != "" {
				part = Quantity(part, lookup("unit"))
				i += 2
			}
		}
		b.WriteString(part)
	}
	return lifecycle.Shorten(strings.TrimSpace(b.String()), lifecycle.MaxMessageBytes)
}
