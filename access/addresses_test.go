package access

import (
	"testing"

	"banyan/model"
)

// onePager knows of one channel.
type onePager struct{ subjectMap }

func (onePager) MayHoldAddresses(path model.Path) bool { return path.String() == "/pager" }

func TestScopeWithoutAddresses(t *testing.T) {
	everything := []Rule{{Pattern: model.Everything, Right: model.RightView}}
	plain, err := NewScope("display", everything)
	if err != nil {
		t.Fatal(err)
	}
	closed := plain.WithoutAddresses(onePager{})

	pager, pump := model.MustPath("/pager"), model.MustPath("/devices/pump")
	entry := func(kind, name string, sort model.EntrySort) Entity {
		return Entity{Path: pager, Kind: kind, Name: name, Sort: sort}
	}
	alert := func(definition string, subject model.Path, named ...model.Path) Entity {
		path := model.MustPath("/alerts/" + definition + subject.String() + "/0123456789abcdef")
		return Entity{Path: path, Kind: KindOpenAlert, Subject: &Subject{Kind: KindOpenAlert, Path: subject, Named: named}}
	}
	event := func(e Entity) Entity {
		e.Sort, e.Name = model.EntryEvent, "alert_raised"
		return e
	}
	incident := func(quote Entity) Entity {
		return Entity{Path: model.MustPath("/incidents/a"), Kind: KindIncident, Subject: &Subject{Kind: KindIncident, Quotes: []Entity{quote}}}
	}
	finding := Entity{Path: model.MustPath("/rules/a"), Kind: KindRule, Subject: &Subject{Kind: KindRule, Named: []model.Path{pager}}}

	for what, test := range map[string]struct {
		entity Entity
		hidden bool
	}{
		"a channel":                            {entry("webhook", "", 0), false},
		"its state":                            {entry("webhook", "state", model.EntryVariable), false},
		"its error":                            {entry("webhook", "detail", model.EntryVariable), true},
		"its setting":                          {entry("webhook", "url", model.EntrySetting), true},
		"an entry of a later release":          {entry("webhook", "mirror", model.EntryVariable), true},
		"its event":                            {entry("webhook", "state", model.EntryEvent), true},
		"a queue's address":                    {entry("queue", "push_url", model.EntrySetting), true},
		"a queue's limit":                      {entry("queue", "max_messages", model.EntrySetting), false},
		"a queue's setting of a later release": {entry("queue", "mirror_url", model.EntrySetting), true},
		"a setting of an unknown kind":         {entry("of-a-later-release", "url", model.EntrySetting), true},
		"the state of an unknown kind":         {entry("of-a-later-release", "state", model.EntryVariable), false},
		"a device's address":                   {entry("http", "url", model.EntrySetting), false},
		"an alert about a channel":             {alert("own", pager), false},
		"its transition":                       {event(alert("own", pager)), true},
		"one about a device":                   {event(alert("own", pump)), false},
		"one that names a channel":             {event(alert("own", pump, pager)), true},
		"one about a removed channel":          {event(alert("channel-failing", model.MustPath("/gone"))), true},
		"a count of transitions":               {event(EveryAlert(model.MustPath("/alerts/own"), model.Root)), true},
		"a finding that names a channel":       {event(finding), true},
		"an incident about a channel":          {incident(alert("own", pager)), true},
		"an incident about a device":           {incident(alert("own", pump)), false},
		"a command that tested a channel":      {incident(entry("webhook", "test", model.EntryFunction)), true},
	} {
		if right, _ := plain.MatchEntity(&test.entity); right != model.RightView {
			t.Errorf("%s: a plain scope gives %s", what, right)
		}
		for _, scope := range []*Scope{closed, closed.Within("tenant", everything)} {
			if right, _ := scope.MatchEntity(&test.entity); (right == model.RightNone) != test.hidden {
				t.Errorf("%s: the scope %s gives %s", what, scope.Name, right)
			}
		}
	}
}
