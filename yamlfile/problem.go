package yamlfile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"banyan/model"

	"go.yaml.in/yaml/v4"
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
	if space, found := FalseSpace(r.File, r.source); found && !slices.Contains(r.problems, space) {
		r.problems = slices.Insert(r.problems, 0, space)
	}
	slices.SortStableFunc(r.problems, func(a, b Problem) int { return cmp.Or(a.Line-b.Line, a.Column-b.Column) })
	return &model.Error{Kind: model.KindInvalid, Err: r.problems}
}

// Nearest returns the candidate that is closest to name, if its edit distance is at most edits.
func Nearest(name string, candidates []string, edits int) (best string, found bool) {
	minDistance := edits + 1
	for _, candidate := range candidates {
		if d := distance(strings.ToLower(name), strings.ToLower(candidate)); d < minDistance {
			best, minDistance = candidate, d
		}
	}
	return best, best != ""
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

// distance returns the edit distance of two words, counting insertions, deletions, substitutions
// and swaps of adjacent letters.
func distance(a, b string) int {
	if len(a) > 64 || len(b) > 64 {
		return 64
	}
	rows := make([][]int, len(a)+1)
	for i := range rows {
		rows[i] = make([]int, len(b)+1)
		rows[i][0] = i
	}
	for j := range rows[0] {
		rows[0][j] = j
	}
	for i := 1; i <= len(a); i++ {
		for j := 1; j <= len(b); j++ {
			change := rows[i-1][j-1]
			if a[i-1] != b[j-1] {
				change++
			}
			rows[i][j] = min(rows[i-1][j]+1, rows[i][j-1]+1, change)
			if i == 1 || j == 1 {
				continue
			}
			if transposed := a[i-1] == b[j-2] && a[i-2] == b[j-1]; transposed {
				rows[i][j] = min(rows[i][j], rows[i-2][j-2]+1)
			}
		}
	}
	return rows[len(a)][len(b)]
}
