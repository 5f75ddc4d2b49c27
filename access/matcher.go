package access

import (
	"strings"

	"banyan/model"
)

// matcher is a pattern compiled for repeated use. It matches the same paths as
// model.Pattern.Matches, without allocating. Most patterns are a literal prefix, optionally
// followed by **, and need only a prefix comparison.
type matcher struct {
	pattern model.Pattern
	prefix  string   // leading literal segments, such as "/a/b"; empty if the pattern starts with a wildcard
	tail    []string // the segments after the prefix
}

func compile(p model.Pattern) matcher {
	m := matcher{pattern: p}
	if prefix := p.Prefix(); !prefix.IsRoot() {
		m.prefix = prefix.String()
	}
	m.tail = segmentsOf(p)[p.Prefix().Depth():]
	return m
}

func segmentsOf(p model.Pattern) []string {
	text := p.String()
	if text == "/" {
		return nil
	}
	return strings.Split(text[1:], "/")
}

// textOf returns a path in the form that matchers take. The root is the empty string.
func textOf(p model.Path) string {
	if p.IsRoot() {
		return ""
	}
	return p.String()
}

// isSubtree reports whether the pattern is a literal prefix followed by **.
func (m *matcher) isSubtree() bool { return len(m.tail) == 1 && m.tail[0] == "**" }

// matches reports whether the pattern matches a path in the form that textOf returns.
func (m *matcher) matches(text string) bool {
	if !strings.HasPrefix(text, m.prefix) {
		return false
	}
	rest := text[len(m.prefix):]
	switch {
	case rest != "" && rest[0] != '/':
		return false // /a is not a prefix of /ab
	case len(m.tail) == 0:
		return rest == ""
	case m.isSubtree():
		return true
	}
	return matchTail(m.tail, rest)
}

// matchTail matches the segments after the prefix. It backtracks only to the last **, which can
// absorb anything that an earlier one could. Its time is therefore bounded by pattern segments
// times path segments, even for a malicious pattern.
func matchTail(tail []string, rest string) bool {
	at, star, starRest := 0, -1, ""
	for {
		if at < len(tail) && tail[at] == "**" {
			if at == len(tail)-1 {
				return true
			}
			star, starRest = at, rest
			at++
			continue
		}
		if rest == "" && at == len(tail) {
			return true
		}
		if rest != "" && at < len(tail) {
			segment, after := cutSegment(rest)
			if tail[at] == "*" || tail[at] == segment {
				at, rest = at+1, after
				continue
			}
		}
		if star < 0 || starRest == "" {
			return false
		}
		_, starRest = cutSegment(starRest)
		at, rest = star+1, starRest
	}
}

// cutSegment splits "/a/b/c" into "a" and "/b/c".
func cutSegment(text string) (segment, rest string) {
	if i := strings.IndexByte(text[1:], '/'); i >= 0 {
		return text[1 : i+1], text[i+1:]
	}
	return text[1:], ""
}

// covers reports whether p matches every path that q matches. It can return a false negative, for
// example when ** sits between literals in different ways, but never a false positive.
func covers(p, q model.Pattern) bool {
	return compare(segmentsOf(p), segmentsOf(q), false)
}

// overlaps reports whether some path could match both patterns. It returns false only if none can.
func overlaps(p, q model.Pattern) bool {
	return compare(segmentsOf(p), segmentsOf(q), true)
}

// compare implements covers and overlaps by dynamic programming, from the ends of both patterns.
// Cell (i, j) holds the answer for p[i:] and q[j:].
func compare(p, q []string, overlap bool) bool {
	width := len(q) + 1
	table := make([]bool, (len(p)+1)*width)
	at := func(i, j int) bool { return table[i*width+j] }
	for i := len(p); i >= 0; i-- {
		for j := len(q); j >= 0; j-- {
			var yes bool
			switch {
			case i == len(p) && j == len(q):
				yes = true
			case i < len(p) && p[i] == "**":
				yes = at(i+1, j) || j < len(q) && at(i, j+1)
			case j < len(q) && q[j] == "**":
				if overlap {
					yes = at(i, j+1) || i < len(p) && at(i+1, j)
				}
			case i < len(p) && j < len(q):
				wildcard := p[i] == "*" || overlap && q[j] == "*"
				yes = (wildcard || p[i] == q[j]) && at(i+1, j+1)
			}
			table[i*width+j] = yes
		}
	}
	return table[0]
}
