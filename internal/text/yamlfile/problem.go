package yamlfile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"banyan/model"

	"github.com/hbollon/go-edlib"
	"go.yaml.in/yaml/v4"
	"golang.org/x/text/encoding/charmap"
)

// Problem is one error in a file.
type Problem struct {
	File         string
	Line, Column int // 1-based
	Text         string
	Remedy       string // a hint on how to fix it
}

// String returns "FILE:LINE:COLUMN: text (remedy)", a form that editors can jump to.
func (p Problem) String() string {
	return fmt.Sprintf("%s:%d:%d: %s (%s)", p.File, p.Line, p.Column, p.Text, p.Remedy)
}

// Problems lists a file's errors in file order. Reader.Err returns them inside a *model.Error.
type Problems []Problem

// Error returns one line per problem.
func (p Problems) Error() string {
	lines := make([]string, len(p))
	for i, problem := range p {
		lines[i] = problem.String()
	}
	return strings.Join(lines, "\n")
}

// Mark is a 1-based position in a file.
type Mark struct{ Line, Column int }

// MarkOf returns the position of a node.
func MarkOf(n *yaml.Node) Mark { return Mark{n.Line, n.Column} }

// Start is the beginning of a file, where problems of the whole file are reported.
var Start = Mark{1, 1}

// String returns "line N", for referring to a position in a message.
func (m Mark) String() string { return fmt.Sprintf("line %d", m.Line) }

// Add records a problem. Duplicates are dropped, because an anchor's content is read again at each
// alias.
func (r *Reader) Add(at Mark, remedy, format string, args ...any) {
	p := Problem{File: r.File, Line: at.Line, Column: at.Column, Text: fmt.Sprintf(format, args...), Remedy: remedy}
	if len(r.problems) < maxProblems && !slices.Contains(r.problems, p) {
		r.problems = append(r.problems, p)
	}
}

// Fault records an error as a problem.
func (r *Reader) Fault(at Mark, remedy string, err error) { r.Add(at, remedy, "%s", err.Error()) }

// Good reports whether there are no problems so far.
func (r *Reader) Good() bool { return len(r.problems) == 0 }

// Err returns the problems in file order, inside a *model.Error of kind invalid. It returns nil if
// there are none.
func (r *Reader) Err() error {
	if len(r.problems) == 0 {
		return nil
	}
	if space, found := findFalseSpace(r.File, r.source); found && !slices.Contains(r.problems, space) {
		r.problems = slices.Insert(r.problems, 0, space)
	}
	slices.SortStableFunc(r.problems, func(a, b Problem) int { return cmp.Or(a.Line-b.Line, a.Column-b.Column) })
	return &model.Error{Kind: model.KindInvalid, Err: r.problems}
}

// Nearest returns the candidate that is closest to name, if its edit distance is at most edits. A
// swap of adjacent letters counts as one edit.
func Nearest(name string, candidates []string, edits int) (best string, found bool) {
	const maxBytes = 64 // a comparison takes quadratic time

	minDistance := edits + 1
	for _, candidate := range candidates {
		if len(name) > maxBytes || len(candidate) > maxBytes {
			continue
		}
		if d := edlib.OSADamerauLevenshteinDistance(lowerBytes(name), lowerBytes(candidate)); d < minDistance {
			best, minDistance = candidate, d
		}
	}
	return best, best != ""
}

// lowerBytes returns a word in lower case, with one rune for each byte. Callers allow edits by length
// in bytes, so if runes were compared, any two Chinese words of one length would be near.
func lowerBytes(word string) string {
	runes, _ := charmap.ISO8859_1.NewDecoder().String(strings.ToLower(word)) // every byte is valid
	return runes
}

// DidYouMean returns a hint for an unknown name: the closest valid name, or else a list of them.
func DidYouMean(name string, candidates []string) string {
	const limit = 12
	switch best, found := Nearest(name, candidates, max(2, len(name)/3)); {
	case found:
		return "did you mean " + best + "?"
	case len(candidates) == 0:
		return "there is none at all"
	case len(candidates) > limit:
		return fmt.Sprintf("there are %s and %d more", strings.Join(candidates[:limit], ", "), len(candidates)-limit)
	case len(candidates) == 1:
		return "there is only " + candidates[0]
	}
	return "there are " + strings.Join(candidates, ", ")
}
