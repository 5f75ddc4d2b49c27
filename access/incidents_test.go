package access

import (
	"testing"

	"banyan/model"
)

func TestIncidentsAreHiddenWithWhatTheyQuote(t *testing.T) {
	alertOf := func(device string) Entity {
		return Entity{Path: model.MustPath("/alerts/hot" + device + "/k"), Kind: KindOpenAlert, Subject: &Subject{Kind: KindOpenAlert, Path: model.MustPath(device)}}
	}
	entry := func(follows string, quotes ...Entity) Entity {
		subject := &Subject{Kind: KindIncidentEntry, Path: model.MustPath(follows), Quotes: quotes}
		return Entity{Path: model.MustPath("/incidents/a/b"), Kind: KindIncidentEntry, Subject: subject}
	}
	pump, vault := alertOf("/devices/pump"), alertOf("/devices/vault")
	speed := Entity{Path: model.MustPath("/devices/pump"), Kind: "modbus", Name: "speed", Sort: model.EntryVariable}
	note, ofVault, shared := entry("/devices/pump", pump), entry("/devices/pump", pump, vault), entry("/", pump)

	for i, c := range []struct {
		rules  string
		entity Entity
		want   string
	}{
		{"/devices/pump/** operate", note, "none"},
		{"/devices/pump/** configure+", note, "operate"},
		{"/devices/pump/** operate+", ofVault, "none"},
		{"/devices/** view+", ofVault, "view"},
		{"/devices/** operate+", shared, "none"},
		{"/incidents/** operate", note, "none"},
		{"/incidents/** operate", entry("/"), "operate"},
		{"/devices/vault/** none, /** operate", note, "operate"},
		{"/devices/vault/** none, /** operate", ofVault, "none"},
		{"/devices/pump/** view+, /** operate", note, "view"},
		{"/incidents/** none, /devices/** operate+", note, "none"},
	} {
		rules := relatedRules(t, c.rules)
		if got := withSubjects(t, rules).Decide(Question{Principal: here("ann"), Entity: c.entity, Need: model.RightView}).Has; got.String() != c.want {
			t.Errorf("case %d: %s gives %s, want %s", i, c.rules, got, c.want)
		}
		if len(rules) > 1 {
			continue
		}

		r := rules[0]
		export := selection(t, Export{Name: "e", Paths: []model.Pattern{r.Pattern}, Right: r.Right, Related: r.Related})
		if got := export.rightOn(&c.entity); got.String() != c.want {
			t.Errorf("case %d: the export %s gives %s, want %s", i, c.rules, got, c.want)
		}
	}

	hiding := WholeTree("e", model.RightView)
	hiding.Hide = []Hidden{{Name: "speed"}}
	subjects := subjectMap{"/incidents/a/note": note.Subject, "/incidents/a/command": entry("/devices/pump", pump, speed).Subject}
	for _, export := range []Export{hiding, AlertsOnly("e", model.RightView)} {
		s := selection(t, export).In(subjects)
		if !s.Selects(model.MustPath("/incidents/a/note"), KindIncidentEntry) || s.Selects(model.MustPath("/incidents/a/command"), KindIncidentEntry) {
			t.Errorf("%+v must have the note and not the command", export)
		}
	}
}
