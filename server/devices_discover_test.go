package server

import (
	"bytes"
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/collection/devicehub"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/store"
)

// radio is a driver whose devices answer at odd-numbered addresses, given the right community string.
type radio struct{}

const canary = "canary-4711"

func (*radio) Schema() *model.Schema {
	return &model.Schema{Kind: "radio", Traits: model.Traits{Tenants: model.Refused}, Settings: []model.Setting{
		{Name: "address", Means: model.Plain, Type: model.TypeString, Right: model.RightConfigure},
		{Name: "community", Type: model.TypeString, Secret: true, Right: model.RightConfigure},
		{Name: "program", Means: model.Plain, Type: model.TypeString, Local: true, Right: model.RightConfigure},
		{Name: "port", Means: model.Plain, Type: model.TypeInt64, Right: model.RightConfigure},
	}}
}

func (d *radio) Open(devices.Settings) (devices.Device, error) {
	return &plcDevice{shape: d.Schema(), child: relaySchema}, nil
}

func (*radio) Discover(ctx context.Context, at netip.Addr, hints devices.Settings) (devices.Found, bool, error) {
	raw := at.As4()
	if raw[2] == 9 { // nobody there
		<-ctx.Done()
		return devices.Found{}, false, nil
	}
	if raw[3]%2 == 0 || hints["community"].Text() != canary {
		return devices.Found{}, false, nil
	}
	name := "radio " + string('a'+rune(raw[3]%3))
	return devices.Found{Name: name, Description: "A radio.", Profile: "fm", Settings: devices.Settings{
		"address": model.String(at.String()), "community": model.String("leaks"),
	}}, true, nil
}

func discoverArguments(subnet string, more ...model.Argument) []model.Argument {
	return append(more, textArgument("subnet", subnet), textArgument("community", canary))
}

func cells(table *model.Table, column string) []string {
	at := slices.IndexFunc(table.Columns, func(c model.Column) bool { return c.Name == column })
	var texts []string
	for _, row := range table.Rows {
		texts = append(texts, row[at].String())
	}
	return texts
}

// TestDiscovery checks that discovery finds devices, creates the missing ones, and does not reveal
// the community string.
func TestDiscovery(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNodeWith(t, "berlin", []devices.Driver{&radio{}, newPLC()})
	n.waits("/devices:discovery_state", is("idle good"))
	n.waits("/devices:devices", is("0 good"))
	n.waits("/devices:poll_late_max", is("0s good"))
	results := n.call("/devices", devicehub.FunctionDiscover, discoverArguments("10.0.0.0/29")...)
	table := results["found"].Table()
	if results["ended"].Text() != "complete" || results["done"].Int64() != 6 || results["total"].Int64() != 6 || results["problems"].Text() != "" {
		t.Errorf("%v", results)
	}
	if got := strings.Join(cells(table, "address"), " "); got != "10.0.0.1 10.0.0.3 10.0.0.5" {
		t.Errorf("found at %s", got)
	}
	if got := strings.Join(cells(table, "settings"), " "); got != "address=10.0.0.1 address=10.0.0.3 address=10.0.0.5" {
		t.Errorf("settings %s", got)
	}
	for address, want := range map[string]string{"state": "complete", "done": "6", "total": "6", "found": "3"} {
		if got := n.read("/devices:discovery_" + address); got != want+" good" {
			t.Errorf("discovery_%s is %s, expected %s", address, got, want)
		}
	}

	created := n.call("/devices", devicehub.FunctionDiscover, discoverArguments("10.0.0.0/29",
		model.Argument{Name: "create", Value: model.Bool(true)}, textArgument("under", "/devices/hall"))...)["found"].Table()
	if got := strings.Join(cells(created, "device"), " "); got != "/devices/hall/radio-b /devices/hall/radio-a /devices/hall/radio-c" {
		t.Errorf("created %s; problems %q", got, cells(created, "problem"))
	}
	for range 2 {
		again := n.call("/devices", devicehub.FunctionDiscover, discoverArguments("10.0.0.1-10.0.0.7", model.Argument{Name: "create", Value: model.Bool(true)})...)["found"].Table()
		if got := strings.Join(cells(again, "device"), " "); got != "/devices/hall/radio-b /devices/hall/radio-a /devices/hall/radio-c /devices/radio-b" {
			t.Errorf("again: %s; problems %q", got, cells(again, "problem"))
		}
	}
	c, _ := n.Tree().Lookup(model.MustPath("/devices/hall/radio-a"))
	if c.Label != "radio a" || c.SettingNamed("address").Text() != "10.0.0.3" {
		t.Errorf("%+v", c)
	}
	if secret, err := n.store.Secret(t.Context(), c.ID, "community"); err != nil || secret.Text() != "leaks" {
		t.Errorf("the device got the community %v, %v", secret, err)
	}
	n.stop()
	if strings.Contains(n.log.String(), canary) {
		t.Error("the community is in the log")
	}
	files, _ := filepath.Glob(filepath.Join(n.dir, "*.db*"))
	for _, file := range files {
		raw, err := os.ReadFile(file)
		if err != nil || bytes.Contains(raw, []byte(canary)) {
			t.Errorf("%s holds the community (%v)", file, err)
		}
	}
}

