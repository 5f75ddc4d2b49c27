package access

import (
	"testing"

	"banyan/model"
)

func TestSummariesNeedAllThatTheyAreAbout(t *testing.T) {
	broker := model.MustPath("/devices/broker")
	refusal := Entity{Path: broker, Kind: "mqtt-broker", Sort: model.EntryVariable, Name: "last_refusal"}
	clients := Entity{Path: broker, Kind: "mqtt-broker", Sort: model.EntryVariable, Name: "clients"}
	later := func(name string) Entity {
		return Entity{Path: broker, Kind: "of-a-later-release", Sort: model.EntryVariable, Name: name}
	}
	watched := Entity{Path: model.MustPath("/alerts/hot"), Kind: KindAlert, Sort: model.EntryVariable, Name: "watched", Subject: covering(KindAlert, "/devices/*")}
	quoting := Entity{
		Path: model.MustPath("/alerts/blocked/devices/broker/k"), Kind: KindOpenAlert,
		Subject: &Subject{Kind: KindOpenAlert, Path: broker, Named: []model.Path{NameAllBelow(broker)}},
	}

	for _, c := range []struct {
		rules  string
		entity Entity
		want   bool
	}{
		{"/devices/broker/** view", refusal, true},
		{"/devices/broker view", refusal, false},
		{"/devices/broker view", clients, true},
		{"/devices/broker view", later("detail"), false},
		{"/devices/broker view", later("state"), true},
		{"/devices/broker/** view", later("detail"), true},
		{"/devices/broker/vault none, /** view", refusal, false},
		{"/devices/other/** none, /** view", refusal, true},
		{"/devices/** view, /alerts/* view", watched, true},
		{"/devices/pump/** view, /alerts/* view", watched, false},
		{"/devices/vault/** none, /** view", watched, false},
		{"/devices/broker/** view+", quoting, true},
		{"/devices/broker view+", quoting, false},
		{"/devices/broker/vault none, /** view", quoting, false},
	} {
		rules := relatedRules(t, c.rules)
		ann := Principal{Chain: Chain{Person: Person{Name: "ann"}}}
		if got := withSubjects(t, rules).Decide(Question{Principal: ann, Entity: c.entity, Need: model.RightView}).Allowed; got != c.want {
			t.Errorf("%s: %s:%s is visible: %v", c.rules, c.entity.Path, c.entity.Name, got)
		}
		if rules[0].Right == model.RightNone {
			continue // an export has no such rule
		}

		export := Export{Name: "e", Right: model.RightView, Related: rules[0].Related}
		for _, r := range rules {
			export.Paths = append(export.Paths, r.Pattern)
		}
		selection, err := NewSelection(export, Areas{})
		if err != nil {
			t.Fatal(err)
		}
		if got := selection.In(subjectMap{}).Shows(c.entity); got != c.want {
			t.Errorf("an export of %s: %s:%s is visible: %v", c.rules, c.entity.Path, c.entity.Name, got)
		}
	}
}

func TestExceptedKindsHideOnlyTheSummariesAboutThem(t *testing.T) {
	for except, want := range map[string][2]bool{
		"report":          {false, false},
		"ping":            {true, false},
		"snmp.interfaces": {true, true},
		"folder":          {true, true},
	} {
		s, err := NewSelection(Export{Name: "e", Right: model.RightView, Paths: []model.Pattern{model.Everything}, ExceptKinds: []string{except}}, Areas{})
		if err != nil {
			t.Fatal(err)
		}
		s = s.In(subjectMap{})
		got := [2]bool{s.HidesSummaries(model.MustPath("/devices"), "devices"), s.HidesSummaries(model.MustPath("/devices/switch"), "snmp")}
		if got != want {
			t.Errorf("except %s, the counts and the problems are hidden: %v, want %v", except, got, want)
		}
	}
}

func TestUnknownKindKeepsItsValuesUnlessSomethingBelowItMayBeLeftOut(t *testing.T) {
	for except, want := range map[string]bool{KindAlert: false, "report": false, "ping": true, "folder": true, "of-a-later-release": true} {
		s, err := NewSelection(Export{Name: "e", Right: model.RightView, Paths: []model.Pattern{model.Everything}, ExceptKinds: []string{except}}, Areas{})
		if err != nil {
			t.Fatal(err)
		}
		if got := s.In(subjectMap{}).HidesSummaries(model.MustPath("/devices/new"), "of-a-later-release"); got != want {
			t.Errorf("except %s, its values are hidden: %v", except, got)
		}
	}
}

// A grant's selections are not bound to a tree, so the kinds must come with the entity.
func TestUnboundSelectionJudgesSummariesByTheEntitysKinds(t *testing.T) {
	for _, c := range []struct {
		kind, except string
		want         bool
	}{{"of-a-later-release", KindAlert, false}, {"devices", "report", false}, {"devices", "ping", true}} {
		s, err := NewSelection(Export{Name: "e", Right: model.RightView, Paths: []model.Pattern{model.Everything}, ExceptKinds: []string{c.except}}, Areas{})
		if err != nil {
			t.Fatal(err)
		}
		e := AnySummary(subjectMap{}, model.MustPath("/devices"), c.kind)
		if got := s.hidesSummaries(&e); got != c.want {
			t.Errorf("except %s, the summaries of %s are hidden: %v", c.except, c.kind, got)
		}
	}
}
