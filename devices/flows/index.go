package flows

import (
	"hash/maphash"
	"math/bits"
)

// index is an open-addressing hash table that finds a window's groups by their keys. A map would hold
// each key a second time, and cause a CPU cache miss for most records.
//
// The low bits of an entry are 1 + the group's position, or 0 if the entry is free. The high bits are
// from the key's hash, so that a lookup rarely reads other groups. The length is a power of two.
type index []uint32

const (
	positionMask = 1<<17 - 1
	_            = uint(positionMask - maxGroups) // every position must fit
)

// keySeed is random, so that no sender can choose keys that collide.
var keySeed = maphash.MakeSeed()

func (k *key) hash() uint64 { return maphash.Comparable(keySeed, *k) }

// find returns the group with a key, or nil.
func (x index) find(groups []group, k *key, hash uint64) *group {
	for at := x.firstSlot(hash); x[at] != 0; at = x.nextSlot(at) {
		if (x[at]^uint32(hash))&^positionMask != 0 {
			continue
		}
		if g := &groups[x[at]&positionMask-1]; g.key == *k {
			return g
		}
	}
	return nil
}

// put adds a group that is not there yet.
func (x index) put(position int, hash uint64) {
	at := x.firstSlot(hash)
	for x[at] != 0 {
		at = x.nextSlot(at)
	}
	x[at] = uint32(hash)&^positionMask | uint32(position+1)
}

func (x index) firstSlot(hash uint64) int { return int(hash>>32) & (len(x) - 1) }
func (x index) nextSlot(at int) int       { return (at + 1) & (len(x) - 1) }

// rebuilt returns an index of the groups that is less than half full, in the same memory if possible.
func (x index) rebuilt(groups []group) index {
	clear(x)
	if size := 2 << bits.Len(uint(len(groups))); size > len(x) {
		x = make(index, size)
	}
	for i := range groups {
		x.put(i, groups[i].keyHash)
	}
	return x
}
