package store

import (
	"fmt"
	"slices"
	"testing"

	"banyan/tree"
)

// numberedTree notes the change numbers that it gets, in order.
type numberedTree struct{ numbers []uint64 }

func (n *numberedTree) Apply(puts []tree.Put, _ []tree.Removal) uint64 {
	for i := range puts {
		n.numbers = append(n.numbers, puts[i].Number)
	}
	return 0
}

func (n *numberedTree) Bury(stones []tree.Tombstone, _ uint64) {
	for i := range stones {
		n.numbers = append(n.numbers, stones[i].Change)
	}
}

// dealtChanges deals the numbers from 1 to sources, a few at a time. Every hundredth is a tombstone's.
func dealtChanges(numbers, count int) (sources []*fileContents) {
	for range count {
		sources = append(sources, &fileContents{})
	}
	for i := 1; i <= numbers; i++ {
		to := sources[i/3*7919%count]
		if i%100 == 0 {
			to.stones = append(to.stones, tree.Tombstone{Change: uint64(i)})
		} else {
			to.puts = append(to.puts, tree.Put{Number: uint64(i)})
		}
	}
	return sources
}

func TestMirrorsAreLoadedInChangeOrder(t *testing.T) {
	const numbers = 10_000
	var into numberedTree
	contexts := merge(append(dealtChanges(numbers, 200), &fileContents{}), &into)
	if contexts != numbers*99/100 || len(into.numbers) != numbers || !slices.IsSorted(into.numbers) {
		t.Errorf("%d contexts among %d changes; sorted: %v", contexts, len(into.numbers), slices.IsSorted(into.numbers))
	}
}

// BenchmarkMergeMirrors has as many contexts at each size, so its time should hardly grow.
func BenchmarkMergeMirrors(b *testing.B) {
	for _, count := range []int{20, 200, 2000} {
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			for b.Loop() {
				b.StopTimer()
				sources := dealtChanges(100_000, count)
				b.StartTimer()
				merge(sources, &numberedTree{})
			}
		})
	}
}
