package modbus

import (
	"context"
	"encoding/binary"
	"testing"

	"banyan/devices/devicetest"
	"banyan/internal/command"
	"banyan/internal/command/commandtest"
	"banyan/internal/testing/needs"
	"banyan/model"
)

const commanded = `kind: modbus
points:
  setpoint: {register: 0, writable: true, confirm_within: 2s}
  tenths: {register: 0, writable: true, scale: 0.1}
  reset: {register: 0, writable: true, pulse: true}
  mode: {register: 0, writable: true, values: {1: on, 2: reboot}, pulse: [reboot]}
  key: {register: 9, writable: true}
`

// commander returns a function that writes to equipment. Only its register 0 can be read.
func commander(t *testing.T, e *commandtest.Equipment) func(context.Context, string, model.Value) error {
	s := at(fake(t, func(transaction uint16, unit byte, pdu []byte) []byte {
		if isWrite(pdu[0]) {
			e.Command(int(binary.BigEndian.Uint16(pdu[3:])))
		}
		switch value, answers := e.Read(); {
		case !answers:
			return nil
		case isWrite(pdu[0]):
		case pdu[2] != 0:
			pdu = []byte{pdu[0] | exceptionBit, 2}
		default:
			pdu = []byte{pdu[0], 2, 0, byte(value)}
		}
		return appendRequest(nil, transaction, unit, pdu)
	}))
	s["profile"] = model.String("commanded")
	d := open(t, Driver{Profiles: registry(t, map[string]string{"commanded": commanded})}, s)
	e.Ready()
	return func(ctx context.Context, name string, value model.Value) error {
		return d.Write(ctx, d.shape.VariableIndex(name), value, devicetest.NewRecorder(d.shape))
	}
}

func TestCommandContract(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	commandtest.Run(t, func(t *testing.T, b commandtest.Behaviour) commandtest.Rig {
		e := &commandtest.Equipment{Behaviour: b}
		write := commander(t, e)
		return commandtest.Rig{Received: e.Received, Write: func(ctx context.Context) error {
			return write(ctx, "setpoint", model.Int64(commandtest.Wanted))
		}}
	})
}

func TestPulsesAndResolution(t *testing.T) {
	write := commander(t, &commandtest.Equipment{Behaviour: commandtest.Follows})
	for _, c := range []struct {
		point string
		value model.Value
		want  command.Outcome
	}{
		{"tenths", model.Float64(21.54), command.Confirmed},
		{"reset", model.Int64(1), command.Sent},
		{"mode", model.String("on"), command.Confirmed},
		{"mode", model.String("reboot"), command.Sent},
		{"key", model.Int64(7), command.Sent},
	} {
		tracker := &command.Tracker{}
		err := write(command.With(t.Context(), tracker), c.point, c.value)
		if got := tracker.Report(); err != nil || got.Outcome != c.want || got.Provisional {
			t.Errorf("%s=%s: %v, %q", c.point, c.value, err, got)
		}
	}
}

func TestEchoOfTheKeptValueIsNotFollowed(t *testing.T) {
	s := at(fake(t, func(transaction uint16, unit byte, pdu []byte) []byte {
		if isWrite(pdu[0]) {
			return appendRequest(nil, transaction, unit, []byte{pdu[0], 0, 0, 0, 30})
		}
		return appendRequest(nil, transaction, unit, []byte{pdu[0], 2, 0, 30})
	}))
	s["profile"] = model.String("commanded")
	d := open(t, Driver{Profiles: registry(t, map[string]string{"commanded": commanded})}, s)
	tracker := &command.Tracker{Confirm: true}
	err := d.Write(command.With(t.Context(), tracker), d.shape.VariableIndex("setpoint"), model.Int64(50), devicetest.NewRecorder(d.shape))
	if got := tracker.Report(); err != nil || got.Outcome != command.NotFollowed || got.Found != "30" {
		t.Errorf("%v, %q", err, got)
	}
}
