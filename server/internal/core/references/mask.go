package references

import (
	"strings"

	"banyan/model"
)

// Mask replaces each path or pattern in a setting's text with "(hidden)" if its literal prefix is
// hidden.
func (f Form) Mask(text string, isHidden func(prefix model.Path, written string) bool) string {
	var masked strings.Builder
	done := 0
	for _, at := range pathLike.FindAllStringIndex(text, -1) {
		written := text[at[0]:at[1]]
		pattern, err := model.ParsePattern(strings.TrimSuffix(written, "/"))
		if err == nil && f.begins(text[:at[0]]) && isHidden(pattern.Prefix(), written) {
			masked.WriteString(text[done:at[0]] + "(hidden)")
			done = at[1]
		}
	}
	return masked.String() + text[done:]
}
