package targets

import (
	"testing"

	"banyan/devices"
	"banyan/model"
)

func TestTrusts(t *testing.T) {
	s := devices.Settings{"scheme": model.String("https"), "credentials_for": model.String("192.0.2.0/24, *.Example.com, db, *.1")}
	for target, want := range map[string]bool{
		"https://192.0.2.7:9100/": true, "https://A.b.example.com/": true, "https://db:1/": true,
		"http://192.0.2.7/": false, "https://198.51.100.1/": false, "https://192.0.2.7.example.org/": false,
		"https://badexample.com/": false, "https://example.com/": false, "https://db.example.org/": false,
	} {
		if trusts(s, target) != want {
			t.Errorf("%s: want %v", target, want)
		}
	}
}
