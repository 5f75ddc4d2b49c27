// Package idmap has a map by context ID for modules that know every context of a node. It is not safe
// for concurrent use.
package idmap

import (
	"iter"

	"banyan/model"
)

// Map stores the node and the epoch once for all IDs that share them, so a key takes 8 bytes instead
// of 56. The zero value is an empty map.
type Map[V any] struct {
	byOrigin map[origin]map[uint64]V
}

type origin struct {
	node  model.NodeID
	epoch model.Epoch
}

// Get returns the value of an ID, or the zero value.
func (m *Map[V]) Get(id model.ContextID) V { return m.byOrigin[origin{id.Node, id.Epoch}][id.Number] }

// Set adds or replaces the value of an ID.
func (m *Map[V]) Set(id model.ContextID, value V) {
	if m.byOrigin == nil {
		m.byOrigin = map[origin]map[uint64]V{}
	}

	from := origin{id.Node, id.Epoch}
	numbers := m.byOrigin[from]
	if numbers == nil {
		numbers = map[uint64]V{}
		m.byOrigin[from] = numbers
	}
	numbers[id.Number] = value
}

// Delete removes an ID, if it is there.
func (m *Map[V]) Delete(id model.ContextID) {
	from := origin{id.Node, id.Epoch}
	numbers := m.byOrigin[from]
	delete(numbers, id.Number)
	if len(numbers) == 0 {
		delete(m.byOrigin, from)
	}
}

// Empty reports whether it has no ID.
func (m *Map[V]) Empty() bool { return len(m.byOrigin) == 0 }

// All returns the entries in no order. They may be deleted meanwhile.
func (m *Map[V]) All() iter.Seq2[model.ContextID, V] {
	return func(yield func(model.ContextID, V) bool) {
		for from, numbers := range m.byOrigin {
			for number, value := range numbers {
				if !yield(model.ContextID{Node: from.node, Epoch: from.epoch, Number: number}, value) {
					return
				}
			}
		}
	}
}
