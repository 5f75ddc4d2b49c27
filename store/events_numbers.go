package store

import (
	"cmp"
	"slices"
	"sort"
)

// span is the numbers from first to last, inclusive.
type span struct{ first, last uint64 }

// numbers is a set of numbers, as sorted spans with gaps between them.
type numbers []span

// add returns the set with a span added, and the merged span that contains it.
func (n numbers) add(first, last uint64) (numbers, span) {
	return slices.Clone(n).addInPlace(first, last)
}

// addInPlace is add for a set that nobody else holds.
func (n numbers) addInPlace(first, last uint64) (numbers, span) {
	from, _ := slices.BinarySearchFunc(n, first, func(s span, first uint64) int {
		if s.last+1 < first {
			return -1
		}
		return 1
	})
	until, whole := from, span{first, last}
	for until < len(n) && n[until].first <= last+1 {
		whole.first, whole.last = min(whole.first, n[until].first), max(whole.last, n[until].last)
		until++
	}
	return slices.Replace(n, from, until, whole), whole
}

func (n numbers) has(number uint64) bool {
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

// joined returns the union of spans.
func joined(spans []span) (n numbers) {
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

// around returns the spans that overlap first to last.
func (n numbers) around(first, last uint64) numbers {
	from := sort.Search(len(n), func(i int) bool { return n[i].last >= first })
	until := sort.Search(len(n), func(i int) bool { return n[i].first > last })
	return n[from:max(from, until)]
}

// with returns the union of two sets.
func (n numbers) with(other numbers) numbers {
	if len(other) == 0 {
		return n
	}
	return joined(slices.Concat(n, other))
}

// without returns the set difference.
func (n numbers) without(other numbers) numbers {
	var left numbers
	for _, s := range n {
		first, more := s.first, true
		for _, o := range other.around(s.first, s.last) {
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
func (n numbers) within(first, last uint64) numbers {
	var left numbers
	for _, s := range n.around(first, last) {
		left = append(left, span{max(s.first, first), min(s.last, last)})
	}
	return left
}

// count returns the size of the set.
func (n numbers) count() (sum uint64) {
	for _, s := range n {
		sum += s.last - s.first + 1
	}
	return sum
}
