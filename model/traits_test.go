package model

import (
	"strings"
	"testing"
	"time"
)

func decidedKind() *Schema {
	return &Schema{
		Kind:      "pigeon",
		Traits:    Traits{Status: ByServiceState, Sends: SendsData, Stops: "it no longer flies", Tenants: Refused, Displays: ShowsAll, Undo: Allowed},
		Settings:  []Setting{TextOption("loft", HoldsAddress, ""), {Name: "ring", Type: TypeString, Secret: true}, TextOption("colour", Plain, "")},
		Variables: []Variable{{Name: "state", Type: TypeString}, {Name: "detail", Type: TypeString}, {Name: "flights", Type: TypeInt64}},
	}
}

func TestUndecidedKindIsRefused(t *testing.T) {
	if err := decidedKind().CheckTraits(); err != nil {
		t.Fatal(err)
	}
	for want, spoil := range map[string]func(*Schema){
		"Status is undecided":          func(s *Schema) { s.Traits.Status = "" },
		"Sends is undecided":           func(s *Schema) { s.Traits.Sends = "" },
		"Stops is undecided":           func(s *Schema) { s.Traits.Stops = "" },
		"Tenants is undecided":         func(s *Schema) { s.Traits.Tenants = "" },
		"Displays is undecided":        func(s *Schema) { s.Traits.Displays = "" },
		"Undo is undecided":            func(s *Schema) { s.Traits.Undo = "" },
		"setting colour is undecided":  func(s *Schema) { s.Settings[2].Means = 0 },
		"follow the variable state":    func(s *Schema) { s.Traits.Status = ByQuality },
		"something stops":              func(s *Schema) { s.Traits.Stops = StopsNothing },
		"loft holds an address":        func(s *Schema) { s.Traits.Sends = SendsNothing },
		"name detial, which it does n": func(s *Schema) { s.Traits.Quoting = []string{"detial"} },
	} {
		s := decidedKind()
		spoil(s)
		if err := s.CheckTraits(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func TestWhatDisplaysSee(t *testing.T) {
	all, state := decidedKind(), decidedKind()
	all.Traits.Quoting = []string{"detail"}
	state.Traits.Displays = ShowsState
	for schema, want := range map[*Schema]string{
		all: "ring colour state flights", state: "state flights", Undeclared("pigeon"): "state", Undeclared("pigeon.wing"): "loft ring colour state detail flights later",
	} {
		var shown []string
		for entry := range strings.FieldsSeq("loft ring colour state detail flights later") {
			if !schema.HidesFromDisplays(entry) {
				shown = append(shown, entry)
			}
		}
		if got := strings.Join(shown, " "); got != want {
			t.Errorf("a display sees %q, want %q", got, want)
		}
	}
}

func TestChangesThatLiftProtections(t *testing.T) {
	on, off, hour, day := Bool(true), Bool(false), Duration(time.Hour), Duration(24*time.Hour)
	version := TextOption("version", Connects, "").WeakenedBy("2c", "1")
	for _, c := range []struct {
		setting      Setting
		safer, other Value
	}{
		{Option("tls", Safeguard, on, ""), on, off},
		{Option("strict", Safeguard, on, ""), Value{}, off},
		{TextOption("privacy", Safeguard, ""), String("aes"), String("none")},
		{TextOption("client_ca", Safeguard, ""), String("PEM"), Value{}},
		{Option("insecure", Risk, off, ""), off, on},
		{TextOption("anonymous_user", Risk, ""), String(""), String("guest")},
		{TextOption("url", DirectsSecrets, ""), String("https://a.example"), String("http://a.example")},
		{TextOption("loft", HoldsAddress, ""), String("MQTTS://a.example"), String("mqtt://b.example")},
		{version, String("3"), String("2c")},
		{version, String("2c"), String("1")},
		{Option("retention", Retention, day, ""), day, hour},
		{Option("unlimited", Retention, day, ""), Duration(0), day},
		{Option("runs", Retention, Int64(9), ""), Int64(9), Int64(1)},
		{Option("stored", RetentionOrNone, day, ""), hour, Duration(0)},
	} {
		lifts := func(before, after Value) bool {
			return c.setting.Weakens(before, after) || c.setting.Shortens(before, after)
		}
		if !lifts(c.safer, c.other) || lifts(c.other, c.safer) || lifts(c.other, c.other) {
			t.Errorf("%s: only the change from %s to %s must lift a protection", c.setting.Name, c.safer, c.other)
		}
	}
	if size := Option("max_bytes", Retention, Int64(0), ""); !size.Shortens(Int64(0), Int64(9)) || !size.Shortens(Int64(9), Int64(0)) {
		t.Error("the default size may be lower or higher than any other")
	}
	if plain := Option("timeout", Plain, day, ""); plain.Shortens(day, hour) || plain.Weakens(on, off) {
		t.Error("a plain setting protects nothing")
	}
}
