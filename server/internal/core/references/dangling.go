package references

import (
	"regexp"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// Exists reports whether a pattern selects a context.
func Exists(in controller.View, pattern model.Pattern) (found bool) {
	in.Walk(pattern.Prefix(), pattern.MayMatchBelow, func(c *tree.Context) bool {
		found = pattern.Matches(c.Path)
		return !found
	})
	return found
}

var pathCondition = regexp.MustCompile(`\bpath\s*(?:==|\.below\()\s*["']([^"']+)["']`)

// Dangling returns a path that a condition compares with, if it has some and no context is at or
// below any of them.
func Dangling(in controller.View, condition string) (path string) {
	for _, match := range pathCondition.FindAllStringSubmatch(condition, -1) {
		pattern, err := model.ParsePattern(Form{belowAll: true}.widen(match[1], ""))
		if err != nil || Exists(in, pattern) {
			return ""
		}
		path = match[1]
	}
	return path
}

// Missing returns the first path without a wildcard in a setting's text that does not exist, or "".
// It passes over code, whose quoted texts need not be paths.
func (f Form) Missing(text string, exists func(model.Path) bool) string {
	for _, s := range f.selectors(text) {
		if path, err := model.ParsePath(s.text); err == nil && !f.code && !exists(path) {
			return s.text
		}
	}
	return ""
}
