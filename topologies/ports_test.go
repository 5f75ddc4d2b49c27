package topologies

import "testing"

// The kernel alone would almost certainly repeat a port within 600 calls.
func TestDrawnPortsDoNotRepeat(t *testing.T) {
	seen := map[string]bool{}
	for range 600 {
		drawn, err := allocateAddresses(1)
		if err != nil {
			t.Fatal(err)
		}
		if seen[drawn[0]] {
			t.Fatalf("%s was returned twice", drawn[0])
		}
		seen[drawn[0]] = true
	}
}
