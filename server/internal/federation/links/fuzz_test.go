package links

import (
	"testing"

	"banyan/model"
	"banyan/server/internal/core/controller"
)

func FuzzMountInterval(f *testing.F) {
	for _, seed := range []string{"live", "never", "30s", "-1s", "1ns"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		d, err := readInterval(text)
		if err == nil && d != 0 && text != intervalNever && (d < minInterval || d > maxInterval) {
			t.Errorf("%q was read as %s", text, d)
		}
	})
}

func FuzzRevokedNode(f *testing.F) {
	f.Add(model.NodeID{1}.String() + " berlin")
	f.Add(model.NodeID{1}.String() + " ../users")
	f.Fuzz(func(t *testing.T, text string) {
		hop, err := readRevoked(text)
		if err == nil && hop.Name != "" && model.CheckSegment(hop.Name) != nil {
			t.Errorf("%q gave the name %q", text, hop.Name)
		}
	})
}

func FuzzExportSettings(f *testing.F) {
	f.Add("/devices/**, /system", "view", "/")
	f.Fuzz(func(t *testing.T, paths, right, root string) {
		given := map[string]string{SettingPaths: paths, SettingRight: right, SettingRoot: root}
		e, _, err := ReadExport("hq", func(name string) model.Value { return model.String(given[name]) })
		if err == nil && (e.Secrets || e.People || len(e.Paths) != len(controller.SplitList(paths))) {
			t.Errorf("%v was read as %+v", given, e)
		}
	})
}
