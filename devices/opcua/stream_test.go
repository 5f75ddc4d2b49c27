package opcua

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/internal/mapping"
	"banyan/model"

	"github.com/gopcua/opcua/ua"
)

func numbered(n int) map[string]any {
	values := map[string]any{}
	for i := range n {
		values[fmt.Sprintf("v%03d", i)] = int32(i)
	}
	return values
}

func wantProblems(t *testing.T, r *devicetest.Running, wanted ...string) {
	t.Helper()
	results, err := r.Manager.Call(t.Context(), r.ID, "problems", nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range wanted {
		if got := fmt.Sprint(results[0].Value.Table().Rows); !strings.Contains(got, want) {
			t.Errorf("the problems are %.1000s, want %s", got, want)
		}
	}
}

func (f *fake) wantOneSession(t *testing.T) {
	t.Helper()
	f.locked(func() {
		if f.sessions != 1 {
			t.Errorf("the device opened %d sessions", f.sessions)
		}
	})
}

// restart opens a device anew, with only what it has stored.
func restart(t *testing.T, r *devicetest.Running, profile string) {
	t.Helper()
	settings := devices.Settings{"url": model.String("opc.tcp://127.0.0.1:1"), "security": model.String("none"), "profile": model.String(profile), "max_nodes": model.Int64(999)}
	if err := r.Manager.Reconcile([]devices.Spec{{ID: r.ID, Path: model.MustPath("/devices/test"), Kind: Kind, Settings: settings}}); err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Minute)
}

func TestOperationLimits(t *testing.T) {
	for _, declares := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			f := &fake{values: numbered(70), declares: declares, perCall: 7, perSubscription: 30}
			r := f.start(t, "")
			devicetest.Await(t, r.Recorder, "monitored 70 good", "bad_nodes 0 good", "Objects:v000 0 good", "Objects:v069 69 good")
			f.wantOneSession(t)

			f.locked(func() {
				if declares && f.refusals > 0 {
					t.Errorf("declared limits were exceeded %d times", f.refusals)
				}
				f.muted = 2
			})
			devicetest.Await(t, r.Recorder, "Objects:v040 40 bad/no-response")
		})
	}
}

func TestFullServerIsReportedAndAskedAgain(t *testing.T) {
	for status, f := range map[string]*fake{"BadTooManySubscriptions": {perSubscription: 3, maxSubscriptions: 2}, "BadTooManyMonitoredItems": {maxItems: 6}} {
		synctest.Test(t, func(t *testing.T) {
			f.values = numbered(10)
			r := f.start(t, "")
			devicetest.Await(t, r.Recorder, "monitored 6 good", "bad_nodes 4 good", "Objects:v009 - bad")
			wantProblems(t, r, "Objects:v009 ns=1;s=v009 "+status)

			time.Sleep(22 * time.Minute) // so that no periodic discovery helps
			f.change(func() { f.maxSubscriptions, f.maxItems = 0, 0 })
			devicetest.Await(t, r.Recorder, "monitored 10 good", "bad_nodes 0 good", "Objects:v009 9 good")
			f.wantOneSession(t)
		})
	}
}

func TestMissingNodesAreAskedForAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fake{values: map[string]any{}}
		r := f.start(t, `level: {node: "ns=1;s=Level"}, other: {node: "nsu=urn:late;s=Level"}`)
		wantProblems(t, r, "level ns=1;s=Level BadNodeIdUnknown (0x80340000)", "does not have this namespace")

		time.Sleep(22 * time.Minute) // so that no periodic discovery helps
		f.change(func() { f.values["Level"] = 3.5 })
		devicetest.Await(t, r.Recorder, "level 3.5 good")
		f.change(func() { f.namespaces = append(f.namespaces, "urn:late") })
		devicetest.Await(t, r.Recorder, "other 950 good")

		f.change(func() { clear(f.values) })
		devicetest.Await(t, r.Recorder, "level 3.5 bad/not-supported")
		f.change(func() { f.values["Level"] = 4.5 })
		devicetest.Await(t, r.Recorder, "level 4.5 good", "bad_nodes 0 good")
		f.wantOneSession(t)
	})
}

func TestVariablesKeepTheirAddresses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fake{values: numbered(201)}
		r := f.start(t, "")
		f.change(func() { f.values["a"] = 1.5 })
		devicetest.Await(t, r.Recorder, "Objects/more-2:a 1.5 good", "Objects:v199 199 good", "Objects/more-2:v200 200 good")
		f.wantOneSession(t)

		restart(t, r, "")
		devicetest.Await(t, r.Recorder, "Objects/more-2:a 1.5 good", "Objects:v199 199 good")
	})
}

func TestFailedBrowseLosesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fake{values: map[string]any{"Line/Pump/Speed": 1.5, "Tank/Level": 2.5, "a": 1.0, "b": 2.0}}
		r := f.start(t, "")
		f.change(func() { f.unbrowsable = "Line" })
		devicetest.Await(t, r.Recorder, "bad_nodes 1 good", "Objects/Line/Pump:Speed 1.5 good")
		wantProblems(t, r, "Objects/Line ns=1;s=Line BadResourceUnavailable")

		restart(t, r, "")
		f.change(func() { f.values = map[string]any{"Line/Pump/Speed": 1.5, "b": 2.0} })
		devicetest.Await(t, r.Recorder, "Objects/Tank:Level 2.5 bad/not-supported", "Objects:a 1 bad/not-supported")
		time.Sleep(removeAfter + time.Minute)
		devicetest.Await(t, r.Recorder, "Objects/Line/Pump:Speed bad/device-error", "Objects:b 2 good")
		if objects := r.At("Objects"); len(objects.Children()) != 1 || len(objects.Schema().Variables) != 1 {
			t.Errorf("deleted nodes remain: %v", r.All())
		}

		f.change(func() { f.unbrowsable = "" })
		devicetest.Await(t, r.Recorder, "bad_nodes 0 good", "Objects/Line/Pump:Speed 1.5 good")
	})
}

func TestMissingRootSpoilsOnlyItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fake{values: map[string]any{"a": 1.5}}
		r := f.start(t, "", "nodes=ns=1;s=b,ns=1;s=a")
		devicetest.Await(t, r.Recorder, "a:a 1.5 good", "bad_nodes 1 good")
		f.change(func() { f.values["b"] = 2.5 })
		devicetest.Await(t, r.Recorder, "b:b 2.5 good", "bad_nodes 0 good")
	})
}

func TestRenumberedNamespaces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fake{values: map[string]any{"T": 21.5}, namespaces: []string{"ua", "urn:plant", "urn:furnace"}, twins: []string{"urn:furnace"}}
		r := f.start(t, `index: {node: "ns=1;s=T", writable: true}, uri: {node: "nsu=urn:plant;s=T"}`)
		found := f.start(t, "")
		devicetest.Await(t, r.Recorder, "index 21.5 good")

		f.locked(func() { f.namespaces = []string{"ua", "urn:furnace", "urn:plant"} })
		for range 2 { // before and after the stream has noticed
			if r.Manager.Write(t.Context(), r.ID, "index", model.Float64(1)) == nil {
				t.Error("a value was written to another namespace")
			}
			time.Sleep(time.Minute)
		}
		restart(t, r, "p")
		restart(t, found, "")
		devicetest.Await(t, r.Recorder, "index bad/not-configured", "uri 21.5 good")
		devicetest.Await(t, found.Recorder, "Objects:T 21.5 good", "Objects:"+mapping.Name("T ns=2;s=T")+" 950 good")
		wantProblems(t, r, "namespace 1 was urn:plant and is now urn:furnace")
		if history := r.History("index", time.Now()); strings.Contains(history, "950") {
			t.Errorf("history has %s", history)
		}

		if _, err := r.Manager.Call(t.Context(), r.ID, "accept_namespaces", nil); err != nil {
			t.Fatal(err)
		}
		devicetest.Await(t, r.Recorder, "index 950 good")
	})
}

func TestOneBadNodeSpoilsOnlyItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fake{maxBytes: 100_000, values: map[string]any{
			"Speed": 1.5, "Trace": make([]bool, 65536), "Log": "short",
			"Probe": dataValue(nil, ua.StatusBadSensorFailure), "Recipe": ua.NewExtensionObject(&ua.Range{}),
		}}
		r := f.start(t, "")
		devicetest.Await(t, r.Recorder, "Objects:Speed 1.5 good", "Objects:Trace - bad", "bad_nodes 2 good", "left_out 1 good")
		wantProblems(t, r, "Trace BadEncodingLimitsExceeded", "Probe BadSensorFailure", "structures are left out")

		f.change(func() {
			maps.Copy(f.values, map[string]any{"Speed": 2.5, "Trace": []bool{true}, "Log": strings.Repeat("x", 100_000)})
		})
		devicetest.Await(t, r.Recorder, "Objects:Speed 2.5 good", "Objects:Trace [true] good", "Objects:Log short bad", "missed_notifications 1 good")
		wantProblems(t, r, "Log BadResponseTooLarge")

		large := strings.Repeat("x", 60_000) // each fits into a message alone
		f.change(func() { maps.Copy(f.values, map[string]any{"Log": "", "Trace": ""}) })
		f.change(func() { maps.Copy(f.values, map[string]any{"Log": large + " 1", "Trace": large + " 2"}) })
		devicetest.Await(t, r.Recorder, "Objects:Log 1 good", "Objects:Trace 2 good")
		f.wantOneSession(t)
	})
}

func TestChangedTypesAndUnits(t *testing.T) {
	unit := func(name string) any {
		return ua.NewExtensionObject(&ua.EUInformation{DisplayName: ua.NewLocalizedText(name), Description: &ua.LocalizedText{}})
	}
	synctest.Test(t, func(t *testing.T) {
		f := &fake{values: map[string]any{"Number": int32(1), "Late": nil, "T": 20.0, "T/EngineeringUnits": unit("°C")}}
		r := f.start(t, "")
		time.Sleep(22 * time.Minute) // so that no periodic discovery helps
		f.locked(func() {
			f.values = map[string]any{"Number": 1.5, "Late": true, "T": dataValue(68.0, flagSemanticsChanged), "T/EngineeringUnits": unit("°F")}
		})
		devicetest.Await(t, r.Recorder, "Objects:T 68 good")
		if declared := r.At("Objects").Schema(); declared.Variables[declared.VariableIndex("T")].Unit != "°F" {
			t.Error("the value is good with its former unit")
		}
		devicetest.Await(t, r.Recorder, "Objects:Number 1.5 good", "Objects:Late true good")

		f.change(func() { f.values["Number"] = dataValue(int32(2), flagOverflow) })
		devicetest.Await(t, r.Recorder, "Objects:Number 2 good", "missed_notifications 1 good")
		f.wantOneSession(t)
	})
}
