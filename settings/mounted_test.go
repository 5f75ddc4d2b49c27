package settings

import (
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
		"unknown":          {unchecked: 1, exported: "1 contexts' references to secrets"},
		"unknown, renewed": {renew: true, edits: 1, exported: "1 contexts' references to secrets"},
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
