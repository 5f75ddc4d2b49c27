package mapping

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestTimeNeedsAZone(t *testing.T) {
	if v, _, err := parseTime("2026-03-04T06:06:07", nil); err == nil {
		t.Errorf("a time without a zone was guessed to be %v", v)
	}
}

// FuzzText: no payload causes a panic, and the repair leaves the meaning of valid JSON alone.
func FuzzText(f *testing.F) {
	for _, seed := range []string{`{"a":[1,"x'y",null],"b":-1e3}`, `{'a':nan,}`, "21,5", "1772600767.5", "\xff\xfe1\x00"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, payload string) {
		text := (&Content{Payload: []byte(payload)}).Text()
		_, _, _ = parseTime(text, time.UTC)
		want, err := parseJSON(text)
		if err != nil || !json.Valid([]byte(text)) {
			return
		}
		if got, err := decodeJSON(strings.TrimSpace(repairJSON(text))); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s became %s", text, repairJSON(text))
		}
	})
}
