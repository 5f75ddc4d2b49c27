package subjects

import (
	"encoding/json"
	"reflect"
	"testing"
)

func FuzzRecordSurvivesMasking(f *testing.F) {
	for _, seed := range []string{`{"id":"a","behind":"/devices/x","timeline":[{"kind":"began"}]}`, `{"id":1,"id":2}`, `{"id":`, `[]`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		o, readable := parseObject(text)
		if !readable {
			return
		}
		encoded := o.encode()
		if !json.Valid(encoded) {
			t.Fatalf("%q became %q", text, encoded)
		}

		var before, after map[string]any
		if json.Unmarshal(text, &before) == nil && (json.Unmarshal(encoded, &after) != nil || !reflect.DeepEqual(before, after)) {
			t.Errorf("%q became %q", text, encoded)
		}
	})
}
