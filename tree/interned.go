package tree

// interned assigns small numbers to values, with reference counts. Unused values are dropped, since
// otherwise each restart of another node would leave one behind.
type interned[K comparable] struct {
	values []K
	uses   []int32
	of     map[K]uint32
	free   []uint32
}

func newInterned[K comparable]() interned[K] { return interned[K]{of: make(map[K]uint32)} }

// take returns a value's number and increments its reference count.
func (n *interned[K]) take(value K) uint32 {
	i, known := n.of[value]
	if !known {
		if last := len(n.free) - 1; last >= 0 {
			i, n.free = n.free[last], n.free[:last]
			n.values[i] = value
		} else {
			i = uint32(len(n.values))
			n.values, n.uses = append(n.values, value), append(n.uses, 0)
		}
		n.of[value] = i
	}
	n.uses[i]++
	return i
}

// release decrements a value's reference count.
func (n *interned[K]) release(i uint32) {
	n.uses[i]--
	if n.uses[i] == 0 {
		delete(n.of, n.values[i])
		var none K
		n.values[i] = none
		n.free = append(n.free, i)
	}
}
