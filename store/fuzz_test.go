package store

import (
	"strings"
	"testing"
)

// FuzzIDs checks that the IDs of restores read from files round-trip.
func FuzzIDs(f *testing.F) {
	f.Add([]byte(strings.Repeat("0f", 16)))
	f.Fuzz(func(t *testing.T, raw []byte) {
		var id RestoreID
		if id.UnmarshalText(raw) == nil && !strings.EqualFold(id.String(), string(raw)) {
			t.Errorf("%q was read as %s", raw, id)
		}
	})
}
