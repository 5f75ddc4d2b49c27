package sso

import (
	"maps"
	"slices"
	"strings"
	"unicode"
)

// claims is what a provider says about a person.
type claims map[string]any

// find returns a claim, or nil. The whole name is tried before its parts, because some providers name
// claims by URLs.
func (c claims) find(name string) any {
	if value, there := c[name]; there {
		return value
	}
	outer, inner, nested := strings.Cut(name, ".")
	if object, is := c[outer].(map[string]any); nested && is {
		return claims(object).find(inner)
	}
	return nil
}

func (c claims) text(name string) string {
	text, _ := c.find(name).(string)
	return text
}

// list reads a claim that is an array of names, a single name, or an object with names as its keys.
func (c claims) list(name string) (names []string) {
	switch value := c.find(name).(type) {
	case string:
		return []string{value}
	case map[string]any:
		return slices.Sorted(maps.Keys(value))
	case []any:
		for _, item := range value {
			if text, is := item.(string); is {
				names = append(names, text)
			}
		}
	}
	return names
}

// withheld reports whether the provider only points to where a claim can be fetched, as some do for
// people with very many groups.
func (c claims) withheld(name string) bool {
	return c.find(name) == nil && slices.Contains(c.list("_claim_names"), name)
}

// label is the person's full name, as far as it fits a context's label.
func (c claims) label() string {
	printable := slices.DeleteFunc([]rune(c.text("name")), func(r rune) bool { return !unicode.IsPrint(r) })
	return strings.TrimSpace(string(printable[:min(len(printable), 60)]))
}
