package topologies

import (
	"testing"
	"time"

	"banyan/devices"
	"banyan/proto/apiv1"
	"banyan/server"
)

// However small the window is, it shows a device's measurements rather than the folder's summary of
// all devices.
func TestSmallWindowShowsDevices(t *testing.T) {
	t.Parallel()
	reading := func(name string) []*apiv1.Reading { return []*apiv1.Reading{{Name: name}} }
	tree := &branch{children: []*branch{{
		segment: "devices", kind: server.KindDevices, variables: reading(devices.VariablePolls),
		children: []*branch{{segment: "host", kind: "host", variables: reading("cpu_percent")}},
	}}}
	for _, d := range details {
		var names []string
		for _, r := range flatten(d.prune(tree), 0, d.variables, time.Unix(0, 0)) {
			names = append(names, r.name)
		}
		if last := names[len(names)-1]; last != "cpu_percent" || !d.outside && len(names) != 2 {
			t.Errorf("%+v shows %q", d, names)
		}
	}
}