// TestDiscoveryHidesDevices checks that a device hidden from the caller is reported like one that
// does not exist yet, but is not created twice.
func TestDiscoveryHidesDevices(t *testing.T) {
	t.Parallel()
	n := makeNodeWith(t, "berlin", []devices.Driver{&radio{}})
	for _, q := range []router.Request{
		{Op: controller.OpCreate, Path: model.MustPath("/devices/hidden"), Kind: "radio", Arguments: []model.Argument{textArgument("address", "10.0.0.1")}},
		{Op: controller.OpCreate, Path: model.MustPath("/devices/shown"), Kind: "radio", Arguments: []model.Argument{textArgument("address", "10.0.0.3")}},
		{Op: controller.OpCreate, Path: model.MustPath("/users/helper"), Kind: controller.KindUser, Arguments: []model.Argument{
			{Name: auth.SettingPassword, Value: model.String("correct horse")},
			{Name: auth.SettingRules, Value: auth.RulesValue([]access.Rule{rule("/devices/hidden/**", model.RightNone), rule("/devices/**", model.RightConfigure)})},
		}},
	} {
		if _, err := n.execute(q); err != nil {
			t.Fatal(err)
		}
	}
	helper := access.Principal{Chain: access.Chain{Person: access.Person{Name: "helper"}}}
	for create, want := range map[bool]string{false: `["-" "/devices/shown"] ["" ""]`, true: `["-" "/devices/shown"] ["a device for it already exists, but you may not view it" ""]`} {
		response, err := n.Router().Execute(t.Context(), helper, router.Request{
			Op: controller.OpCall, Path: controller.DevicesPath, Name: devicehub.FunctionDiscover, Arguments: discoverArguments("10.0.0.1-10.0.0.3", model.Argument{Name: "create", Value: model.Bool(create)}),
		})
		if err != nil {
			t.Fatal(err)
		}
		table := devices.Argument(response.Results, "found").Table()
		if got := fmt.Sprintf("%q %q", cells(table, "device"), cells(table, "problem")); got != want {
			t.Errorf("create is %v: %s, expected %s", create, got, want)
		}
	}
}

