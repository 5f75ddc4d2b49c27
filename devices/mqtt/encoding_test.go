package mqtt

import (
	"strings"
	"testing"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/text/charset"
	"banyan/model"
)

func TestEncoding(t *testing.T) {
	for name, want := range map[string]model.Quality{"auto": devices.QualityUndecodable, "latin1": model.QualityGood} {
		encoding, _ := charset.Named(name)
		r, m := devicetest.NewRecorder(schema), new(Mapping)
		g := NewGateway(GatewayConfig{Mapping: m, Publisher: r, MaxDevices: 10, Encoding: encoding})
		place, err := m.Place("plc")
		if err == nil {
			err = g.Take(&Sender{}, &Route{Topic: "plc", Place: place}, []byte("{\"room\":\"B\xfcro\",\"t\":21.5}"))
		}
		if err != nil {
			t.Fatal(err)
		}

		problem, _ := g.lastRefused.Load().(string)
		room, number := r.At("topics", "plc").Named("room"), r.At("topics", "plc").Named("t")
		isNamed := strings.HasPrefix(problem, "plc: ") && strings.HasSuffix(problem, "the setting encoding")
		if room.Quality != want || number.Quality != model.QualityGood || isNamed != (name == "auto") || !isNamed && room.Value.Text() != "Büro" {
			t.Errorf("%s: %+v, %+v, %q", name, room, number, problem)
		}
	}
}
