package checks

import (
	"encoding/json"
	"slices"
	"testing"
)

func FuzzParseHandling(f *testing.F) {
	f.Add([]byte(`[{"definition":"/alerts/hot","row":"/","severity":3,"acknowledged_by":"ann@hq"}]`))
	f.Fuzz(func(t *testing.T, data []byte) {
		all, err := ParseHandling(data)
		if err != nil {
			return
		}
		encoded, err := json.Marshal(all)
		if err != nil {
			return
		}
		if again, err := ParseHandling(encoded); err != nil || !slices.Equal(all, again) {
			t.Errorf("%s gives %v, %v; want %v", encoded, again, err, all)
		}
	})
}
