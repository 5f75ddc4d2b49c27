package sessions

import "strings"

// trie maps topics or filters to values, level by level. The zero value is empty.
type trie[T any] struct {
	value *T
	below map[string]*trie[T]
}

func (t *trie[T]) get(key string) *T {
	for level := range strings.SplitSeq(key, "/") {
		if t = t.below[level]; t == nil {
			return nil
		}
	}
	return t.value
}

// set stores a value; nil removes it.
func (t *trie[T]) set(key string, value *T) {
	level, rest, more := strings.Cut(key, "/")
	child := t.below[level]
	if child == nil {
		if t.below == nil {
			t.below = map[string]*trie[T]{}
		}
		child = &trie[T]{}
		t.below[level] = child
	}

	if more {
		child.set(rest, value)
	} else {
		child.value = value
	}
	if child.value == nil && len(child.below) == 0 {
		delete(t.below, level)
	}
}

func (t *trie[T]) visitOwn(visit func(*T)) {
	if t != nil && t.value != nil {
		visit(t.value)
	}
}

// each visits all values. visit may remove the one that it is given.
func (t *trie[T]) each(visit func(*T)) {
	t.visitOwn(visit)
	for _, child := range t.below {
		child.each(visit)
	}
}

// filtersOf visits the values of the filters that match a topic. No topic here begins with $.
func (t *trie[T]) filtersOf(topic string, visit func(*T)) {
	t.below["#"].visitOwn(visit)
	level, rest, more := strings.Cut(topic, "/")
	for _, child := range [...]*trie[T]{t.below[level], t.below["+"]} {
		switch {
		case child == nil:
		case more:
			child.filtersOf(rest, visit)
		default:
			child.visitOwn(visit)
			child.below["#"].visitOwn(visit) // a/# matches a
		}
	}
}

// topicsOf visits the values of the topics that the levels of a filter match.
func (t *trie[T]) topicsOf(filter []string, visit func(*T)) {
	switch {
	case t == nil:
	case len(filter) == 0:
		t.visitOwn(visit)
	case filter[0] == "#":
		t.each(visit)
	case filter[0] == "+":
		for _, child := range t.below {
			child.topicsOf(filter[1:], visit)
		}
	default:
		t.below[filter[0]].topicsOf(filter[1:], visit)
	}
}
