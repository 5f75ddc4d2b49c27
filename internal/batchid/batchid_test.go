package batchid

import "testing"

func TestRequestsOfABatch(t *testing.T) {
	b := New(Handover)
	first, second := b.Next(), b.Next()
	if got, source := Of(second); got != b || source != Handover || first == second {
		t.Errorf("%x and %x are of the batch %x from source %d", first, second, got, source)
	}
	if New(Handover) == b {
		t.Error("two batches are equal")
	}
	if _, source := Of([16]byte{15: 1}); source != Single {
		t.Errorf("an ID that a program has counted up has the source %d", source)
	}
}
