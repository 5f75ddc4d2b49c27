package devices_test

import (
	"context"
	"fmt"
	"testing"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

func TestRedactor(t *testing.T) {
	r := devices.Redactor{"", "of", "abcd", "abcdef", "efgh", `p"w&\1`}
	for text, want := range map[string]string{
		"none of them":                          "none of them",
		"abcdef, abcdefgh.":                     "***, ***.",
		`p"w&\1 p\"w&\1 p\"w&\\1 p\"w\u0026\\1`: "*** *** *** ***",
	} {
		if got := r.Text(text); got != want {
			t.Errorf("%s became %s", text, got)
		}
	}
}

// quotingDriver fails each poll with what its server has said.
type quotingDriver struct {
	devices.Device
	said string
}

func (quotingDriver) Schema() *model.Schema {
	return &model.Schema{Kind: "quoting", Settings: []model.Setting{
		{Name: "user", Type: model.TypeString, Default: model.String("Admin1"), Right: model.RightConfigure},
		{Name: "password", Type: model.TypeString, Secret: true, Right: model.RightConfigure},
	}}
}

func (q quotingDriver) Open(devices.Settings) (devices.Device, error) { return q, nil }

func (quotingDriver) Close() error { return nil }

func (q quotingDriver) Poll(context.Context, devices.Publisher) error {
	return model.Errorf(model.KindUnavailable, "%s", q.said)
}

func TestErrorsOfDriversShowNoSecret(t *testing.T) {
	const said = "wrong password Tulip77x for Admin1"
	for secret, want := range map[string]string{
		"Tulip77x": "wrong password *** for Admin1",
		"A: b\r\nAuthorization: Bearer Tulip77x\r\n": "wrong password *** for Admin1",
		"password": said,
		"Admin1":   said,
	} {
		settings := devices.Settings{"password": model.String(secret)}
		if p := devicetest.Poll(t, quotingDriver{said: said}, settings); p.Text != want || p.State != devices.StateNoResponse {
			t.Errorf("with %q, the state is %s: %s", secret, p.State, p.Text)
		}
		if _, err := devicetest.Start(t, quotingDriver{said: said}).Manager.Try(t.Context(), "quoting", settings); fmt.Sprint(err) != want {
			t.Errorf("a trial with %q: %v", secret, err)
		}
	}
}
