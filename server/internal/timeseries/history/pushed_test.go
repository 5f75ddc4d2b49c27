package history

import (
	"encoding/json"
	"maps"
	"testing"
)

// FuzzSeriesLabels: the fast way reads stored labels as encoding/json does.
func FuzzSeriesLabels(f *testing.F) {
	f.Add(`{"a":"1","b":","}`)
	f.Add(`{"a":"\"","b":"\u003c"}`)
	f.Fuzz(func(t *testing.T, text string) {
		want := decodeLabels(text)
		stored, _ := json.Marshal(want)
		var again map[string]string
		_ = json.Unmarshal(stored, &again)
		if got := decodeLabels(string(stored)); !maps.Equal(got, again) {
			t.Errorf("%s is read as %q", stored, got)
		}
	})
}
