package alerts

import (
	"testing"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

func TestAnMQTTDeviceStaysDownUntilItIsHeard(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		kind    string
		quality model.Quality
		cut     bool
		want    lifecycle.Verdict
	}{
		{devices.KindAvailability, model.QualityStale, false, lifecycle.Hold},
		{devices.KindAvailability, model.QualityStale, true, lifecycle.Unknown},
		{devices.KindAvailability, model.QualityNoReply, false, lifecycle.Unknown},
		{"modbus", model.QualityStale, false, lifecycle.Unknown},
	} {
		in := &instance{def: &definition{spec: &spec{}}, variable: devices.VariableState}
		in.kind = c.kind
		in.device = true
		in.quality = c.quality
		in.linkDown = c.cut
		in.Record = &lifecycle.Record{}
		in.Record.ID = "a"
		in.Record.Active = true
		if got, _ := new(engine).verdict(in); got != c.want {
			t.Errorf("%+v gives %v", c, got)
		}
	}
}
