package snmp

import (
	"context"
	"testing"

	"github.com/gosnmp/gosnmp"

	"banyan/devices"
	"banyan/internal/command/commandtest"
	"banyan/internal/testing/needs"
	"banyan/model"
)

func TestCommandContract(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const at = "1.3.6.1.4.1.99999.1.0"
	commandtest.Run(t, func(t *testing.T, b commandtest.Behaviour) commandtest.Rig {
		e, object := &commandtest.Equipment{Behaviour: b}, gauge(at, 0)
		a := newAgent(t, append(system("plc", "1.3.6.1.4.1.99999.3", 100), object)...)
		a.behave(func(a *agent) {
			a.mangle = func(request, answer *gosnmp.SnmpPacket) bool {
				if request.PDUType == gosnmp.SetRequest {
					e.Command(int(gosnmp.ToBigInt(request.Variables[0].Value).Int64()))
				}
				value, answers := e.Read()
				for i := range answer.Variables {
					if answer.Variables[i].Name == object.Name {
						answer.Variables[i] = gauge(at, uint32(value))
					}
				}
				return answers
			}
		})

		profile := "kind: snmp\npoints: {setpoint: {oid: " + at + ", type: int64, writable: true, confirm_within: 2s}}"
		d := open(t, Driver{Profiles: library(t, map[string]string{"plc": profile})}, devices.Settings{"address": model.String(a.address()), "profile": model.String("plc")})
		record := polled(t, d)
		e.Ready()
		return commandtest.Rig{Received: e.Received, Write: func(ctx context.Context) error {
			return d.Write(ctx, d.Shape().VariableIndex("setpoint"), model.Int64(commandtest.Wanted), record)
		}}
	})
}
