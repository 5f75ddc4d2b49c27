package tree

import (
	"math/rand/v2"
	"testing"
)

// TestHashIndexAgreesWithAMap uses few hashes near the end of the table, so that entries collide and wrap around.
func TestHashIndexAgreesWithAMap(t *testing.T) {
	const records = 60
	rng := rand.New(rand.NewPCG(1, 2))
	hash := func(i Index) uint32 { return 20 - uint32(i)%37 }
	var index hashIndex
	present := map[Index]bool{}

	for step := range 5000 {
		changed := Index(1 + rng.IntN(records))
		if present[changed] {
			index.remove(hash(changed), changed)
			delete(present, changed)
		} else {
			index.add(hash(changed), changed)
			present[changed] = true
		}

		for i := Index(1); i <= records; i++ {
			found := index.find(hash(i), func(other Index) bool { return other == i })
			if (found == i) != present[i] || index.count != len(present) {
				t.Fatalf("step %d: looking for %d finds %d, among %d of %d", step, i, found, index.count, len(present))
			}
		}
	}
}
