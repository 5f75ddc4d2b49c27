package tags

import (
	"testing"

	"banyan/model"
	"banyan/proto"
	"banyan/tree"
)

func TestProbeCannotTagItselfForAssignments(t *testing.T) {
	mount := &model.Schema{Kind: "mount", Settings: append([]model.Setting{{Name: "path", Type: model.TypeString}}, MountSettings...)}
	for hops, root := range []string{"", "/regions/north"} {
		all := contexts{}
		add := func(path string, schema *model.Schema, further int, tags string, settings ...model.Value) {
			at := model.MustPath(root + path)
			all[at] = tree.Context{Path: at, Schema: schema, Route: make(tree.Route, hops+further), Extra: proto.TagsExtra(tags), Settings: settings}
		}
		node := &model.Schema{Kind: "node"}
		add("/system", node, 0, "zone=core")
		add("/sites", &model.Schema{Kind: "folder"}, 0, "team=a")
		add("/mounts/shop", mount, 0, "", model.String("/sites/shop"), model.String("role=shop"), model.Bool(true))
		add("/sites/shop/system", node, 1, "role=vault\nenv=prod")
		add("/sites/shop/mounts/inner", mount, 1, "", model.String("/inner"), model.String("role=vault"), model.Bool(true))
		add("/sites/shop/inner/system", node, 1, "env=prod")

		r := NewNodeReader(all)
		if got := r.At(model.MustPath(root + "/sites/shop/system")).String(); got != "env=prod, role=shop, team=a" {
			t.Errorf("below %q the site has %s", root, got)
		}
		for _, site := range []string{"/sites/shop", "/sites/shop/inner"} {
			if got := r.ForAssignments(model.MustPath(root + site)).String(); got != "role=shop, team=a" {
				t.Errorf("assignments see %s at %s", got, root+site)
			}
		}
	}
}