// TestDiscoveryIsBounded: one runs at a time, an authorized user can cancel it, and it ends at the caller's deadline.
func TestDiscoveryIsBounded(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNodeWith(t, "berlin", []devices.Driver{&radio{}})
	call := func(ctx context.Context, who access.Principal, function string, arguments ...model.Argument) (map[string]model.Value, error) {
		response, err := n.Router().Execute(ctx, who, router.Request{Op: controller.OpCall, Path: controller.DevicesPath, Name: function, Arguments: arguments})
		results := map[string]model.Value{}
		for _, r := range response.Results {
			results[r.Name] = r.Value
		}
		return results, err
	}
	silent := discoverArguments("10.0.9.0/24,10.0.0.1", model.Argument{Name: "timeout", Value: model.Duration(30 * time.Second)})
	results, err := call(nearDeadline{t.Context()}, administrator, devicehub.FunctionDiscover, silent...)
	if err != nil || results["ended"].Text() != "deadline" || results["total"].Int64() != 255 {
		t.Errorf("at the deadline: %v, %v", results, err)
	}

	ended := make(chan map[string]model.Value, 1)
	go func() {
		results, _ := call(context.Background(), administrator, devicehub.FunctionDiscover, silent...)
		ended <- results
	}()
	n.waits("/devices:discovery_state", is("running good"))
	if _, err := call(t.Context(), administrator, devicehub.FunctionDiscover, silent...); model.KindOf(err) != model.KindUnavailable || !strings.Contains(err.Error(), "cancel_discovery") {
		t.Errorf("a second one: %v", err)
	}
	if _, err := call(t.Context(), administrator, devicehub.FunctionCancelDiscovery); err != nil {
		t.Error(err)
	}
	if results := <-ended; results["ended"].Text() != "cancelled" {
		t.Errorf("cancelled: %v", results)
	}
	n.waits("/devices:discovery_state", is("cancelled good"))

	for what, arguments := range map[string][]model.Argument{
		"4096":                           discoverArguments("10.0.0.0/8"),
		"not a subnet":                   discoverArguments("here"),
		"cannot be discovered":           discoverArguments("10.0.0.1", textArgument("kinds", "radio,host")),
		"outside of":                     discoverArguments("10.0.0.1", model.Argument{Name: "timeout", Value: model.Duration(time.Hour)}),
		"below /devices":                 discoverArguments("10.0.0.1", textArgument("under", "/users")),
		"at the node itself":             discoverArguments("10.0.0.1", hintArgument("program", "/bin/sh")),
		`a setting "colour"`:             discoverArguments("10.0.0.1", hintArgument("colour", canary)),
		"the hint port is not a valid i": discoverArguments("10.0.0.1", hintArgument("port", canary)),
	} {
		if _, err := call(t.Context(), administrator, devicehub.FunctionDiscover, arguments...); err == nil || !strings.Contains(err.Error(), what) || strings.Contains(err.Error(), canary) {
			t.Errorf("%s: %v", what, err)
		}
	}
	if _, err := call(t.Context(), access.Principal{Chain: access.Chain{Person: access.Person{Name: "nobody"}}}, devicehub.FunctionDiscover, silent...); model.KindOf(err) != model.KindNotFound {
		t.Errorf("somebody without rights: %v", err)
	}
	if results, err := call(t.Context(), administrator, devicehub.FunctionProfiles); err != nil || len(results["profiles"].Table().Columns) != 5 {
		t.Errorf("profiles: %v, %v", results, err)
	}
}

// nearDeadline is a caller whose deadline is always a second away, however slow the machine is. Package
// devicehub tests in virtual time how long before it the answer comes.
type nearDeadline struct{ context.Context } //nolint:containedctx // it is a context

func (nearDeadline) Deadline() (time.Time, bool) { return time.Now().Add(time.Second), true }

func hintArgument(name, value string) model.Argument {
	return model.Argument{Name: "hints", Value: model.TableValue(&model.Table{
		Columns: []model.Column{{Name: "name", Type: model.TypeString}, {Name: "value", Type: model.TypeString}},
		Rows:    [][]model.Value{{model.String(name), model.String(value)}},
	})}
}

// TestDevicesWasAFolder checks that a plain /devices folder from an earlier version gains the current
// functions and keeps its contents.
func TestDevicesWasAFolder(t *testing.T) {
	t.Parallel()
	n := makeNodeWith(t, "berlin", []devices.Driver{newPLC()})
	createPLC(n, "/devices/plc")
	before, _ := n.Tree().Lookup(controller.DevicesPath)
	folder, err := proto.NewSchema(controller.FolderSchema)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.commits.Do(t.Context(), store.Commit{Changes: []store.Change{store.Rebind{Target: controller.Target(&before), Schema: folder.Hash}}}); err != nil {
		t.Fatal(err)
	}
	n.stop()
	n.start("berlin")
	n.waits("/devices:discovery_state", is("idle good"))
	after, _ := n.Tree().Lookup(controller.DevicesPath)
	if after.ID != before.ID || after.Schema.Kind != controller.KindDevices || n.read("/devices/plc:profile") != "small good" {
		t.Errorf("%+v", after)
	}
}
