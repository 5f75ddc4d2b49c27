package snmp

import (
	"fmt"
	"strings"
	"testing"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
)

// oneName is a library that knows sysName.
type oneName struct{}

func (oneName) OID(name string) (string, error) {
	if index, known := strings.CutPrefix(name, "sysName"); known {
		return "1.3.6.1.2.1.1.5" + index, nil
	}
	return "", model.Errorf(model.KindInvalid, "%s is unknown", name)
}

func (oneName) Name(oid string) string {
	return map[string]string{"1.3.6.1.2.1.1.5.0": "sysName.0"}[oid]
}

func TestNamesInProfiles(t *testing.T) {
	checks := map[string]profiles.Check{Kind: CheckWith(oneName{})}
	p, err := profiles.Parse("p.yaml", "p", []byte(`
kind: snmp
match: {has: sysName}
points:
  a: {oid: &name sysName.0, description: *name, as: text}
tables:
  t: {columns: {b: {oid: [1.3.6.1.9, sysName], as: text}}}
`), checks)
	if err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprintln(p.Driver.(*profileData).match.has, p.Points[0].Driver.(*object).oids, p.Points[0].Description, p.Tables[0].Columns[0].Driver.(*object).oids)
	if want := "[1.3.6.1.2.1.1.5] [1.3.6.1.2.1.1.5.0] sysName.0 [1.3.6.1.9 1.3.6.1.2.1.1.5]\n"; got != want {
		t.Errorf("got %sexpected %s", got, want)
	}
	_, err = profiles.Parse("p.yaml", "p", []byte("kind: snmp\npoints:\n  a: {oid: other.0, as: text}\n"), checks)
	if err == nil || !strings.Contains(err.Error(), "p.yaml:3:") || strings.Count(err.Error(), "other.0") != 1 {
		t.Errorf("an unknown name: %v", err)
	}
}

func TestNamesInWalks(t *testing.T) {
	a := newAgent(t, system("named", "1.3.6.1.4.1.99999.2", 5)...)
	d := open(t, Driver{MIBs: oneName{}}, devices.Settings{"address": model.String(a.address())})
	results, err := d.Call(t.Context(), 0, []model.Argument{{Name: "oid", Value: model.String("sysName")}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if rows := results[0].Value.Table().Rows; len(rows) != 1 || rows[0][2].Text() != "device-1" || rows[0][3].Text() != "sysName.0" {
		t.Errorf("the walk lists %v", rows)
	}
	if _, err := d.Call(t.Context(), 0, []model.Argument{{Name: "oid", Value: model.String("other")}}, nil); model.KindOf(err) != model.KindInvalid {
		t.Errorf("an unknown name: %v", err)
	}
}
