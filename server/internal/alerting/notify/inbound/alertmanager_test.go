package inbound

import (
	"strings"
	"testing"
)

func FuzzIncoming(f *testing.F) {
	f.Add([]byte(`{"version":"4","alerts":[{"status":"firing","labels":{"alertname":"Hot","severity":"page"},"startsAt":"0001-01-01T00:00:00Z"}]}`))
	f.Add([]byte(`{"alerts":[{"status":"resolved"}]}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		all, _, _ := parseIncoming(body)
		for _, e := range all {
			if e.Key == "" || e.Message == "" || e.Since < 0 || strings.HasPrefix(e.Severity.String(), "none") {
				t.Errorf("incomplete: %+v", e)
			}
		}
	})
}
