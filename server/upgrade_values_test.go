package server

import (
	"slices"
	"testing"

	"banyan/devices"
	"banyan/internal/testing/needs"
	"banyan/model"
)

// laterPLC is plc in a version that has another setting.
type laterPLC struct{ *plc }

func (laterPLC) Schema() *model.Schema {
	schema := plcSchema
	schema.Settings = append(slices.Clip(schema.Settings), model.Setting{Name: "added", Means: model.Plain, Type: model.TypeBool, Right: model.RightConfigure})
	return &schema
}

func TestNewSettingKeepsTheLastValuesOfADevice(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNodeWith(t, "berlin", []devices.Driver{newPLC()})
	createPLC(n, "/devices/plc")
	n.waits("/devices/plc:a", is("polled a good"))
	n.stop()

	n.drivers = []devices.Driver{laterPLC{&plc{}}} // without its profile, it reads nothing anew
	n.start("berlin")
	r, _ := n.Tree().Read(model.Address{Path: model.MustPath("/devices/plc"), Name: "a"})
	if r.Sample.Value.Text() != "polled a" || r.Sample.Quality.Level == model.Good {
		t.Errorf("after the upgrade, the point is %+v", r.Sample)
	}
}
