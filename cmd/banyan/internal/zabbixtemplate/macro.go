package zabbixtemplate

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/internal/text/lazyregexp"
	"banyan/model"
)

// maxText bounds a text after its macros are replaced.
const maxText = 16 << 10

// macroSyntax matches {$NAME} and {$NAME:context}. Its groups are the name, the prefix "regex:", a
// quoted context and an unquoted context.
const macroSyntax = `\{\$([A-Z0-9_.]+)(?::\s*(regex:\s*)?(?:"((?:[^"\\]|\\.)*)"\s*|([^}]*)))?\}`

var (
	userMacro      = lazyregexp.New(macroSyntax)
	discoveryMacro = lazyregexp.New(`\{#[A-Z0-9_.]+\}`)
)

// macro is a definition or a use of a user macro.
type macro struct {
	name, context, value string
	regex, secret        bool
	given                bool // defined by Options.Macros
}

func macroOf(text string) (m macro, ok bool) {
	parts := userMacro.FindStringSubmatch(text)
	if parts == nil || parts[0] != text {
		return m, false
	}
	return macro{name: parts[1], context: strings.ReplaceAll(parts[3], `\"`, `"`) + parts[4], regex: parts[2] != ""}, true
}

// CutMacro splits {$NAME}=VALUE or @NAME=PATTERN, for Options.Macros.
func CutMacro(text string) (name, value string, err error) {
	name = macroAt(text)
	if strings.HasPrefix(text, "@") {
		name, _, _ = strings.Cut(text, "=")
	}
	value, found := strings.CutPrefix(text[len(name):], "=")
	if name == "" || !found {
		return "", "", &model.Error{Kind: model.KindInvalid, Detail: fmt.Sprintf("%.80q is not a macro with a value", text), Remedy: "write '{$TEMP.MAX}=35', in single quotes"}
	}
	return name, value, nil
}

// gatherMacros lists the definitions of each macro, the one that takes precedence first.
func (t *template) gatherMacros() {
	t.macros = map[string][]macro{}
	for _, text := range slices.Sorted(maps.Keys(t.Macros)) {
		if m, ok := macroOf(text); ok {
			m.value, m.given = t.Macros[text], true
			t.macros[m.name] = append(t.macros[m.name], m)
		}
	}
	for _, n := range t.list("macros") {
		m, ok := macroOf(n.get("macro"))
		n.reported = true
		if !ok {
			t.note(n, "macro %.80q is left out: its name is malformed", n.get("macro"))
			continue
		}
		m.value = n.raw("value")
		m.secret = n.enum("type", "TEXT", "TEXT") != "TEXT"
		t.macros[m.name] = append(t.macros[m.name], m)
	}
	t.markSecrets()
}

// definitions returns the definitions of a macro in the order in which Zabbix tries them: exact
// contexts, then patterns, then the one without a context.
func (t *template) definitions(name string) []macro {
	t.lookedUp[name] = true
	rank := func(m macro) int {
		switch {
		case m.regex:
			return 1
		case m.context == "":
			return 2
		}
		return 0
	}
	return slices.SortedStableFunc(slices.Values(t.macros[name]), func(a, b macro) int { return rank(a) - rank(b) })
}

// varies reports whether the value of a macro depends on the row.
func (t *template) varies(use macro) bool {
	return discoveryMacro.MatchString(use.context) && slices.ContainsFunc(t.macros[use.name], func(m macro) bool { return m.context != "" })
}

func (t *template) valueOf(use macro) (string, error) {
	m, err := t.resolve(use)
	if m.secret {
		return "", fmt.Errorf(secretMisplaced, m.name)
	}
	return m.value, err
}

// resolve returns the definition that applies to a use.
func (t *template) resolve(use macro) (macro, error) {
	if t.varies(use) {
		return macro{}, fmt.Errorf("the macro {$%s} differs by row, which is possible only for an operand", use.name)
	}
	for _, m := range t.definitions(use.name) {
		fits := m.context == "" || !m.regex && m.context == use.context
		if m.regex && use.context != "" {
			pattern, err := compile(m.context)
			if err != nil {
				return macro{}, err
			}
			fits = pattern.MatchString(use.context)
		}
		if fits {
			return m, nil
		}
	}
	return macro{}, fmt.Errorf("the macro {$%s} has no value in the template; give it with --macro, or name a password with --secret-macro", use.name)
}

// expand replaces the user macros in a text. A macro without a value stays in the text, and an
// error is returned as well.
func (t *template) expand(text string) (string, error) { return replaceMacros(text, t.valueOf) }

func replaceMacros(text string, valueOf func(use macro) (string, error)) (expanded string, err error) {
	size := len(text)
	expanded = userMacro.ReplaceAllStringFunc(text, func(found string) string {
		use, _ := macroOf(found)
		value, failed := valueOf(use)
		size += len(value)
		if size > maxText {
			failed = errors.New("a text is too long with its macros")
		}
		if failed != nil {
			err = failed
			return found
		}
		return value
	})
	return expanded, err
}

// expandConstant is expand for a text that must be the same in all rows, and so must not contain
// a discovery macro.
func (t *template) expandConstant(text string) (string, error) {
	text, err := t.expand(text)
	if found := discoveryMacro.FindString(text); err == nil && found != "" {
		err = fmt.Errorf("%s stands where a constant is needed", found)
	}
	return text, err
}

func compile(pattern string) (*regexp.Regexp, error) {
	compiled, err := regexp.Compile(pattern)
	if err != nil {
		return nil, fmt.Errorf("the pattern %.80q is not RE2 syntax", pattern)
	}
	return compiled, nil
}

// pattern returns a regular expression that means in Go what it does in Zabbix, which matches in
// multi-line mode.
func (t *template) pattern(text string) (string, error) {
	if strings.HasPrefix(text, "@") {
		given, known := t.Macros[text]
		if !known {
			return "", fmt.Errorf("the global regular expression %.80q is not in an export; give it with --macro", text)
		}
		t.lookedUp[text] = true
		if strings.HasPrefix(given, "!") {
			return "", fmt.Errorf("only a filter can use the negated expression %.80q", text)
		}
		text = given
	}
	if strings.ContainsAny(text, "^$") {
		text = "(?m)" + text
	}
	_, err := compile(text)
	return text, err
}

const numberSyntax = `(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?`

var (
	suffixed = lazyregexp.New(`^([+-]?` + numberSyntax + `)([KMGTsmhdw]?)$`)
	suffixes = map[string]float64{"": 1, "K": 1 << 10, "M": 1 << 20, "G": 1 << 30, "T": 1 << 40, "s": 1, "m": 60, "h": 3600, "d": 86400, "w": 7 * 86400}
)

// numberOf reads a number with an optional suffix for bytes or time.
func numberOf(text string) (float64, bool) {
	parts := suffixed.FindStringSubmatch(strings.TrimSpace(text))
	if parts == nil {
		return 0, false
	}
	n, _ := strconv.ParseFloat(parts[1], 64)
	n *= suffixes[parts[2]]
	return n, !math.IsInf(n, 0)
}

func durationOf(text string) (time.Duration, bool) {
	seconds, ok := numberOf(text)
	inRange := seconds >= 0 && seconds < 1e9
	return time.Duration(seconds) * time.Second, ok && inRange && seconds == math.Trunc(seconds)
}
