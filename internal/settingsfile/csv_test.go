package settingsfile

import (
	"fmt"
	"strings"
	"testing"

	"banyan/model"
)

// TestDeviceListsFromSpreadsheets: each form gives the same device, and a refusal points at its cell.
func TestDeviceListsFromSpreadsheets(t *testing.T) {
	const file = `
templates:
  t: {kind: simulator, label: "${room_name}", settings: {flag: "${on}", step: "${step}", poll_interval: 2d}}
instances:
  - {template: t, path: "/devices/${name}", from: list.csv}
`
	for _, c := range []struct {
		list string
		line int
	}{
		{"name,room_name,on,step\nsw1,Köln,True,2.5\n", 2},
		{"name;room_name;on;step\r\nsw1;Köln;WAHR;2,5\r\n;;;\r\n", 2},
		{"Inventory, May\n\nName,Room name,Serial no.,x,x,,On,Step,\n sw1 , Köln,1,2,3,4,TRUE,\"2,5\",\n", 4},
	} {
		f, err := Read("f.yaml", []byte(file), func(string) ([]byte, error) { return []byte(c.list), nil })
		if err != nil {
			t.Fatalf("%q: %v", c.list, err)
		}
		plan, err := f.Plan(empty(), Options{})
		if err != nil {
			t.Fatalf("%q: %v", c.list, err)
		}
		e := plan.Batches[0].Edits[plan.Edits()-1]
		got := []string{e.Path.String(), *e.Label}
		for _, s := range e.Settings {
			got = append(got, fmt.Sprint(s.Name, "=", s.Value))
		}
		if got := strings.Join(got, " "); got != "/devices/sw1 Köln flag=true poll_interval=48h0m0s step=2.5" {
			t.Errorf("%q: %s", c.list, got)
		}
		if at, _ := e.Place("step"); at.File != "list.csv" || at.Line != c.line || at.Column == 1 {
			t.Errorf("%q: step stands at %+v", c.list, at)
		}
	}
}

// TestEmptyListIsNotPruned: a list with only a header is reported, or refused on request, only where it would remove something.
func TestEmptyListIsNotPruned(t *testing.T) {
	const file = `
templates:
  t: {kind: simulator}
instances:
  - {template: t, path: "/devices/${name}", from: list.csv}
`
	full := empty()
	full.put(&Context{Path: model.MustPath("/devices/old"), Kind: full.Kinds["simulator"]})
	for _, c := range []struct {
		list           string
		state          *State
		prune, refused bool
	}{
		{"name\n", full, true, true},
		{"name\n", full, false, false},
		{"name\n", empty(), true, false},
		{"name\nnew\n", full, true, false},
	} {
		f, err := Read("f.yaml", []byte(file), func(string) ([]byte, error) { return []byte(c.list), nil })
		if err != nil {
			t.Fatal(err)
		}
		if plan, err := f.Plan(c.state, Options{Prune: c.prune, AllowEmptyLists: true}); err != nil || (len(plan.EmptyLists) > 0) != c.refused {
			t.Errorf("%+v, if that is allowed: %+v, %v", c, plan, err)
		}
		_, err = f.Plan(c.state, Options{Prune: c.prune})
		if (err != nil) != c.refused || c.refused && !strings.Contains(err.Error(), "list.csv has no rows") {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestFooterStopsAPrune(t *testing.T) {
	const file = "templates: {t: {kind: simulator}}\ninstances: [{template: t, path: '/devices/${name}', from: list.csv}]"
	state := empty()
	state.put(&Context{Path: model.MustPath("/devices/Total"), Kind: state.Kinds["simulator"]})
	for _, prune := range []bool{false, true} {
		f, err := Read("f.yaml", []byte(file), func(string) ([]byte, error) { return []byte("name,room\na,Hall\nb,Gate\nTotal,\n"), nil })
		if err != nil {
			t.Fatal(err)
		}
		if _, err = f.Plan(state, Options{Prune: prune}); (err != nil) != prune || prune && !strings.Contains(err.Error(), "list.csv:4:") {
			t.Errorf("with prune %t: %v", prune, err)
		}
	}
}

// TestListIsAccountedFor: the notes name every column and line that gives no device, in a few lines.
func TestListIsAccountedFor(t *testing.T) {
	const file = `
templates:
  t: {kind: snmp, settings: {address: "${ip_address}"}}
instances:
  - {template: t, path: "/devices/${name}", from: list.csv}
`
	read := func(list string) (*File, error) {
		return Read("f.yaml", []byte(file), func(string) ([]byte, error) { return []byte(list), nil })
	}
	f, err := read("Inventory,,,\nName,IP Address,Rack,\na,192.0.2.1/24,1,new\n" + strings.Repeat("panel,,1,\n", 100) + "Total,,,\n")
	want := `list.csv: 100 rows in all are left out, because they have no address
list.csv: columns used: "Name", "IP Address" as ip_address; columns left out: "Rack", column 4; lines left out: 1 "Inventory", 104 "Total"`
	if err != nil || len(f.Notes) != maxNamedRows+2 || strings.Join(f.Notes[maxNamedRows:], "\n") != want {
		t.Errorf("%q, %v", f.Notes, err)
	}

	_, err = read("Name,Rack,IP Address\na\nb,1,#N/A\nc d,1,192.0.2.1\n")
	for _, line := range []string{"list.csv:2:", "list.csv:3:", "list.csv:4:"} {
		if err == nil || !strings.Contains(err.Error(), line) {
			t.Errorf("%s is missing in %v", line, err)
		}
	}
}

func TestEncodingAdviceIsGivenOnce(t *testing.T) {
	const file = "templates: {t: {kind: simulator}}\ninstances: [{template: t, path: '/devices/${name}', from: list.csv}]"
	_, err := Read("f.yaml", []byte(file), func(string) ([]byte, error) { return []byte("name\nK\xf6ln\n"), nil })
	if text := fmt.Sprint(err); strings.Count(text, "save the file") != 1 || !strings.Contains(text, "`encoding:`") {
		t.Error(err)
	}
}
