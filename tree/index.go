package tree

import (
	"hash/maphash"

	"banyan/model"
)

// hashIndex finds records by a key that they contain. A map would store each key again, which takes
// three times the memory and gives the garbage collector a pointer to follow for each path. It uses
// linear probing, and its zero value is empty.
type hashIndex struct {
	entries []hashEntry // a power of two, at most three quarters of them used
	count   int
}

type hashEntry struct {
	hash  uint32
	index Index // none if the entry is free
}

// indexSeed is random, so that a peer cannot choose paths or IDs that collide.
var indexSeed = maphash.MakeSeed()

func hashOf[K comparable](key K) uint32 { return uint32(maphash.Comparable(indexSeed, key)) }

func (x *hashIndex) mask() uint32 { return uint32(len(x.entries) - 1) }

// find returns the record with a hash that matches, or none.
func (x *hashIndex) find(hash uint32, matches func(Index) bool) Index {
	if x.count == 0 {
		return none
	}

	for at := hash & x.mask(); ; at = (at + 1) & x.mask() {
		if e := x.entries[at]; e.index == none || e.hash == hash && matches(e.index) {
			return e.index
		}
	}
}

// add adds a record whose key is not in the index.
func (x *hashIndex) add(hash uint32, i Index) {
	if x.count >= len(x.entries)/4*3 {
		before := x.entries
		*x = hashIndex{entries: make([]hashEntry, max(8, 2*len(before)))}
		for _, e := range before {
			if e.index != none {
				x.add(e.hash, e.index)
			}
		}
	}

	at := hash & x.mask()
	for x.entries[at].index != none {
		at = (at + 1) & x.mask()
	}
	x.entries[at] = hashEntry{hash, i}
	x.count++
}

// remove removes a record that is in the index.
func (x *hashIndex) remove(hash uint32, i Index) {
	mask := x.mask()
	gap := hash & mask
	for x.entries[gap].index != i {
		gap = (gap + 1) & mask
	}

	// Probing stops at a free entry, so later entries that would probe past the gap move into it.
	for at := (gap + 1) & mask; x.entries[at].index != none; at = (at + 1) & mask {
		if e := x.entries[at]; (at-e.hash)&mask >= (at-gap)&mask {
			x.entries[gap], gap = e, at
		}
	}
	x.entries[gap] = hashEntry{}
	x.count--
}

// lookup returns the record at a path, which may be a placeholder.
func (c *contextTable) lookup(path model.Path) (found Index, exists bool) {
	found = c.byPath.find(hashOf(path), func(i Index) bool { return c.records[i].path == path })
	return found, found != none
}

// firstWith returns the first record with an ID, or none.
func (c *contextTable) firstWith(key idKey) Index {
	return c.byID.find(hashOf(key), func(i Index) bool { return idKey{c.records[i].origin, c.records[i].number} == key })
}
