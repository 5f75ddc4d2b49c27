package mqtt

import (
	"fmt"
	"strings"
	"testing"

	"banyan/devices/internal/mapping"
	"banyan/model"
)

func TestPlaces(t *testing.T) {
	for topic, want := range map[string]string{
		"hall/pump":                "topics/hall/pump operate",
		"hall/pump/set":            "topics/hall/pump configure",
		"set":                      "topics/set operate",
		"a-b":                      "topics/a-b operate",
		"a b":                      "topics/a-b-" + hashOf("a b", 0) + " operate",
		"/..":                      "topics/unnamed-" + hashOf("", 0) + "/unnamed-" + hashOf("..", 0) + " operate",
		"spBv1.0/G/NDATA/E":        "sparkplug/G/E/node operate",
		"spBv1.0/G/DDATA/E/Pump 1": "sparkplug/G/E/devices/Pump-1 operate",
		"spBv1.0/G/DCMD/E/D":       "sparkplug/G/E/devices/D configure",
		"spBv1.0/G/NDEATH/E/D":     "sparkplug/G/E/devices/D configure",
		"spBv1.0/STATE/host":       "sparkplug configure",
		"a/+":                      "",
		strings.Repeat("a/", 32):   "",
	} {
		got := ""
		if p, err := new(Mapping).Place(topic); err == nil {
			got = strings.Join(p.Segments, "/") + " " + p.Need.String()
		}
		if got != want {
			t.Errorf("%s is at %q, want %q", topic, got, want)
		}
	}
}

func fieldsOf(fields []jsonField) map[string]string {
	all := map[string]string{}
	for _, f := range fields {
		all[string(f.pointer)] = f.value.Type().String() + " " + f.value.String()
	}
	return all
}

// decodeFields takes the fast path if it can, and anyFields never does.
func decodeFields(payload []byte, fields []jsonField) ([]jsonField, bool) {
	if flat, ok := flatFields(payload, fields); ok {
		return flat, true
	}
	return anyFields(payload, fields)
}

func anyFields(payload []byte, fields []jsonField) ([]jsonField, bool) {
	found, err := mapping.Format{}.Discover(&mapping.Content{Payload: payload})
	return appendFields(fields, found), err == nil
}

func TestDecodeFields(t *testing.T) {
	for payload, want := range map[string]string{
		`21,5`:                         "map[:float64 21.5]",
		"\uFEFFTrue\r\n":               "map[:bool true]",
		`"on"`:                         "map[:string on]",
		`{"a":1, "b": -0.5}`:           "map[a:float64 1 b:float64 -0.5]",
		`{'a': {"b/c": [1]}, d: 1e3,}`: "map[a/b~1c:string [1] d:float64 1000]",
		`{"id":9007199254740993}`:      "map[id:string 9007199254740993]",
		`{"a":`:                        "",
		"\x01\x00\xff":                 "",
	} {
		got := ""
		if fields, ok := decodeFields([]byte(payload), nil); ok {
			got = fmt.Sprint(fieldsOf(fields))
		}
		if got != want {
			t.Errorf("%q gives %q, want %q", payload, got, want)
		}
	}
	if fields, _ := decodeFields([]byte(`{"t":nan}`), nil); len(fields) != 1 {
		t.Errorf("nan gives %v", fields)
	} else if _, quality := fields[0].as(model.TypeFloat64); quality.Level != model.Bad {
		t.Errorf("nan is %v", quality)
	}
}

// The fast path must agree with the general one.
func FuzzDecodeFields(f *testing.F) {
	for _, seed := range []string{`{"a":1,"b": -2.5}`, `{"a":01}`, `{"a,b":1}`, `{"a":1,"a":2}`, `{"a":-0}`, `{}`, `7`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, payload []byte) {
		got, _ := decodeFields(payload, nil)
		want, _ := anyFields(payload, nil)
		if fmt.Sprint(fieldsOf(got)) != fmt.Sprint(fieldsOf(want)) {
			t.Errorf("%q gives %v, want %v", payload, fieldsOf(got), fieldsOf(want))
		}
	})
}
