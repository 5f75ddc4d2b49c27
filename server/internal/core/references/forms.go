package references

import (
	"regexp"
	"strings"

	"banyan/model"
)

// Form is the syntax of a setting that holds paths.
type Form struct {
	// Grants means that the setting gives rights, so that the caller of a move can ask to leave it.
	Grants bool
	// MustExist means that the controller refuses a path that does not exist, such as the new path
	// before the move.
	MustExist bool
	// code means a query, a condition, a script or JSON, where only quoted text is a path.
	code bool
	// list means a comma-separated list of patterns, which can be extended without granting a
	// right.
	list bool
	// belowPaths means that a path without a wildcard also selects everything below it, and belowAll
	// that every pattern does.
	belowPaths, belowAll bool
}

// FormOf returns the form of a setting of a declared kind, and whether its text holds paths.
func FormOf(kind *model.Schema, setting string) (Form, bool) {
	m := kind.Declared(setting).Means
	return FormFor(m), m.Has(model.HoldsPaths)
}

// FormFor returns the form of a text with this meaning.
func FormFor(m model.Meaning) Form {
	return Form{
		Grants: m.Has(model.HoldsGrants), MustExist: m.Has(model.HoldsExistingPath), code: m.Has(model.HoldsCode), list: m.Has(model.HoldsPathList),
		belowPaths: m.Has(model.HoldsSubtrees), belowAll: m.Has(model.CoversSubtrees),
	}
}

// begins reports whether a path can begin after this text. In code it follows a quote, or a
// separator within quotes, and is not appended to something else.
func (f Form) begins(before string) bool {
	if !f.code {
		return before == "" || strings.ContainsAny(before[len(before)-1:], " \t\r\n,=\"'")
	}

	if unquoted := strings.TrimRight(before, "\\\"'`"); unquoted != before {
		return !strings.HasSuffix(strings.TrimSpace(unquoted), "+")
	}
	before = strings.TrimRight(before, " ")
	return before != "" && strings.ContainsAny(before[len(before)-1:], "|(^,")
}

// ends reports whether the last segment of a path is complete before this text.
func (f Form) ends(after string) bool {
	if unquoted := strings.TrimLeft(strings.TrimPrefix(after, `\`), "\"'`"); len(unquoted) < len(strings.TrimPrefix(after, `\`)) {
		return !strings.HasPrefix(strings.TrimSpace(unquoted), "+")
	}
	return after == "" || strings.ContainsAny(after[:1], " \t\r\n,:|)?&")
}

// selector is a pattern, or a query's regular expression for the label path.
type selector struct {
	text    string
	pattern model.Pattern
	regexp  *regexp.Regexp
}

var pathMatcher = regexp.MustCompile(`\bpath\s*[=!]~\s*\\?["'](.*?)\\?["']`)

// selectors returns the patterns and path regular expressions in a setting's text.
func (f Form) selectors(text string) (found []selector) {
	if f.code {
		for _, match := range pathMatcher.FindAllStringSubmatch(text, -1) {
			if compiled, err := regexp.Compile("^(?:" + match[1] + ")$"); err == nil {
				found = append(found, selector{text: match[1], regexp: compiled})
			}
		}
		text = pathMatcher.ReplaceAllString(text, "")
	}

	for _, at := range pathLike.FindAllStringIndex(text, -1) {
		written := text[at[0]:at[1]]
		pattern, err := model.ParsePattern(f.widen(written, text[at[1]:]))
		if err == nil && f.begins(text[:at[0]]) {
			found = append(found, selector{text: written, pattern: pattern})
		}
	}
	return found
}

// widen returns a pattern that matches everything that the written one selects in this form.
func (f Form) widen(written, after string) string {
	namesVariable := strings.HasPrefix(after, ":")
	plain := !strings.Contains(written, "*")
	below := f.belowAll || f.belowPaths && plain
	if below && !namesVariable {
		return strings.TrimSuffix(written, "/") + "/**"
	}
	return written
}

// reaches reports whether the selector may match at or below a path.
func (s *selector) reaches(path model.Path) bool {
	return s.regexp != nil || s.pattern.MayMatchBelow(path)
}

// selecting returns the first selector that matches a path, or "".
func selecting(selectors []selector, path model.Path) string {
	for _, s := range selectors {
		if s.matches(path) {
			return s.text
		}
	}
	return ""
}

func (s *selector) matches(path model.Path) bool {
	if s.regexp != nil {
		return s.regexp.MatchString(path.String())
	}
	return s.pattern.Matches(path)
}
