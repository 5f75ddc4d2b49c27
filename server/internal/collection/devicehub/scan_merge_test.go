package devicehub

import (
	"slices"
	"testing"

	"banyan/devices"
	"banyan/model"
)

func TestAddressesOfOneAgentAreOneRow(t *testing.T) {
	agent := func(host, name, objectID, serial string, listed bool) *machine {
		values := map[string]model.Value{"name": model.String(name), "object_id": model.String(objectID), "serial_number": model.String(serial)}
		c := &candidate{kind: "snmp", address: host, trial: devices.Trial{Values: values}}
		at := parsedAddress{Endpoint: devices.Endpoint{Host: host}}
		return &machine{target: &target{parsedAddress: at, text: host, listed: listed}, all: []*candidate{c}, best: c}
	}
	rows := mergeDuplicates([]*machine{
		agent("a", "core", "1.3.1", "5", false), agent("b", "core", "1.3.1", "5", false), agent("listed", "core", "1.3.1", "5", true),
		agent("new", "Switch", "1.3.1", "", false), agent("new2", "Switch", "1.3.1", "", false),
		agent("model", "core", "1.3.2", "5", false), agent("serial", "core", "1.3.1", "7", false),
		agent("nameless", "", "1.3.1", "", false), agent("nameless2", "", "1.3.1", "", false),
	})

	var got []string
	for _, m := range rows {
		got = append(got, m.text+m.aliasNote())
	}
	if want := []string{"aIt also answers as b.", "listed", "new", "new2", "model", "serial", "nameless", "nameless2"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if rows[0].existingDevice(rows[0].best, map[string]model.Value{"b": model.String("device")}).IsNone() {
		t.Error("a machine that is monitored at its second address is new")
	}
}
