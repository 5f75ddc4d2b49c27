package template

import (
	"testing"

	"banyan/server/internal/alerting/alerts/lifecycle"
)

func FuzzParse(f *testing.F) {
	f.Add("{{{name}}} is {vars.load}")
	f.Fuzz(func(t *testing.T, text string) {
		message, err := Parse(text, []string{"name", "vars.NAME"})
		if err == nil && len(message.Render(func(string) string { return text })) > lifecycle.MaxMessageBytes {
			t.Errorf("%q gives a message that is too long", text)
		}
	})
}

func TestLabelIsNotRepeated(t *testing.T) {
	for _, c := range []struct{ message, label, want string }{
		{"sw: port {label} is down", "Port 7", "sw: Port 7 is down"},
		{"sw: port {label} is down", "Port-channel1", "sw: port Port-channel1 is down"},
		{"sw: stack member {label} is down", "Stack Member 2", "sw: Stack Member 2 is down"},
		{"sw: transport {label} is down", "port 7", "sw: transport port 7 is down"},
		{"sw: fan {label} has stopped", "fan", "sw: fan has stopped"},
	} {
		message, _ := Parse(c.message, []string{"label"})
		if got := message.WithoutRepeat("label", c.label).Render(func(string) string { return c.label }); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestDetailsLeaveOutWhatIsUnknown(t *testing.T) {
	for want, known := range map[string]map[string]string{
		" (12 min left, 80 % charge)": {"measure": "12", "vars.charge": "80"},
		" (80 % charge)":              {"vars.charge": "80"},
		"":                            nil,
	} {
		got := Details("{measure} min left, {vars.charge} % charge", []string{"measure", "vars.NAME"}, func(name string) string { return known[name] })
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
