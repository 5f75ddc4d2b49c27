package settingsfile

import (
	"strings"
	"testing"
)

func TestNetBoxExports(t *testing.T) {
	const file = `
templates:
  t: {kind: simulator, label: "${name}", settings: {note: "${ip_address} ${ip_address}:161 http://${ip_address}/"}}
instances:
  - {template: t, path: "/devices/${site}/${name}", from: netbox_devices.csv}
`
	rows := []string{
		"Core Switch 1,Active,,DM-Akron,,R1,Core,Cisco,C9200,192.0.2.1/24",
		"Patch panel,Active,,DM-Akron,,R1,Passive,Panduit,48-Port,",
		`"sw 1/2, Köln",Active,,Main Office,,,Access,Cisco,C9200,2001:db8::1/64`,
		",Active,,DM-Akron,,,PDU,APC,AP7901,192.0.2.9/32",
		"Коммутатор 1,Active,,DM-Akron,,,Access,Eltex,MES,192.0.2.10/24",
		"a/b,Active,,DM-Akron,,,Access,Eltex,MES,192.0.2.11/24",
	}
	const header = "Name,Status,Tenant,Site,Location,Rack,Role,Manufacturer,Type,IP Address"
	const want = `/devices/DM-Akron/Core-Switch-1|Core Switch 1|192.0.2.1 192.0.2.1:161 http://192.0.2.1/
/devices/Main-Office/sw-1-2-Koln|sw 1/2, Köln|2001:db8::1 [2001:db8::1]:161 http://[2001:db8::1]/
/devices/DM-Akron/192.0.2.9|192.0.2.9|192.0.2.9 192.0.2.9:161 http://192.0.2.9/
/devices/DM-Akron/1-e00f4c7d|Коммутатор 1|192.0.2.10 192.0.2.10:161 http://192.0.2.10/
/devices/DM-Akron/a-b|a/b|192.0.2.11 192.0.2.11:161 http://192.0.2.11/
`
	const more = ",7,,,\"two\nlines\"\r\n"
	for form, list := range map[string]string{
		"current view": header + "\r\n" + strings.Join(rows, "\r\n"),
		"all data":     header + ",ID,Site Group,IPv6 Address,Comments\r\n" + rows[0] + ",7,,,\r\n" + strings.Join(rows[1:], more) + more,
	} {
		f, err := Read("f.yaml", []byte(file), func(string) ([]byte, error) { return []byte(list), nil })
		if err != nil {
			t.Fatalf("%s: %v", form, err)
		}
		got := ""
		for _, w := range f.desired {
			label, _, _ := f.expand(w.label.value, w.at, w.instance)
			note, _, _ := f.expand(w.settings[0].value.Value, w.at, w.instance)
			got += w.path.String() + "|" + label + "|" + note + "\n"
		}
		if got != want {
			t.Errorf("%s:\n%s", form, got)
		}
		if notes := strings.Join(f.Notes[:len(f.Notes)-1], "\n"); notes != "netbox_devices.csv:3: left out, because it has no IP Address" {
			t.Errorf("%s: %s", form, notes)
		}
	}
}

func TestNetBoxDashesAreEmptyCells(t *testing.T) {
	const file = `
templates:
  t: {kind: simulator, label: "${name}${tenant}", settings: {note: "${ip_address}"}}
instances:
  - {template: t, path: "/devices/${name}", from: list.csv}
`
	for _, dash := range []string{"—", "&mdash;"} {
		list := strings.ReplaceAll("Name,Tenant,IP Address\na,?,192.0.2.1/24\nb,?,?\n", "?", dash)
		f, err := Read("f.yaml", []byte(file), func(string) ([]byte, error) { return []byte(list), nil })
		if err != nil || len(f.desired) != 1 || f.desired[0].instance.values["tenant"].text != "" {
			t.Errorf("%s: %+v, %v", dash, f, err)
		}
	}
}

// TestListsThatOnlyShowAnAddressKeepIt: such lists could be applied before NetBox's were understood.
func TestListsThatOnlyShowAnAddressKeepIt(t *testing.T) {
	const file = `
templates:
  t: {kind: simulator, label: "${ip_address}"}
instances:
  - {template: t, path: "/devices/${name}", from: list.csv}
`
	f, err := Read("f.yaml", []byte(file), func(string) ([]byte, error) { return []byte("Name,IP Address\na/b,192.0.2.1/24\nc d,\n"), nil })
	if err != nil || len(f.desired) != 2 {
		t.Fatal(f, err)
	}
	if w := f.desired[0]; w.path.String() != "/devices/a/b" || w.instance.values["ip_address"].text != "192.0.2.1/24" || f.desired[1].path.Base() != "c-d" {
		t.Errorf("%s, %s: %+v", w.path, f.desired[1].path, w.instance.values)
	}
}
