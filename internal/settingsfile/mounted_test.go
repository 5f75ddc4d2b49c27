package settingsfile

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"banyan/model"
)

func TestMountedSecrets(t *testing.T) {
	path := model.MustPath("/sites/x/devices/a")
	const source = "contexts: {/sites/x/devices/a: {settings: {key: {secret: k}}}}"
	for name, test := range map[string]struct {
		answer           map[string]bool
		renew            bool
		edits, unchecked int
		exported         string
	}{
		"unset":            {answer: map[string]bool{"key": false}, edits: 1},
		"set":              {answer: map[string]bool{"key": true}, exported: "key: {secret: sites/x/devices/a/key}"},
		"unknown":          {unchecked: 1, exported: "key: {secret: sites/x/devices/a/key, optional: true}"},
		"unknown, renewed": {renew: true, edits: 1, exported: "key: {secret: sites/x/devices/a/key, optional: true}"},
	} {
		state := empty()
		state.put(&Context{Path: path, Kind: state.Kinds["simulator"], Owner: "x", Secrets: test.answer})
		file, err := Read("f.yaml", []byte(source), readNothing)
		if err != nil {
			t.Fatal(err)
		}
		if asked := file.MountedSecrets(state); !slices.Equal(asked, []model.Path{path}) {
			t.Errorf("%s: the owner is asked about %v", name, asked)
		}

		plan, err := file.Plan(state, Options{Secret: knowsAll, RenewSecrets: test.renew})
		if err != nil {
			t.Fatal(err)
		}
		if plan.Edits() != test.edits || len(plan.Unchecked) != test.unchecked {
			t.Errorf("%s: %d edits, and unchecked are %v", name, plan.Edits(), plan.Unchecked)
		}
		exported := string(Write(state, path))
		if !strings.Contains(exported, test.exported) || test.exported == "" && strings.Contains(exported, "key:") {
			t.Errorf("%s: the export is\n%s", name, exported)
		}
	}
}

func TestOwnerOfWhatDoesNotExist(t *testing.T) {
	state := empty()
	state.put(&Context{Path: model.MustPath("/north/system"), Kind: state.Kinds["node"], Owner: "north"})
	state.put(&Context{Path: model.MustPath("/north/sites/a/system"), Kind: state.Kinds["node"], Owner: "north > a"})
	for _, site := range []string{"b", "c"} { // they do not export /system
		state.put(&Context{Path: model.MustPath("/sites/" + site + "/devices"), Kind: state.Kinds["folder"], Owner: site})
	}
	for path, want := range map[string]string{
		"/north/sites/a/new": "north > a", "/north/sites": "north", "/sites/b": "b", "/sites/c/devices/new": "c", "/sites": "", "/new": "",
	} {
		if got := state.OwnerOf(model.MustPath(path)); got != want {
			t.Errorf("%s belongs to %q, want %q", path, got, want)
		}
	}
}

func TestOptionalSecrets(t *testing.T) {
	path := model.MustPath("/sites/x/devices/a")
	hiding := &Kind{Name: "simulator", Creatable: true} // as an export without secrets shows it
	for name, test := range map[string]struct {
		optional     string
		present      *Context
		given        bool
		set, without bool
		problem      string
	}{
		"new, given":       {optional: "true", given: true, set: true},
		"new":              {optional: "true", without: true},
		"not optional":     {optional: "false", problem: "the secret k is not known"},
		"not a boolean":    {optional: "perhaps", problem: "optional"},
		"unset":            {optional: "true", present: &Context{Secrets: map[string]bool{"key": false}}},
		"unset, given":     {optional: "true", present: &Context{Secrets: map[string]bool{"key": false}}, given: true, set: true},
		"set, given":       {optional: "true", present: &Context{Secrets: map[string]bool{"key": true}}, given: true},
		"hidden":           {optional: "true", present: &Context{Kind: hiding}},
		"hidden and given": {optional: "true", present: &Context{Kind: hiding}, given: true, problem: "`secrets: true`"},
	} {
		state := empty()
		if c := test.present; c != nil {
			c.Path, c.Owner, c.Kind = path, "x", cmp.Or(c.Kind, state.Kinds["simulator"])
			state.put(c)
		}
		source := "contexts: {/sites/x/devices/a: {kind: simulator, settings: {key: {secret: k, optional: " + test.optional + "}}}}"
		file, err := Read("f.yaml", []byte(source), readNothing)
		if err != nil {
			t.Fatal(err)
		}

		plan, err := file.Plan(state, Options{Secret: func(string) (string, bool) { return "text", test.given }})
		if err != nil || test.problem != "" {
			if err == nil || test.problem == "" || !strings.Contains(err.Error(), test.problem) {
				t.Errorf("%s: the error is %v, want %q", name, err, test.problem)
			}
			continue
		}
		if plan.Secrets["k"] != test.set || slices.Contains(plan.WithoutSecrets, path) != test.without || plan.Empty() == (test.set || test.without) {
			t.Errorf("%s: %d edits, secrets %v, without secrets %v", name, plan.Edits(), plan.Secrets, plan.WithoutSecrets)
		}
	}
}
