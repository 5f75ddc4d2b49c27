package snmp

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/testing/needs"
	"banyan/model"
)

// entity is a row of entPhysicalTable.
func entity(index, within, class, name, serial, software string) string {
	return strings.ReplaceAll("@4.#="+within+"; @5.#="+class+"; @13.#="+name+"; @11.#="+serial+"; @10.#="+software, "#", index) + "; "
}

func withEntities(objects string) string {
	return strings.TrimSuffix(strings.ReplaceAll(objects, "@", "M.47.1.1.1.1."), "; ")
}

// nameplateOf shows a device's model, serial number and version; one that is bad, by its reason.
func nameplateOf(record *devicetest.Recorder) string {
	var texts []string
	for _, field := range nameplate {
		s := record.Named(field.Name)
		if s.Quality == model.QualityGood {
			texts = append(texts, s.Value.String())
		} else {
			texts = append(texts, s.Quality.Reason.String())
		}
	}
	return strings.Join(texts, ", ")
}

var nameplateProfiles = map[string]string{
	"generic-snmp": "kind: snmp",
	"maker": `
kind: snmp
match: {has: [1.3.6.1.4.1.9.1], priority: 2}
points:
  model: {oid: 1.3.6.1.4.1.9.1.1.0, as: text}
  software_version: {oid: 1.3.6.1.4.1.9.1.2.0, type: string, preprocess: [{regex: 'Version (\S+)', output: '\1'}]}`,
	"standard": `
kind: snmp
match: {has: [1.3.6.1.4.1.9.2]}
points:
  model: {oid: 1.3.6.1.4.1.9.2.1.0, as: text}`,
	"numbered": `
kind: snmp
match: {has: [1.3.6.1.4.1.9.3]}
points:
  model: {oid: 1.3.6.1.4.1.9.3.1.0, type: int64}`,
}

func TestNameplate(t *testing.T) {
	t.Parallel()
	profiles := library(t, nameplateProfiles)
	fan, box := entity("1", "2", "7", "FAN-1", "F1", "f1"), entity("2", "0", "3", "C9300", "FOC1", "v17")
	const none = "not-supported, not-supported, not-supported"
	for name, c := range map[string]struct{ objects, want string }{
		"nothing":                     {"E.1.0=1", none},
		"the chassis":                 {fan + box, "C9300, FOC1, v17"},
		"the first member of a stack": {entity("1", "0", "11", "", "", "") + entity("1000", "1", "3", "A", "S1", "") + entity("2000", "1", "3", "B", "S2", "v2"), "A, S1, not-supported"},
		"only parts":                  {entity("1", "0", "9", "SFP", "X1", "v1"), none},
		"a root of an unknown class":  {fan + entity("2", "0", "2", "R640", "T1", ""), "R640, T1, not-supported"},
		"two roots":                   {entity("1", "0", "2", "A", "S1", "") + entity("2", "0", "2", "B", "S2", ""), none},
		"the best profile":            {box + "E.9.1.1.0= Mine  ; E.9.1.2.0=OS Version 4.2 x; E.9.2.1.0=Other", "Mine, FOC1, 4.2"},
		"the next profile":            {box + "E.9.1.1.0=; E.9.1.2.0=no number; E.9.2.1.0=Other", "Other, FOC1, v17"},
		"placeholders":                {entity("1", "0", "3", "N/A", "To Be Filled By O.E.M.", "-") + "E.9.1.1.0=unknown", none},
		"a point of another type":     {box + "E.9.3.1.0=7", "7, FOC1, v17"},
	} {
		t.Run(name, func(t *testing.T) {
			w := automatic(t, profiles, withEntities(c.objects))
			if got := nameplateOf(w.record); got != c.want {
				t.Errorf("got %q, expected %q", got, c.want)
			}
			if s := w.record.Named("problems"); s.Value.Text() != "" {
				t.Errorf("problems: %s", s.Value)
			}
		})
	}
}

func TestTheChassisIsReadRarely(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	a := newAgent(t, append(system("any", "1.3.6.1.4.1.99999.1", 500_000), objectsOf(withEntities(entity("1", "0", "3", "A", "S1", "v1")))...)...)
	var ahead atomic.Int64
	now := func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	m := manage(t, stepping{Driver{Profiles: library(t, nameplateProfiles)}, now}, devices.Settings{"address": model.String(a.address())})
	m.pollNow()
	for _, step := range []struct {
		version string
		passes  time.Duration
		uptime  uint32
		want    string
	}{
		{"v2", time.Minute, 506_000, "v1"},
		{"v2", staticFor, 566_000, "v2"},
		{"v3", time.Minute, 100, "v3"},
	} {
		a.put(text(string(oidEntity[1:])+".10.1", step.version), timeticks("1.3.6.1.2.1.1.3.0", step.uptime))
		ahead.Add(int64(step.passes))
		m.routine()
		if got := nameplateOf(m.Recorder); got != "A, S1, "+step.want {
			t.Errorf("with %s on the device: got %q, expected %s", step.version, got, step.want)
		}
	}
}
