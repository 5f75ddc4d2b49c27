package ingest

import (
	"fmt"
	"testing"
)

func TestDecoderKeepsForeignValuesAsFields(t *testing.T) {
	d := NewDecoder()
	for text, want := range map[string]string{
		`{"name":"login","severity":"error","source":"a","time":2000000000,"message":"m"}`: `login error "a" 2000000000000000000 "m"`,

		`{"level":"WARN","source":{"line":7},"msg":"m"}`: `log warning "" 0 "m" level=WARN source.line=7 msg=m`,
		`{"name":"My Logger","time":"10:00"}`:            `log info "" 0 "" name=My Logger time=10:00`,
		`{"severity":"purple","raw":"?","fields":[1]}`:   `log info "" 0 "" severity=purple raw=? fields=[1]`,
		`{"name":"quarantine_settled"}`:                  `log info "" 0 "" name=quarantine_settled`,
		`{"Name":"quarantined"}`:                         `log info "" 0 "" Name=quarantined`,
	} {
		if _, err := d.Decode(text[:len(text)-2]); err == nil {
			t.Errorf("the beginning of %s was accepted", text)
		}
		events, err := d.Decode(text)
		if err != nil || len(events) != 1 {
			t.Fatalf("%s: %v, %v", text, events, err)
		}

		e := events[0]
		got := fmt.Sprintf("%s %s %q %d %q", e.Name, e.Severity, e.Source, e.Time, e.Message)
		for _, f := range e.Fields {
			got += " " + f.Name + "=" + f.Value.String()
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func FuzzDecoder(f *testing.F) {
	f.Add(`[{"name":"gap","time":{}},{"source":1,"raw":"AA=="}]`)
	f.Fuzz(func(t *testing.T, text string) {
		events, _ := NewDecoder().Decode(text)
		shipped, _ := NewShipperDecoder().Decode(text)
		for _, e := range append(events, shipped...) {
			if err := e.Validate(); err != nil || isReserved(e.Name) {
				t.Errorf("event %s: %v", e.Name, err)
			}
		}
	})
}
