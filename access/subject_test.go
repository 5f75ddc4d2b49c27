package access

import (
	"strings"
	"testing"

	"banyan/model"
)

type subjectMap map[string]*Subject

func (m subjectMap) Of(path model.Path) *Subject { return m[path.String()] }

func (subjectMap) Declared(kind string) *model.Schema { return declaration(kind) }

func (subjectMap) LacksParts(model.Path) bool { return false }

// declaration has what the tests of this package need to know of some kinds. All others are plain.
func declaration(kind string) *model.Schema {
	plain := model.Undeclared("").Traits
	s := &model.Schema{Kind: kind, Traits: plain}
	switch kind {
	case KindAlert:
		s.Traits.Summaries = []string{"watched"}
	case "mqtt-broker":
		s.Traits.Summaries = []string{"last_refusal"}
	case "snmp":
		s.Traits.Summaries = []string{"problems"}
	case "devices":
		s.Traits.Summaries = []string{"devices"}
		s.Traits.Counts = func(kind *model.Schema) bool { return kind.Kind == "ping" }
	case "ping":
		s.Traits.Status = model.ByDeviceState
	case "webhook":
		s.Traits.Sends, s.Traits.Displays = model.SendsNotifications, model.ShowsState
		s.Variables = []model.Variable{{Name: "state", Type: model.TypeString}, {Name: "detail", Type: model.TypeString}}
	case "queue":
		s.Traits.Sends = model.SendsData
		s.Settings = []model.Setting{{Name: "push_url", Means: model.HoldsAddress}, {Name: "max_messages", Means: model.Plain}}
	case "of-a-later-release":
		return model.Undeclared(kind)
	}
	return s
}

func covering(kind string, patterns ...string) *Subject {
	s := &Subject{Kind: kind}
	for _, text := range patterns {
		s.Patterns = append(s.Patterns, model.MustPattern(text))
	}
	return s
}

const (
	pumpAlert = "/alerts/hall/hot/devices/pump/k"
	linkAlert = "/alerts/link-down/links/a/k"
)

var someSubjects = subjectMap{
	pumpAlert:           {Kind: KindOpenAlert, Path: model.MustPath("/devices/pump")},
	linkAlert:           {Kind: KindOpenAlert, Path: model.MustPath("/links/a"), Sites: []model.Path{model.MustPath("/sites/a")}},
	"/checks":           {Kind: KindChecks, Path: model.MustPath("/devices")},
	"/checks/pump":      covering(KindOverride, "/devices/pump"),
	"/maintenance/pump": covering(KindMaintenance, "/devices/pump"),
	"/maintenance/both": covering(KindMaintenance, "/devices/pump", "/devices/vault"),
	"/maintenance/all":  covering(KindMaintenance, "/"),
}

// relatedRules parses "PATTERN RIGHT, ...", where a right that ends in + is related.
func relatedRules(t *testing.T, text string) (list []Rule) {
	for rule := range strings.SplitSeq(text, ", ") {
		rule, related := strings.CutSuffix(rule, "+")
		pattern, name, _ := strings.Cut(rule, " ")
		right, err := model.ParseRight(name)
		if err != nil {
			t.Fatal(err)
		}
		list = append(list, Rule{Pattern: model.MustPattern(pattern), Right: right, Related: related})
	}
	return list
}

