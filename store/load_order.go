package store

import "container/heap"

// changeOrder is a heap of the sources that have entries left, with the lowest change number on top.
// Looking at all sources for each entry would grow with the square of the mounts.
type changeOrder []sourceHead

var _ heap.Interface = (*changeOrder)(nil)

// sourceHead is the next entry of a source.
type sourceHead struct {
	*fileContents
	position int // index among the sources; breaks ties between equal numbers
	number   uint64
	stone    bool
}

func newChangeOrder(sources []*fileContents) *changeOrder {
	order := &changeOrder{}
	for i, source := range sources {
		if number, stone, left := source.head(); left {
			heap.Push(order, sourceHead{source, i, number, stone})
		}
	}
	return order
}

// advance restores the order after the entry on top was taken from its source.
func (o *changeOrder) advance() {
	top, left := &(*o)[0], false
	if top.number, top.stone, left = top.head(); left {
		heap.Fix(o, 0)
	} else {
		heap.Pop(o)
	}
}

// Len implements heap.Interface.
func (o *changeOrder) Len() int { return len(*o) }

// Less implements heap.Interface.
func (o *changeOrder) Less(i, j int) bool {
	a, b := &(*o)[i], &(*o)[j]
	return a.number < b.number || a.number == b.number && a.position < b.position
}

// Swap implements heap.Interface.
func (o *changeOrder) Swap(i, j int) { (*o)[i], (*o)[j] = (*o)[j], (*o)[i] }

// Push implements heap.Interface.
func (o *changeOrder) Push(head any) { *o = append(*o, head.(sourceHead)) }

// Pop implements heap.Interface. Nothing uses the removed head.
func (o *changeOrder) Pop() any {
	*o = (*o)[:len(*o)-1]
	return nil
}
