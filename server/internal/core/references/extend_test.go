package references

import (
	"strings"
	"testing"

	"banyan/model"
)

func TestListsAreExtended(t *testing.T) {
	full := strings.Repeat("/other:x, ", maxItems-1) + "/sites/*/devices/fan:x"
	for _, c := range []struct{ setting, text, added, lost string }{
		{"route:paths", "/sites/**", "/north/kiel/**", ""},
		{"route:paths", "/sites", "/north/kiel/**", ""},
		{"route:paths", "/sites/*/devices/*, /sites/*/devices/*", "/north/kiel/devices/*", ""},
		{"route:paths", "/sites/*/devices/pump", "/north/kiel/devices/pump", ""},
		{"route:paths", "/sites/*/devices", "", "/sites/*/devices"}, // /north/kiel/devices would include the pump
		{"route:paths", "/sites/**, /north", "", ""},
		{"route:paths", "/**/devices/*", "", ""},
		{"route:paths", "/sites/bonn/**, /sites/kiel2", "", ""},
		{"route:paths", "", "", ""},
		{"route:definitions", "/sites/**/alerts/hot", "/north/kiel/**/alerts/hot", ""},
		{"maintenance:paths", "/sites/*", "/north/kiel/**", ""},
		{"fleet-assignment:sites", "/sites/*", "/north/kiel", ""},
		{"alert:watch", "/sites/*/devices/fan:speed", "/north/kiel/devices/fan:speed", ""},
		{"alert:watch", "/sites/**:a, /sites/**:b, /north/**:b", "/north/kiel/**:a", ""},
		{"alert:watch", "/sites/**:a, /north/**:*", "", ""},
		{"alert:watch", "/**/kiel/devices/*:a", "", ""},
		{"alert:watch", full, "", "/sites/*/devices/fan:x"},
		{"alert:query", `up{path=~"/sites/.*"}`, "", "/sites/.*"},
		{"dashboard:variables", `[{"pattern":"/sites/*"}]`, "", "/sites/*"},
		{"kafka-sink:path", "/sites", "", "/sites"},
		{"display:paths", "/sites", "", "/sites"},
		{"export:paths", "/sites/**", "", "/sites/**"},
		{"user:rules", "/sites/**", "", "/sites/**"},
	} {
		m := kiel()
		if e := m.Edit(formOf(t, c.setting), model.String(c.text)); e.Value.Text() != c.text {
			t.Errorf("%s %s: an ordinary move makes it %s", c.setting, c.text, e.Value.Text())
		}

		m.Extends = true
		e := m.Edit(formOf(t, c.setting), model.String(c.text))
		want := strings.TrimSuffix(c.text+", "+c.added, ", ")
		if e.Value.Text() != want || e.Lost != c.lost {
			t.Errorf("%s %s becomes %+v, want %s and the loss of %q", c.setting, c.text, e, want, c.lost)
		}
		if (len(e.Added) > 0) != (c.added != "") {
			t.Errorf("%s %s: the report has %v", c.setting, c.text, e.Added)
		}
	}
}
