package references

import (
	"cmp"
	"slices"
	"strings"

	"banyan/model"
)

// Done is a move that was made. Its paths are those of that time.
type Done struct {
	From model.Path `json:"from"`
	To   model.Path `json:"to"`
	At   model.Time `json:"at"`
	// Kind is that of the context at those paths. It is empty if sites have moved, which take even the
	// past of their removed devices along.
	Kind string `json:"kind,omitempty"`
}

// Past finds where contexts were before some moves. The zero value has no moves. It is immutable.
type Past struct {
	moves []Done               // in order
	to    map[model.Path][]int // their indexes, by Done.To
}

// NewPast sorts a list of moves by time, and takes it over.
func NewPast(moves []Done) Past {
	slices.SortStableFunc(moves, func(a, b Done) int { return cmp.Compare(a.At, b.At) })
	p := Past{moves, map[model.Path][]int{}}
	for i, m := range moves {
		p.to[m.To] = append(p.to[m.To], i)
	}
	return p
}

// Forward returns a function that finds the present form of a path from the time when some of the moves had been made.
func (p Past) Forward() func(path model.Path, made int) model.Path {
	var reversed []Done
	for _, m := range slices.Backward(p.moves) {
		reversed = append(reversed, Done{From: m.To, To: m.From})
	}
	back := NewPast(reversed)
	return func(path model.Path, made int) model.Path {
		return Past{back.moves[:len(reversed)-made], back.to}.PathAt(path, 0)
	}
}

// lastTo returns the last move before the index end that has brought a path there, and where that was before.
// The index is -1 if there is none.
func (p Past) lastTo(path model.Path, end int) (index int, before model.Path) {
	index = -1
	for at := path; len(p.to) > 0 && !at.IsRoot(); at = at.Parent() {
		if n, _ := slices.BinarySearch(p.to[at], end); n > 0 {
			index = max(index, p.to[at][n-1])
		}
	}
	if index >= 0 {
		before, _ = (&Move{From: p.moves[index].To, To: p.moves[index].From}).NewPath(path)
	}
	return index, before
}

// PathAt returns where a present path was just before a time.
func (p Past) PathAt(path model.Path, at model.Time) model.Path {
	for i, before := p.lastTo(path, len(p.moves)); i >= 0 && p.moves[i].At >= at; i, before = p.lastTo(path, i) {
		path = before
	}
	return path
}

// PatternAt returns a present pattern as it was just before a time, since moves rewrite the patterns that name them.
func (p Past) PatternAt(pattern model.Pattern, at model.Time) model.Pattern {
	prefix := pattern.Prefix()
	then := p.PathAt(prefix, at)
	if then == prefix {
		return pattern
	}
	earlier, err := model.ParsePattern(then.String() + strings.TrimPrefix(pattern.String(), prefix.String()))
	if err != nil { // it is too long, so no move has rewritten it
		return pattern
	}
	return earlier
}

// Stay is a time for which a context had one path. A zero time is no bound.
type Stay struct {
	Path        model.Path
	From, Until model.Time

	past    Past
	removed model.Time // set for the last stay of a removed context
}

// Stays returns the paths of a context in order, up to its present one or, if removed is not zero, its last one.
func (p Past) Stays(path model.Path, removed model.Time) (stays Stays) {
	stay := Stay{Path: path, past: p, removed: removed}
	for end := len(p.moves); ; {
		i, before := p.lastTo(stay.Path, end)
		if end = i; i < 0 {
			break
		}
		m := &p.moves[i]
		if wasLeftBehind := removed != 0 && m.At > removed && m.Kind != ""; !wasLeftBehind {
			stay.From = m.At
			stays = append(stays, stay)
			stay = Stay{Path: before, Until: m.At, past: p}
		}
	}
	stays = append(stays, stay)
	slices.Reverse(stays)
	return stays
}

// Stays are those of one context, in order. There is at least one.
type Stays []Stay

// At returns the stay at a time.
func (s Stays) At(at model.Time) *Stay {
	return &s[slices.IndexFunc(s, func(stay Stay) bool { return stay.Until == 0 || at < stay.Until })]
}

// Match returns a present pattern as it was during the stay, and whether it passes a test in that form.
func (s *Stay) Match(pattern model.Pattern, passes func(model.Pattern) bool) (model.Pattern, bool) {
	end := cmp.Or(s.Until, s.removed)
	// A pattern that names the path of a removed context was not rewritten if another has moved there.
	if end == 0 || s.removed != 0 && passes(pattern) {
		return pattern, passes(pattern)
	}
	pattern = s.past.PatternAt(pattern, end)
	return pattern, passes(pattern)
}

// IsWithin reports whether the context was in a subtree, which is given by its present path.
func (s *Stay) IsWithin(root model.Path) bool {
	if s.Until != 0 {
		root = s.past.PathAt(root, s.Until)
	}
	return root.Contains(s.Path)
}
