package references

import (
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/controller"
)

// maxItems is the maximum length to which a list is extended. It is the limit of watch, the lowest
// of any kind.
const maxItems = 64

// extend adds patterns to a list, so that it selects the same contexts at the new path as at the
// old one, including those that do not exist yet. An item that it cannot extend is recorded in
// e.Lost.
func (m *Move) extend(form Form, list string, e *Edit) string {
	items := controller.SplitList(list)
	for _, item := range items {
		variable := variableOf(item)
		for _, rest := range form.remainders(item, m.From) {
			added := m.To.String() + rest
			switch {
			case slices.ContainsFunc(items, func(other string) bool { return form.covers(other, m.To, rest, variable) }):
			case len(items) >= maxItems || tooLong(added) || m.selectsMore(form, rest):
				e.Lost = item
			default:
				items = append(items, added+variable)
				list += ", " + added + variable
				e.Added = append(e.Added, Replacement{item, added + variable})
			}
		}
	}
	return list
}

// variableOf returns the part of an item from its colon on, or "".
func variableOf(item string) string {
	pattern, _, _ := strings.Cut(item, ":")
	return item[len(pattern):]
}

// remainders returns what an item selects at and below a path, as patterns relative to that path.
func (f Form) remainders(item string, root model.Path) (found []string) {
	written, _, _ := strings.Cut(item, ":")
	whole := f.widen(written, variableOf(item))

	head := ""
	for segment := range strings.SplitSeq(strings.TrimPrefix(whole, "/"), "/") {
		head += "/" + segment
		if pattern, err := model.ParsePattern(head); err != nil || !pattern.Matches(root) {
			continue
		}

		rest := strings.TrimPrefix(whole, head)
		if segment == "**" { // it goes on below the root
			rest = "/**" + rest
		}
		found = appendUnique(found, rest)
	}
	return found
}

// covers reports whether an item is certain to select all that a remainder does below a path.
func (f Form) covers(item string, root model.Path, rest, variable string) bool {
	has := f.remainders(item, root)
	hasContexts := slices.Contains(has, rest) || slices.Contains(has, "/**") || slices.Contains(has, rest+"/**")
	return hasContexts && (variableOf(item) == variable || variableOf(item) == ":*")
}

// selectsMore reports whether a remainder would also select contexts below its match. That happens
// when no wildcard is left and the setting treats plain paths as subtrees, as a route does.
func (m *Move) selectsMore(form Form, rest string) bool {
	named, err := model.ParsePath(m.From.String() + rest)
	if err != nil || !form.belowPaths {
		return false
	}
	return slices.ContainsFunc(m.Contexts, func(path model.Path) bool { return path != named && named.Contains(path) })
}
