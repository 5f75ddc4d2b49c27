package push

import (
	"fmt"
	"strings"
	"testing"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

// TestEncoding: a text that cannot be decoded is not good, and does not spoil the numbers beside it.
func TestEncoding(t *testing.T) {
	for _, c := range []struct {
		encoding, want, problem string
		quality                 model.Quality
	}{
		{"auto", "B\uFFFDro", "check the setting encoding", devices.QualityUndecodable},
		{"latin1", "Büro", "<nil>", model.QualityGood},
	} {
		settings, err := devices.Resolve(devices.Complete(schema), devices.Settings{"encoding": model.String(c.encoding)})
		if err != nil {
			t.Fatal(err)
		}
		d, err := Driver{}.open(settings)
		if err != nil {
			t.Fatal(err)
		}

		r := devicetest.NewRecorder(d.Shape())
		_, err = d.Call(t.Context(), functionPush, []model.Argument{{Name: "binary", Value: model.Bytes([]byte("{\"room\":\"B\xfcro\",\"t\":21.5}"))}}, r)
		room, number := r.At("values").Named("room"), r.At("values").Named("t")
		if !strings.Contains(fmt.Sprint(err), c.problem) || room.Value.Text() != c.want || room.Quality != c.quality || number.Quality != model.QualityGood {
			t.Errorf("%s: %+v, %+v, %v", c.encoding, room, number, err)
		}
	}
}