func withSubjects(t *testing.T, rules []Rule) *Decider {
	policy, err := NewPolicy(rules)
	if err != nil {
		t.Fatal(err)
	}
	d, err := New(Config{Node: "here", People: map[string]*Policy{"ann": policy}, Subjects: someSubjects})
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestRightsFollowTheSubject(t *testing.T) {
	for _, c := range []struct{ rules, path, kind, want string }{
		{"/devices/pump/** operate", pumpAlert, "", "none"},
		{"/devices/pump/** configure+", pumpAlert, "", "operate"},
		{"/devices/vault/** operate+", pumpAlert, "", "none"},
		{"/devices/pump/** none, /** view", pumpAlert, "", "none"},
		{"/alerts/** view, /devices/pump/** none", pumpAlert, "", "view"},
		{"/alerts/** none, /devices/** view+", pumpAlert, "", "none"},
		{"/devices/** view+, /** none", pumpAlert, "", "view"},
		{"/devices/pump/** view+, /** operate", pumpAlert, "", "view"},
		{"/devices/pump/** view, /** operate+", pumpAlert, "", "view"},
		{"/devices/pump/** view, /** operate", pumpAlert, "", "operate"},
		{"/devices/** view+, /alerts/** operate", pumpAlert, "", "operate"},
		{"/sites/a/** view, /** operate+", linkAlert, "", "view"},
		{"/sites/a/** operate", linkAlert, "", "view"},
		{"/sites/a/** operate+", linkAlert, "", "operate"},
		{"/sites/a/devices/** operate+", linkAlert, "", "view"},
		{"/sites/a/halls/1/** operate+", linkAlert, "", "view"},
		{"/sites/a/** none, /sites/*/halls/** view+", linkAlert, "", "none"},
		{"/sites/b/** operate+", linkAlert, "", "none"},
		{"/sites/a/** none, /** view", linkAlert, "", "none"},
		{"/devices/pump/** configure+", "/checks", "", "view"},
		{"/sites/a/** configure+", "/checks", "", "none"},
		{"/devices/pump/** configure+", "/checks/pump", "", "configure"},
		{"/checks/** view, /devices/vault/** view", "/checks/pump", "", "none"},
		{"/** operate", "/maintenance/pump", "", "operate"},
		{"/devices/pump/** view+", "/maintenance/pump", "", "view"},
		{"/devices/pump/** operate+", "/maintenance/pump", "", "configure"},
		{"/devices/pump/** operate+", "/maintenance/pump", KindAlert, "none"},
		{"/devices/pump/** operate+", "/maintenance/both", "", "none"},
		{"/devices/pump/** operate+", "/maintenance/all", "", "view"},
		{"/devices/pump/** operate", "/maintenance/all", "", "none"},
		{"/devices/pump/** operate+", "/maintenance/new", KindMaintenance, "configure"},
		{"/devices/pump/** operate+", "/maintenance/new", "task", "none"},
		{"/devices/pump/** operate+", "/sites/a/maintenance/new", KindMaintenance, "none"},
		{"/maintenance/** view, /devices/vault/** none, /** view", "/maintenance/both", "", "none"},
		{"/devices/vault/** none, /** view", "/maintenance/all", "", "view"},
	} {
		rules, e := relatedRules(t, c.rules), Entity{Path: model.MustPath(c.path), Kind: c.kind}
		if got := withSubjects(t, rules).Decide(Question{Principal: here("ann"), Entity: e, Need: model.RightView}).Has; got.String() != c.want {
			t.Errorf("%s gives %s on %s, want %s", c.rules, got, c.path, c.want)
		}
		if len(rules) > 1 {
			continue
		}

		r := rules[0]
		if c.path == linkAlert && !r.Related {
			c.want = "none" // an upgrade must not widen the export
		}
		e.resolve(someSubjects)
		if got := selection(t, Export{Name: "e", Paths: []model.Pattern{r.Pattern}, Right: r.Right, Related: r.Related}).rightOn(&e); got.String() != c.want {
			t.Errorf("the export %s gives %s on %s, want %s", c.rules, got, c.path, c.want)
		}
	}
}

func TestRelatedIsGrantedOnlyByWhoHasIt(t *testing.T) {
	for has, want := range map[string]bool{
		"/** configure": true, "/sites/** operate+": true, "/sites/b/** none, /** administer": true,
		"/** operate": false, "/sites/** administer": false, "/alerts/** none, /sites/** operate+": false,
	} {
		if err := withSubjects(t, relatedRules(t, has)).CanGrant(here("ann"), relatedRules(t, "/sites/a/** operate+")); (err == nil) != want {
			t.Errorf("with %s: %v", has, err)
		}
	}
}
