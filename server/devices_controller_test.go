package server

import (
	"context"
	"net/netip"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/collection/devicehub"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// ddc is a driver of building controllers. Each has a fan whose function hold sets its obligations.
type ddc struct{ sightings []devices.Sighting }

var fanSchema = &model.Schema{
	Kind: "ddc.fan", Variables: []model.Variable{{Name: "held", Type: model.TypeString}},
	Functions: []model.Function{{
		Name: "hold", Right: model.RightOperate,
		Parameters: []model.Field{{Name: "state", Type: model.TypeString}}, Results: []model.Field{{Name: "before", Type: model.TypeString}},
	}},
}

func (*ddc) IdentitySetting() string { return "instance" }

func (*ddc) Permits() (permits, selectors []string) {
	return []string{"allow_doors"}, []string{"address", "instance"}
}

func (*ddc) Schema() *model.Schema {
	return &model.Schema{Kind: "ddc", Traits: model.Traits{Tenants: model.Refused}, Variables: []model.Variable{{Name: "bound_to", Type: model.TypeString}}, Settings: []model.Setting{
		{Name: "address", Means: model.Plain, Type: model.TypeString, Default: model.String(""), Right: model.RightConfigure},
		{Name: "instance", Means: model.Plain, Type: model.TypeInt64, Default: model.Int64(0), Right: model.RightConfigure},
		{Name: "allow_doors", Means: model.Plain, Type: model.TypeBool, Default: model.Bool(false), Local: true, Right: model.RightAdminister},
	}}
}

func (d *ddc) Survey(context.Context, []netip.Addr, devices.Settings, time.Duration) ([]devices.Sighting, error) {
	return d.sightings, nil
}

func (*ddc) Open(s devices.Settings) (devices.Device, error) {
	return ddcDevice{moved: s["address"].Text() == "127.0.0.9"}, nil
}

type ddcDevice struct {
	devices.Device
	moved bool
}

func (ddcDevice) Close() error { return nil }

func (d ddcDevice) Poll(ctx context.Context, p devices.Publisher) error {
	if d.moved {
		p.Publish([]devices.Update{{Value: model.String("127.0.0.1:47808, network 5, MAC 3"), Source: model.TimeOf(time.Now())}})
	}
	fan, err := p.Child("fan", "Fan", fanSchema)
	if err != nil {
		return err
	}
	o, err := devices.LoadObligations(ctx, p)
	fan.Publish([]devices.Update{{Value: model.String(string(o.State)), Source: model.TimeOf(time.Now())}})
	return err
}

func (ddcDevice) CallChild(ctx context.Context, at []string, _ string, arguments []model.Argument, p devices.Publisher) ([]model.Argument, error) {
	before, err := devices.LoadObligations(ctx, p)
	if err != nil {
		return nil, err
	}
	o := devices.Obligations{State: []byte(devices.Argument(arguments, "state").Text()), Summary: "release the " + at[0]}
	return []model.Argument{textArgument("before", string(before.State))}, devices.SaveObligations(ctx, p, o)
}

func (n *linkedNode) succeeds(q router.Request) {
	n.t.Helper()
	if _, err := n.execute(q); err != nil {
		n.t.Fatal(err)
	}
}

func createDDC(n *linkedNode, path string, settings ...model.Argument) {
	n.t.Helper()
	n.succeeds(router.Request{Op: controller.OpCreate, Path: model.MustPath(path), Kind: "ddc", Arguments: settings})
	n.call(path, devices.FunctionPollNow)
}

func batchRequest(edits ...router.Edit) router.Request {
	return router.Request{Op: controller.OpApply, Edits: edits}
}

func TestObligationsKeepADeviceRunning(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNodeWith(t, "site", []devices.Driver{&ddc{}})
	ref := func(path string) model.Value { return model.Ref(model.Address{Path: model.MustPath(path)}) }
	createDDC(n, "/devices/router")
	createDDC(n, "/devices/old", model.Argument{Name: devices.SettingParent, Value: ref("/devices/router")})
	n.call("/devices/old/fan", "hold", textArgument("state", "until noon"))

	ahu := model.MustPath("/devices/hall/ahu")
	n.succeeds(router.Request{Op: controller.OpCreate, Path: ahu.Parent(), Kind: controller.KindFolder})
	n.succeeds(batchRequest(router.Edit{Op: controller.OpMove, Path: model.MustPath("/devices/old"), To: ahu}))
	n.stop()
	n.start("site")

	removal := router.Edit{Op: controller.OpRemove, Path: ahu}
	for what, q := range map[string]router.Request{
		"remove":                  {Op: controller.OpRemove, Path: ahu},
		"remove its folder":       {Op: controller.OpRemove, Path: ahu.Parent(), Below: true},
		"apply, as a fleet does":  batchRequest(removal),
		"the check of a handover": {Op: controller.OpApply, Edits: []router.Edit{removal}, DryRun: true},
		"disable":                 setRequest(ahu.String(), devices.SettingEnabled, model.Bool(false)),
		"another instance":        setRequest(ahu.String(), "instance", model.Int64(2)),
		"a missing parent":        setRequest(ahu.String(), devices.SettingParent, ref("/devices/none")),
	} {
		if _, err := n.execute(q); model.KindOf(err) != model.KindConflict || !strings.Contains(err.Error(), "release the fan") {
			t.Errorf("%s: %v", what, err)
		}
	}
	if _, err := n.execute(router.Request{Op: controller.OpRemove, Path: model.MustPath("/devices/router")}); model.KindOf(err) != model.KindConflict {
		t.Errorf("remove its parent: %v", err)
	}

	n.succeeds(setRequest(ahu.String(), "address", model.String("127.0.0.2")))
	if got := n.call("/devices/hall/ahu/fan", "hold", textArgument("state", ""))["before"].Text(); got != "until noon" {
		t.Errorf("after a move and a restart its obligations were %q", got)
	}
	n.succeeds(batchRequest(removal))
}

func TestNoObligationBetweenCheckAndRemoval(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNodeWith(t, "site", []devices.Driver{&ddc{}})
	createDDC(n, "/devices/ahu")
	c, _ := n.Tree().Lookup(model.MustPath("/devices/ahu"))
	removal := &controller.Proposal{By: administrator, Op: controller.OpRemove, Path: c.Path, At: &c, Schema: c.Schema, Tree: n.Tree(), Rights: n.router.Decider()}
	if err := n.devices.Check(t.Context(), removal); err != nil {
		t.Fatal(err)
	}

	hold := router.Request{Op: controller.OpCall, Path: model.MustPath("/devices/ahu/fan"), Name: "hold", Arguments: []model.Argument{textArgument("state", "x")}}
	if _, err := n.execute(hold); model.KindOf(err) != model.KindUnavailable {
		t.Errorf("while it is being removed: %v", err)
	}
	n.succeeds(setRequest("/devices/ahu", "instance", model.Int64(2)))
	n.succeeds(hold)
}

func TestPermitStaysWithItsEquipment(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	site, hq := makeNodeWith(t, "site", []devices.Driver{&ddc{}}), makeNodeWith(t, "hq", []devices.Driver{&ddc{}})
	linkUp(site, hq, "site", "/site", "configure")
	createDDC(site, "/devices/ahu")
	const ahu = "/site/devices/ahu"
	hq.waits(ahu+":state", is("ok good"))
	hq.succeeds(setRequest(ahu, "instance", model.Int64(1)))
	site.succeeds(setRequest("/devices/ahu", "allow_doors", model.Bool(true)))

	hints := model.TableValue(&model.Table{
		Columns: []model.Column{{Name: "name", Type: model.TypeString}, {Name: "value", Type: model.TypeString}},
		Rows:    [][]model.Value{{model.String("allow_doors"), model.String("true")}},
	})
	for what, q := range map[string]router.Request{
		"set":   setRequest(ahu, "instance", model.Int64(2)),
		"unset": setRequest(ahu, "instance", model.Value{}),
		"apply": batchRequest(router.Edit{Op: controller.OpSet, Path: model.MustPath(ahu), Settings: []model.Argument{textArgument("address", "127.0.0.2")}}),
		"copy":  {Op: controller.OpCreate, Path: model.MustPath(ahu + "2"), Kind: "ddc", Arguments: []model.Argument{{Name: "allow_doors", Value: model.Bool(true)}}},
		"hint": {Op: controller.OpCall, Path: model.MustPath("/site/devices"), Name: devicehub.FunctionDiscover, Arguments: []model.Argument{
			textArgument("subnet", "127.0.0.1"), textArgument("kinds", "ddc"), {Name: "hints", Value: hints},
		}},
	} {
		if _, err := hq.execute(q); model.KindOf(err) != model.KindDenied || !strings.Contains(err.Error(), "allow_doors") {
			t.Errorf("%s: %v", what, err)
		}
	}

	hq.succeeds(setRequest(ahu, "instance", model.Int64(1)))
	hq.succeeds(setRequest(ahu, devices.SettingPollInterval, model.Duration(time.Hour)))
	site.succeeds(setRequest("/devices/ahu", "instance", model.Int64(2)))
}

func TestSurveyMatchesDevicesByIdentity(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	driver := &ddc{}
	for address, instances := range map[string][]int64{"127.0.0.1": {1, 2, 3, 4, 5}, "127.0.0.2": {2, 4, 5}} {
		for _, instance := range instances {
			settings := devices.Settings{"address": model.String(address + ":47808"), "instance": model.Int64(instance)}
			driver.sightings = append(driver.sightings, devices.Sighting{At: netip.MustParseAddr(address), Found: devices.Found{Name: "vav", Settings: settings}})
		}
	}
	n := makeNodeWith(t, "site", []devices.Driver{driver, &radio{}})
	instance := func(i int64) model.Argument { return model.Argument{Name: "instance", Value: model.Int64(i)} }
	createDDC(n, "/devices/readdressed", instance(3), textArgument("address", "127.0.0.9"))
	createDDC(n, "/devices/twin", instance(4), textArgument("address", "127.0.0.2"))
	createDDC(n, "/devices/other-building", instance(1), textArgument("address", "127.0.0.8"))
	createDDC(n, "/devices/anywhere", instance(5))

	found := n.call("/devices", devicehub.FunctionDiscover, discoverArguments("127.0.0.0/30")...)["found"].Table()
	if got := strings.Join(cells(found, "kind"), " "); got != "radio" {
		t.Errorf("without kinds it found %s", got)
	}

	arguments := discoverArguments("127.0.0.0/30", textArgument("kinds", "ddc,radio"), model.Argument{Name: "create", Value: model.Bool(true)})
	for range 2 {
		found := n.call("/devices", devicehub.FunctionDiscover, arguments...)["found"].Table()
		got := strings.ReplaceAll(strings.Join(cells(found, "device"), " "), "/devices/", "")
		if got != "vav vav-2 readdressed vav-4 anywhere radio-b ddc-127.0.0.2-2 twin anywhere" {
			t.Errorf("devices %s; problems %q", got, cells(found, "problem"))
		}
	}
}
