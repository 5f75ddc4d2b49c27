package opcua

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"banyan/internal/command"
	"banyan/internal/command/commandtest"
	"banyan/model"

	"github.com/gopcua/opcua/ua"
)

const setpoint = `setpoint: {node: "nsu=urn:plant;s=Setpoint", type: float64, writable: true}`

func TestCommandContract(t *testing.T) {
	for _, b := range commandtest.Behaviours {
		t.Run(string(b), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e := &commandtest.Equipment{Behaviour: b}
				r := (&fake{values: map[string]any{}, equipment: e}).start(t, setpoint)
				e.Ready()
				commandtest.Check(t, b, commandtest.Rig{Received: e.Received, Write: func(ctx context.Context) error {
					return r.Manager.Write(ctx, r.ID, "setpoint", model.Float64(commandtest.Wanted))
				}})
			})
		})
	}
}

func TestCommandOutsideTheRange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fake{values: map[string]any{"Setpoint": float32(20), "Setpoint/EURange": ua.NewExtensionObject(&ua.Range{Low: 16, High: 30})}}
		strict, lenient := f.start(t, setpoint), f.start(t, setpoint, "strict_commands=false")
		if err := strict.Manager.Write(t.Context(), strict.ID, "setpoint", model.Float64(215)); model.KindOf(err) != model.KindInvalid {
			t.Errorf("by default: %v", err)
		}
		f.locked(func() {
			if f.values["Setpoint"] != float32(20) {
				t.Error("the refused value was written")
			}
		})

		for value, want := range map[float64][]string{21.3: nil, 30: nil, 215: {"215 is outside the device's limits of 16 to 30"}} {
			tracker := &command.Tracker{Confirm: true}
			err := lenient.Manager.Write(command.With(t.Context(), tracker), lenient.ID, "setpoint", model.Float64(value))
			if got := tracker.Report(); err != nil || got.Outcome != command.Confirmed || !slices.Equal(got.Warnings, want) {
				t.Errorf("%v: %v, %q with %q", value, err, got, got.Warnings)
			}
		}
	})
}
