package processing

import (
	"fmt"
	"strings"
)

const (
	octet  = `(?:25[0-5]|2[0-4][0-9]|[01]?[0-9][0-9]?)`
	dotted = `(?:` + octet + `\.){3}` + octet
	letter = `[^\x00-\x7f\PL]` // outside ASCII, where \b does not work
)

// grokCorrections replace patterns of the library that match only part of what Logstash's do.
var grokCorrections = map[string]string{
	"IPV6":      ipv6(),
	"WORD":      `(?:\b\w|` + letter + `)[\w\pL\pM]*(?:\w\b|` + letter + `)|\b\w\b|` + letter,
	"BASE10NUM": `[+-]?(?:[0-9]+(?:\.[0-9]+)?|\.[0-9]+)`,
	"MONTHNUM":  `1[0-2]|0?[1-9]`,
	"MONTHNUM2": `0[1-9]|1[0-2]`,
	"UNIXPATH":  `(?:/[\w\pL\pM%!$@:.,+~-]*)+`,
	"URIPATH":   `(?:/[A-Za-z0-9$.+!*'(){},~:;=@#%&_\-]*)+`,
}

// grokNumbers are the patterns that must not match part of a number, in their strict form.
var grokNumbers = map[string]string{
	"IPV4":      `\b` + dotted + `\b`,
	"BASE10NUM": `[+-]?(?:\b[0-9]+(?:\.[0-9]+)?|\B\.[0-9]+)`,
}

func grokDefinition(name string, strict bool) (definition string, known bool) {
	if definition, known = grokNumbers[name]; known && strict {
		return definition, true
	}
	if definition, known = grokCorrections[name]; !known {
		definition, known = grokNames[name]
	}
	return definition, known
}

// ipv6 returns a pattern for an RFC 4291 address with an optional zone. The first matching
// alternative wins, so an IPv4 suffix comes before the groups that would match only its first number.
func ipv6() string {
	const group = `[0-9A-Fa-f]{1,4}`
	forms := []string{`(?:` + group + `:){7}(?:` + group + `|:)`, `(?:` + group + `:){6}(?:` + dotted + `|:` + group + `|:)`}
	for before := 5; before >= 0; before-- {
		start := fmt.Sprintf(`(?:%s:){%d}`, group, before)
		if before == 0 {
			start = ":"
		}
		forms = append(forms, fmt.Sprintf(`%s(?:(?::%s){0,%d}:%s|(?::%s){1,%d}|:)`, start, group, 5-before, dotted, group, 7-before))
	}
	return `(?:` + strings.Join(forms, "|") + `)(?:%[\w.-]*\w)?`
}
