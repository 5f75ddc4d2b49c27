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

		reported := strings.Join(r.TakeUndecodable(), " ")
		if refused := g.Counts().Refused; refused != 0 {
			t.Errorf("%s: %d messages count as refused", name, refused)
		}
		room, number := r.At("topics", "plc").Named("room"), r.At("topics", "plc").Named("t")
		isNamed := reported == "plc"
		if room.Quality != want || number.Quality != model.QualityGood || isNamed != (name == "auto") || !isNamed && room.Value.Text() != "Büro" {
			t.Errorf("%s: %+v, %+v, %q", name, room, number, reported)
		}
	}
}

func TestUndecodableMessageIsNotRefused(t *testing.T) {
	r := devicetest.NewRecorder(schema)
	d := &device{view: &discovery{cfg: GatewayConfig{Mapping: new(Mapping), MaxDevices: 10}}}
	d.view.begin(r)
	d.handle(r, message{topic: "lab/a", payload: []byte("{\"temp\":21.1,\"unit\":\"\xb0C\"}"), receipt: &receipt{}})
	if reported := strings.Join(r.TakeUndecodable(), " "); reported != "lab/a" || d.refused.Load() != 0 {
		t.Errorf("reported %q, refused %d", reported, d.refused.Load())
	}
}
