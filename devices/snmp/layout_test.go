package snmp

import (
	"testing"

	"banyan/devices/profiles"
)

func TestLayoutsOfAllProfilesAreCombined(t *testing.T) {
	const tables = "{index: [n], columns: {level: {oid: 1.3.6.1.4.1.32473.2.1, type: int64}}}"
	sources := map[string]string{
		"vendor": "options: {with: [plain]}\ntables: {fans: " + tables + "}\nlayout: {tables: {fans: [level]}}",
		"plain":  "tables: {log: " + tables + ", tanks: " + tables + "}\nchecks: {full: {table: tanks, value: level, warning: 9}}",
	}
	named := func(name string) (*profiles.Profile, error) {
		return profiles.Parse(name+".yaml", name, []byte("kind: snmp\n"+sources[name]), map[string]profiles.Check{Kind: Check})
	}
	vendor, err := named("vendor")
	if err != nil {
		t.Fatal(err)
	}
	made, err := newPlan([]*profiles.Profile{vendor}, named)
	if err != nil {
		t.Fatal(err)
	}
	if want := `{"tables":[{"name":"fans","values":["level"]},{"name":"tanks"}]}`; made.schema.Layout != want {
		t.Errorf("got %s, want %s", made.schema.Layout, want)
	}
}
