package eventlog

import (
	"cmp"
	"slices"
	"sort"
)

// span is the numbers from first to last, inclusive.
type span struct{ first, last uint64 }

// numberSet is a set of numbers, as sorted spans with gaps between them.
type numberSet []span

// add returns the set with a span added, and the merged span that contains it.
func (n numberSet) add(first, last uint64) (numberSet, span) {
	return slices.Clone(n).addInPlace(first, last)
}

// addInPlace is add for a set that nobody else holds.
func (n numberSet) addInPlace(first, last uint64) (numberSet, span) {
	from, _ := slices.BinarySearchFunc(n, first, func(s span, first uint64) int {
		if s.last+1 < first {
			return -1
		}
		return 1
	})
	until, merged := from, span{first, last}
	for until < len(n) && n[until].first <= last+1 {
		merged.first = min(merged.first, n[until].first)
		merged.last = max(merged.last, n[until].last)
		until++
	}
	return slices.Replace(n, from, until, merged), merged
}

func (n numberSet) has(number uint64) bool {
	_, found := slices.BinarySearchFunc(n, number, func(s span, number uint64) int {
		switch {
		case s.last < number:
			return -1
		case s.first > number:
			return 1
		}
		return 0
	})
	return found
}

// union returns the union of spans.
func union(spans []span) (n numberSet) {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.first, b.first) })
	for _, s := range spans {
		if last := len(n) - 1; last >= 0 && s.first <= n[last].last+1 {
			n[last].last = max(n[last].last, s.last)
		} else {
			n = append(n, s)
		}
	}
	return n
}

// overlapping returns the spans that overlap first to last.
func (n numberSet) overlapping(first, last uint64) numberSet {
	from := sort.Search(len(n), func(i int) bool { return n[i].last >= first })
	until := sort.Search(len(n), func(i int) bool { return n[i].first > last })
	return n[from:max(from, until)]
}

// with returns the union of two sets.
func (n numberSet) with(other numberSet) numberSet {
	if len(other) == 0 {
		return n
	}
	return union(slices.Concat(n, other))
}

// without returns the set difference.
func (n numberSet) without(other numberSet) numberSet {
	var left numberSet
	for _, s := range n {
		first, more := s.first, true
		for _, o := range other.overlapping(s.first, s.last) {
			if o.first > first {
				left = append(left, span{first, o.first - 1})
			}
			if more = o.last < s.last; !more {
				break
			}
			first = o.last + 1
		}
		if more {
			left = append(left, span{first, s.last})
		}
	}
	return left
}

// within returns the set restricted to first to last.
func (n numberSet) within(first, last uint64) numberSet {
	var left numberSet
	for _, s := range n.overlapping(first, last) {
		left = append(left, span{max(s.first, first), min(s.last, last)})
	}
	return left
}

// count returns the size of the set.
func (n numberSet) count() (sum uint64) {
	for _, s := range n {
		sum += s.last - s.first + 1
	}
	return sum
}
