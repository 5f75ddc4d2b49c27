package tree

// interned assigns small numbers to values, with reference counts. Unused values are dropped, since
// otherwise each restart of another node would leave one behind.
type interned[K comparable] struct {
	values  []K
	uses    []int32
	numbers map[K]uint32
	free    []uint32
}

func newInterned[K comparable]() interned[K] { return interned[K]{numbers: make(map[K]uint32)} }

// acquire returns a value's number and increments its reference count.
func (n *interned[K]) acquire(value K) uint32 {
	i, known := n.numbers[value]
	if !known {
		if last := len(n.free) - 1; last >= 0 {
			i, n.free = n.free[last], n.free[:last]
			n.values[i] = value
		} else {
			i = uint32(len(n.values))
			n.values = append(n.values, value)
			n.uses = append(n.uses, 0)
		}
		n.numbers[value] = i
	}
	n.uses[i]++
	return i
}

// release decrements a value's reference count.
func (n *interned[K]) release(i uint32) {
	n.uses[i]--
	if n.uses[i] == 0 {
		delete(n.numbers, n.values[i])
		var none K
		n.values[i] = none
		n.free = append(n.free, i)
	}
}
