package zabbix

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"banyan/internal/text/lazyregexp"
	"banyan/model"
)

// maxKey is Zabbix's own limit for an item key.
const maxKey = 2048

// hostMacro stands for the host of the device's address.
const hostMacro = "{HOST.CONN}"

var (
	keyName      = lazyregexp.New(`^[0-9A-Za-z_.-]+`)
	macroPattern = lazyregexp.New(`\{#[A-Z0-9_.]+\}`)
	anyMacro     = lazyregexp.New(macroPattern.String() + "|" + secretPattern.String() + "|" + regexp.QuoteMeta(hostMacro))
)

// key is an item key: a name, with optional parameters in brackets.
type key struct {
	text, name string
	parameters []span
	secrets    []string // the secret macros among them
	// host replaces hostMacro. It is the macro itself until a device sends the key, and empty if the profile
	// does not declare the macro.
	host string
}

// span is where a parameter stands in the key's text, with its quotes.
type span struct{ from, to int }

// runsCommand reports whether the agent would give the key's parameter to a shell. The name is plain
// ASCII without macros, so case is the only other spelling.
func (k key) runsCommand() bool { return strings.HasPrefix(strings.ToLower(k.name), "system.run") }

// parseKey checks the syntax of a key. It refuses control characters: an agent ends a key at some of
// them, and would see another key than the one that was checked.
func parseKey(text string) (key, error) {
	k := key{text: text, name: keyName.FindString(text)}
	wrong := func(at int, what string) (key, error) {
		return key{}, fmt.Errorf("byte %d of the key: %s", at+1, what)
	}
	at := len(k.name)
	switch control := strings.IndexFunc(text, unicode.IsControl); {
	case len(text) > maxKey:
		return wrong(maxKey, "it is too long")
	case control >= 0:
		return wrong(control, "a control character is not allowed")
	case at > 0 && at == len(text):
		return k, nil
	case at == 0 || text[at] != '[':
		return wrong(at, "a name has only letters, digits, _, - and dots")
	}
	for depth := 0; ; { // text[at] is [ or a comma
		if text[at] == '[' {
			depth++
		}
		if at = skipSpaces(text, at+1); depth == 1 && strings.HasPrefix(text[at:], "[") {
			continue // an array
		}
		end := parameterEnd(text, at)
		if end < 0 {
			return wrong(at, "the parameter does not end")
		}
		k.parameters = append(k.parameters, span{at, end})
		for at = skipSpaces(text, end); depth > 0 && strings.HasPrefix(text[at:], "]"); depth-- {
			at++
			if depth > 1 {
				at = skipSpaces(text, at)
			}
		}
		switch {
		case depth == 0 && at == len(text):
			return k, nil
		case depth == 0:
			return wrong(at, "text follows the parameters")
		case !strings.HasPrefix(text[at:], ","):
			return wrong(at, "expected , or ]")
		}
	}
}

func skipSpaces(text string, at int) int { return len(text) - len(strings.TrimLeft(text[at:], " ")) }

// parameterEnd returns where the parameter that begins at from ends, or -1.
func parameterEnd(text string, from int) int {
	quoted := strings.HasPrefix(text[from:], `"`)
	for i := from; i < len(text); i++ {
		c := text[i]
		closingQuote := i > from && c == '"' && text[i-1] != '\\'
		switch {
		case !quoted && (c == ',' || c == ']'):
			return i
		case quoted && closingQuote:
			return i + 1
		}
	}
	return -1
}

// parameter returns the value of a parameter.
func (k key) parameter(p span) (text string, quoted bool) {
	text = k.text[p.from:p.to]
	if !strings.HasPrefix(text, `"`) {
		return text, false
	}
	return strings.ReplaceAll(text[1:len(text)-1], `\"`, `"`), true
}

// valueOf returns what stands for a macro. Outside a column, macros is nil.
func (k key) valueOf(name string, macros map[string]string, given secrets) (string, error) {
	switch {
	case name == hostMacro:
		return cmp.Or(k.host, name), nil
	case slices.Contains(k.secrets, name):
		if value, found := given[name]; found {
			return value, nil
		}
		return "", &refusal{model.ReasonNotSet, settingSecrets + " has no " + name}
	case macros == nil || strings.HasPrefix(name, "{$"):
		return name, nil
	}
	if value, found := macros[name]; found {
		return value[:min(len(value), maxKey+1)], nil
	}
	return "", fmt.Errorf("discovery gave no %s", name)
}

// expand replaces the macros. A value stays within its parameter, and is not searched for macros.
func (k key) expand(macros map[string]string, given secrets) (string, error) {
	var out strings.Builder
	var err error
	done := 0
	for _, p := range k.parameters {
		text, quoted := k.parameter(p)
		if !anyMacro.MatchString(text) {
			continue
		}
		text = anyMacro.ReplaceAllStringFunc(text, func(name string) string {
			value, missing := k.valueOf(name, macros, given)
			err = cmp.Or(err, missing)
			return value
		})
		if quoted || strings.ContainsAny(text, ",]") || strings.IndexAny(text, `" [`) == 0 {
			if strings.HasSuffix(text, `\`) {
				err = errors.New("a quoted parameter cannot end in a backslash")
			}
			text = `"` + strings.ReplaceAll(text, `"`, `\"`) + `"`
		}
		if err != nil {
			return "", err
		}
		out.WriteString(k.text[done:p.from] + text)
		done = p.to
	}
	return out.String() + k.text[done:], nil
}
