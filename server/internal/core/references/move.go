// Package references finds the paths and patterns in settings, and rewrites them for a move. It has
// no state: the router decides what the caller may change, and commits it. From a list of moves, it also
// tells where a context was, and what a pattern named, at an earlier time.
//
// A path or pattern that names the moved context, or something below it, is rewritten. A pattern
// that only matches it, such as /devices/lab/**, describes a location and is left alone: a device
// that leaves the lab must also leave the lab's maintenance window. A site that moves below a
// region is still the same location, so lists of patterns are extended for it.
package references

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"banyan/model"
)

// Move is a subtree that gets a new path.
type Move struct {
	From, To model.Path
	// Contexts are the paths in the subtree before the move, From included.
	Contexts []model.Path
	// Extends means that lists of patterns are extended to keep selecting the subtree, unless they
	// grant rights.
	Extends bool
	// Recreates means that new contexts take the place of the old ones, as in a handover.
	Recreates bool
	// Lingers means that the subtree also stays at From for a while, so that access rules must cover both paths.
	Lingers bool
	// LeavesPast means that the past of removed devices stays below From, so that the rules that hide it must stay too.
	LeavesPast bool
}

// NewPath returns where a path will be. It returns false for one that does not move, or would be too long.
func (m *Move) NewPath(path model.Path) (model.Path, bool) {
	rest, inside := m.From.Below(path)
	if !inside {
		return path, false
	}
	moved, err := m.To.Join(rest)
	return moved, err == nil
}

// Replacement is one path or pattern, before and after the move.
type Replacement struct{ Before, After string }

// Edit is what a move means for one setting.
type Edit struct {
	Value    model.Value // with the replacements made
	Replaced []Replacement
	Added    []Replacement // each with the pattern that it stands in for
	// Unclear lists text that begins like the old path, but may be only a part of another path.
	Unclear []string
	// Lost is a pattern that selects a moved context only at its old path, and Gained one that does
	// only at its new path. Both assume that Value is stored.
	Lost, Gained string
	// Others is set if it also has a path or pattern that does not name what moves.
	Others bool
}

// Edit examines the value of a setting that has this form.
func (m *Move) Edit(form Form, value model.Value) Edit {
	var e Edit
	var before, after []selector
	e.Value = m.mapText(value, func(text string) string {
		rewritten := m.rewrite(form, text, &e)
		if m.Extends && form.list {
			rewritten = m.extend(form, rewritten, &e)
		}
		before = append(before, form.selectors(text)...)
		after = append(after, form.selectors(rewritten)...)
		return rewritten
	})

	e.Others = slices.ContainsFunc(after, func(s selector) bool { return s.regexp != nil || !m.To.Contains(s.pattern.Prefix()) })
	lost, gained := m.compare(before, after)
	e.Lost, e.Gained = cmp.Or(lost, e.Lost), gained
	return e
}

// Selecting returns a pattern in the text of a setting that selects one of the moved contexts, or "".
func (m *Move) Selecting(form Form, text string) string {
	selectors := form.selectors(text)
	for _, path := range m.Contexts {
		if found := selecting(selectors, path); found != "" {
			return found
		}
	}
	return ""
}

// Rewrite replaces the old path wherever it stands by itself or in quotes.
func (m *Move) Rewrite(text string) string { return m.rewrite(Form{}, text, &Edit{}) }

// mapText changes a string, or the patterns of a table of access rules.
func (m *Move) mapText(value model.Value, change func(string) string) model.Value {
	if value.Type() == model.TypeString {
		return model.String(change(value.Text()))
	}
	table := value.Table()
	if table == nil {
		return value
	}

	copied := &model.Table{Columns: table.Columns}
	for _, row := range table.Rows {
		cells := make([]model.Value, len(row))
		for i, cell := range row {
			cells[i] = m.mapText(cell, change)
		}
		stays := m.Lingers || m.LeavesPast && slices.ContainsFunc(row, model.String(model.RightNone.String()).Equal)
		if stays && !slices.EqualFunc(row, cells, model.Value.Equal) {
			copied.Rows = append(copied.Rows, row)
		}
		copied.Rows = append(copied.Rows, cells)
	}
	return model.TableValue(copied)
}

// pathLike matches a path or pattern, with whatever name it is attached to, as in a URL or a division.
var pathLike = regexp.MustCompile(`[\w.*-]*/[\w.*/-]*`)

// rewrite replaces the old path in text, and records in e what it replaced and what was unclear.
func (m *Move) rewrite(form Form, text string, e *Edit) string {
	var out strings.Builder
	copied := 0
	for _, at := range pathLike.FindAllStringIndex(text, -1) {
		found := text[at[0]:at[1]]
		rest, named := strings.CutPrefix(found, m.From.String())
		if !named || rest != "" && rest[0] != '/' {
			continue
		}

		r := Replacement{found, m.To.String() + rest}
		whole := form.begins(text[:at[0]]) && (rest != "" || form.ends(text[at[1]:]))
		if !whole || tooLong(r.After) {
			e.Unclear = appendUnique(e.Unclear, found)
			continue
		}

		e.Replaced = appendUnique(e.Replaced, r)
		out.WriteString(text[copied:at[0]] + r.After)
		copied = at[1]
	}
	return out.String() + text[copied:]
}

func tooLong(path string) bool {
	return len(path) > model.MaxPathBytes || strings.Count(path, "/") > model.MaxPathDepth
}

func appendUnique[T comparable](set []T, item T) []T {
	if slices.Contains(set, item) {
		return set
	}
	return append(set, item)
}

// compare finds a selector that loses a moved context, and one that gains one.
func (m *Move) compare(before, after []selector) (lost, gained string) {
	before = slices.DeleteFunc(before, func(s selector) bool { return !s.reaches(m.From) })
	after = slices.DeleteFunc(after, func(s selector) bool { return !s.reaches(m.To) })
	if len(before)+len(after) == 0 {
		return "", ""
	}

	for _, path := range m.Contexts {
		moved, _ := m.NewPath(path)
		was := selecting(before, path)
		is := selecting(after, moved)
		if is == "" && lost == "" {
			lost = was
		}
		if was == "" && gained == "" {
			gained = is
		}
	}
	return lost, gained
}
