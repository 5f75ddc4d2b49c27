package corrective

import "testing"

func FuzzParse(f *testing.F) {
	f.Add("set {path}:setpoint 20")
	f.Add(`call /devices/fan:start "speed=3"`)
	f.Fuzz(func(t *testing.T, text string) {
		if a, err := Parse(text); err == nil && a.Address.Name == "" {
			t.Errorf("%q is accepted, and names nothing", text)
		}
	})
}
