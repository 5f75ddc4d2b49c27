package tags

import (
	"testing"

	"banyan/model"
	"banyan/proto"
	"banyan/tree"
)

type contexts map[model.Path]tree.Context

func (c contexts) Lookup(path model.Path) (tree.Context, bool) {
	found, there := c[path]
	return found, there
}

func (contexts) Walk(model.Path, func(model.Path) bool, func(*tree.Context) bool) {}

func TestInheritance(t *testing.T) {
	all := contexts{}
	add := func(path, kind string, hops int, tags string) {
		at := model.MustPath(path)
		all[at] = tree.Context{Path: at, Schema: &model.Schema{Kind: kind}, Route: make(tree.Route, hops), Extra: proto.TagsExtra(tags)}
	}
	add("/system", "node", 0, "site=hq\nzone=core")
	add("/devices/ups", "host", 0, "")
	add("/sites", "folder", 0, "env=prod")
	add("/sites/berlin/system", "node", 1, "site=berlin")
	add("/sites/berlin/devices", "devices", 1, "env=test\nteam=a")
	add("/sites/berlin/devices/pump", "host", 1, "team=b")
	r := NewNodeReader(all)
	for path, want := range map[string]string{
		"/devices/ups":               "site=hq, zone=core",
		"/sites/berlin":              "env=prod, site=berlin",
		"/sites/berlin/devices/pump": "env=test, site=berlin, team=b",
		"/sites/berlin/devices/gone": "env=test, site=berlin, team=a",
	} {
		if got := r.At(model.MustPath(path)).String(); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
	pump := model.MustPath("/sites/berlin/devices/pump")
	if from := r.Sources(pump)["site"]; from != "/sites/berlin/system" {
		t.Errorf("site is from %s", from)
	}
	r = NewNodeReader(all)
	r.sees = func(c *tree.Context) bool { return c.Path == pump }
	if got := r.At(pump).String(); got != "team=b" {
		t.Errorf("hidden contexts passed down %q", got)
	}
}

func FuzzSelector(f *testing.F) {
	tags := model.Tags{"env": "prod", "owner": "A, B", "room": "hall 2"}
	for text, want := range map[string]bool{
		"": true, "env=prod": true, " env = prod , room=hall 2,": true, "env=test,env=prod": true, `owner="A, B"`: true, "env": true, "floor=": true,
		"floor!=2": true, "env!=prod": false, "floor": false, "env=prod,room=hall": false,
	} {
		if s, err := ParseSelector(text); err != nil || s.Matches(tags) != want {
			f.Errorf("%q: got %v, want a match to be %v", text, err, want)
		}
		f.Add(text)
	}
	for _, text := range []string{"=x", "env==prod", "env=~p.*", "a b", `a="x`, "node=hq", ","} {
		if _, err := ParseSelector(text); err == nil {
			f.Errorf("%q was accepted", text)
		}
	}
	f.Fuzz(func(_ *testing.T, text string) {
		s, _ := ParseSelector(text)
		s.Matches(tags)
	})
}

func FuzzParseLabels(f *testing.F) {
	for _, text := range []string{"", "check=port-down", `a="b,c", d=`, "a!=b", "a=1, a=2"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		labels, err := ParseLabels(text)
		if s, _ := ParseSelector(text); err == nil && !s.Matches(labels) {
			t.Errorf("%q does not select its own labels %v", text, labels)
		}
	})
}
