package subjects

import (
	"strings"
	"testing"

	"banyan/devices"
	"banyan/model"
	"banyan/tree"
)

type oneDevice struct{ *model.Schema }

func (k oneDevice) Declared(kind string) *model.Schema {
	if kind == k.Kind {
		return k.Schema
	}
	return model.Undeclared(kind)
}

func (oneDevice) IsAddressFolder(string) bool { return false }

func TestMountedDeviceContinuesOnlyWhatWasJoinedAtItsOwnSite(t *testing.T) {
	meter := devices.Complete(&model.Schema{Kind: "meter"})
	meter.Hash[0] = 1
	plain := &model.Schema{Kind: "folder"}
	x := New(oneDevice{meter})
	live := tree.New(tree.Config{Observer: x})
	x.Attach(live)

	var number uint64
	put := func(site byte, path string, schema *model.Schema, joined ...string) model.ContextID {
		number++
		p := tree.Put{ID: model.ContextID{Node: model.NodeID{site}, Number: number}, Path: model.MustPath(path), Schema: schema, Route: tree.Route{{Node: model.NodeID{site}}}}
		p.ID.Epoch.Ordinal = 1
		if len(joined) > 0 {
			p.Settings = make([]model.Value, len(schema.Settings))
			p.Settings[schema.SettingIndex(devices.SettingJoined)] = model.String(strings.Join(joined, ","))
		}
		live.Apply([]tree.Put{p}, nil)
		return p.ID
	}
	removed := func(site byte, path string) (device, part model.ContextID) {
		device = put(site, path, meter)
		part = put(site, path+"/port", plain)
		live.Apply(nil, []tree.Removal{{Path: model.MustPath(path + "/port")}, {Path: model.MustPath(path)}})
		return device, part
	}

	put(1, "/a/devices", plain)
	put(2, "/b/devices", plain)
	put(1, "/a/tenants/acme/devices", plain)
	before, partBefore := removed(1, "/a/devices/m")
	earlier, part := removed(1, "/a/devices/m")
	between, partBetween := removed(1, "/a/devices/m")
	ofTenant, _ := removed(1, "/a/tenants/acme/devices/m")
	ofOtherSite, _ := removed(2, "/b/devices/m")
	put(1, "/a/devices/new", meter, earlier.String(), ofTenant.String(), ofOtherSite.String())
	put(2, "/a/devices/impostor", meter, ofOtherSite.String())

	for id, want := range map[model.ContextID]Place{
		earlier:     {model.MustPath("/a/devices/new"), "meter", false},
		part:        {model.MustPath("/a/devices/new/port"), "folder", false},
		before:      {model.MustPath("/a/devices/m"), "meter", true},
		between:     {model.MustPath("/a/devices/m"), "meter", true},
		partBefore:  {model.MustPath("/a/devices/m/port"), "folder", true},
		partBetween: {model.MustPath("/a/devices/m/port"), "folder", true},
		ofTenant:    {model.MustPath("/a/tenants/acme/devices/m"), "meter", true},
		ofOtherSite: {model.MustPath("/b/devices/m"), "meter", true},
	} {
		if got, known := x.LastPlace(id); !known || got != want {
			t.Errorf("context %d is at %v, want %v", id.Number, got, want)
		}
	}
}
