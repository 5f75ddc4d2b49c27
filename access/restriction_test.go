package access

import (
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
)

// forwarded returns the principal that the next node makes of a request.
func forwarded(t *testing.T, from *Decider, who Principal, mounts []Mount, root model.Path) Principal {
	t.Helper()
	encoded, err := from.Restrict(who, mounts).Encode()
	if err != nil {
		t.Fatal(err)
	}
	r, err := ParseRestriction(encoded, func(name string) (string, model.Path, bool) { return name, root, true })
	if err != nil {
		t.Fatal(err)
	}
	return Principal{Link: "up", Restriction: r, Chain: Chain{Person{"eva", "hq"}, append(who.Chain.Hops, Hop{Node: from.node})}}
}

func exporting(t *testing.T, exports ...Export) *Decider {
	t.Helper()
	grant := &Grant{Node: "above"}
	for _, e := range exports {
		s, err := NewSelection(e, Areas{})
		if err != nil {
			t.Fatal(err)
		}
		grant.Exports = append(grant.Exports, s)
	}
	d, _ := New(Config{Node: "below", Grants: map[string]*Grant{"up": grant}})
	return d
}

func withUser(rules ...Rule) (*Decider, Principal) {
	policy, _ := NewPolicy(rules)
	d, _ := New(Config{Node: "hq", People: map[string]*Policy{"eva": policy}})
	return d, Principal{Chain: Chain{Person: Person{Name: "eva"}}}
}

func rightAt(d *Decider, who Principal, path, kind string) model.Right {
	return d.Decide(Question{Principal: who, Entity: Entity{Path: model.MustPath(path), Kind: kind}, Need: model.RightView}).Has
}

func TestOwnerAllowsWhatEveryHopAllows(t *testing.T) {
	needs.Time(t)
	rng := seedtest.Rand(t)
	text := func(most int, segments ...string) (s string) {
		for range 1 + rng.IntN(most) {
			s += "/" + segments[rng.IntN(len(segments))]
		}
		return s
	}
	pattern := func() model.Pattern { return model.MustPattern(text(4, "a", "b", "*", "**", "**")) }
	rules := func() (all []Rule) {
		for range 5 {
			all = append(all, Rule{Pattern: pattern(), Right: model.Right(rng.IntN(5))})
		}
		return all
	}

	allowed := 0
	for range 1000 {
		hq, eva := withUser(rules()...)
		eva.Scope, _ = NewScope("token", rules())
		region := exporting(t, Export{Name: "e", Paths: []model.Pattern{pattern(), pattern()}, ExceptKinds: []string{"safe"}, Right: model.Right(1 + rng.IntN(4))})
		site := exporting(t, WholeTree("e", model.RightAdminister))
		upper, lower := text(2, "a", "b"), text(2, "a", "b")
		atRegion := forwarded(t, hq, eva, []Mount{{model.MustPath(upper), "e"}}, model.Root)
		atSite := forwarded(t, region, atRegion, []Mount{{model.MustPath(lower), "e"}}, model.MustPath("/root"))
		peer := Principal{Link: "up", Chain: atRegion.Chain}

		for _, path := range []string{"", text(1, "a", "b"), text(3, "a", "b"), text(3, "a", "b")} {
			want := min(rightAt(hq, eva, upper+lower+path, "pump"), rightAt(region, peer, lower+path, "pump"))
			if got := rightAt(site, atSite, "/root"+path, "pump"); got != want {
				t.Fatalf("%s%s%s: the owner gives %s, the hops %s", upper, lower, path, got, want)
			}
			if rightAt(site, atSite, "/root"+path, "safe")+rightAt(site, atSite, "/beside"+path, "pump") != model.RightNone {
				t.Fatalf("%s: a hidden kind, or a path outside the export's root, is visible", path)
			}
			allowed += min(int(want), 1)
		}
	}
	if allowed < 500 {
		t.Errorf("only %d paths were allowed", allowed)
	}
}

func TestRestrictionNamesNoOtherSite(t *testing.T) {
	hq, eva := withUser(
		Rule{Pattern: model.MustPattern("/sites/other/vault"), Right: model.RightNone},
		Rule{Pattern: model.MustPattern("/sites/*/pump"), Right: model.RightView})
	encoded, _ := hq.Restrict(eva, []Mount{{Path: model.MustPath("/sites/a")}}).Encode()
	if want := `{"ways":[{"filters":[{"rules":[{"pattern":"/pump","right":"view"}]}]}]}`; string(encoded) != want {
		t.Errorf("it is %s", encoded)
	}
}

func TestHiddenNamesHoldWithoutBeingSent(t *testing.T) {
	export := WholeTree("e", model.RightView)
	export.Hide = []Hidden{{Name: "recipe"}}
	hq, eva := withUser(Rule{Pattern: model.Everything, Right: model.RightView})
	mounts, region, below := []Mount{{model.MustPath("/a"), "e"}}, exporting(t, export), exporting(t, WholeTree("e", model.RightView))
	atRegion := forwarded(t, hq, eva, mounts, model.Root)
	if encoded, _ := region.Restrict(atRegion, mounts).Encode(); strings.Contains(string(encoded), "recipe") {
		t.Errorf("the region sends %s", encoded)
	}

	who := forwarded(t, below, forwarded(t, region, atRegion, mounts, model.Root), mounts, model.Root)
	for name, visible := range map[string]bool{"recipe": false, "speed": true} {
		e := Entity{Path: model.MustPath("/oven"), Kind: "oven", Sort: model.EntryVariable, Name: name}
		if below.Decide(Question{Principal: who, Entity: e, Need: model.RightView}).Allowed != visible {
			t.Errorf("%s: want visible=%v two tiers down", name, visible)
		}
	}
}

func TestRightsOnOneMountGiveNoneOnAnother(t *testing.T) {
	hq, eva := withUser(Rule{Pattern: model.MustPattern("/alarms/**"), Right: model.RightOperate})
	site := exporting(t, WholeTree("all", model.RightOperate), AlertsOnly("alerts", model.RightView))
	who := forwarded(t, hq, eva, []Mount{{model.MustPath("/site"), "all"}, {model.MustPath("/alarms"), "alerts"}}, model.Root)
	if alert, device := rightAt(site, who, "/alerts/hot", KindAlert), rightAt(site, who, "/devices/a", "pump"); alert != model.RightOperate || device != model.RightNone {
		t.Errorf("%s on the alert, %s on the device", alert, device)
	}

	who.Restriction, who.Author = nil, "forgotten"
	if got := rightAt(site, who, "/alerts/hot", KindAlert); got != model.RightNone {
		t.Errorf("an author without a stored restriction has %s", got)
	}
}

func FuzzParseRestriction(f *testing.F) {
	f.Add(`{"all":true}`)
	f.Add(`{"all":true,"unless":"a field of a later version"}`)
	f.Add(`{"ways":[{"filters":[{},{"export":{"Name":"e","Paths":["/**"],"Right":"administer"}}]},{}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		r, err := ParseRestriction([]byte(text), func(string) (string, model.Path, bool) { return "e", model.Root, true })
		if err != nil {
			return
		}
		site, who := exporting(t, WholeTree("e", model.RightView)), Principal{Link: "up", Restriction: r, Chain: Chain{Hops: []Hop{{}}}}
		if rightAt(site, who, "/a", "pump") > model.RightView || strings.HasPrefix(text, `{"all":true,"unless"`) {
			t.Errorf("%s widens rights", text)
		}
		site.Restrict(who, []Mount{{Path: model.MustPath("/a")}})
	})
}
