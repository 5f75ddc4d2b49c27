package inventory

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/tree"
)

type values map[string]model.Value

var core = model.MustPath("/devices/core")

// office returns a reader of a switch, for a user who may see everything but the hidden patterns.
func office(t testing.TB, hidden ...string) *Reader {
	t.Helper()
	all, count := tree.New(tree.Config{FirstChange: 1}), 0
	add := func(path, kind, url string, quality model.Quality, variables values) {
		schema := &model.Schema{Kind: kind, Settings: []model.Setting{{Name: "url", Type: model.TypeString}}}
		for _, name := range slices.Sorted(maps.Keys(variables)) {
			schema.Variables = append(schema.Variables, model.Variable{Name: name, Type: variables[name].Type(), Unit: "%"})
		}
		count++
		schema.Hash[0] = byte(count)
		puts := []tree.Put{{ID: model.ContextID{Epoch: model.Epoch{Ordinal: uint64(count)}}, Path: model.MustPath(path), Schema: schema, Settings: []model.Value{model.String(url)}}}
		all.Apply(puts, nil)
		batch := &tree.Batch{}
		for i, v := range schema.Variables {
			batch.Add(puts[0].Slots.First+tree.Slot(i), model.Sample{Value: variables[v.Name], Quality: quality})
		}
		all.Publish(batch)
	}
	text, good := model.String, model.QualityGood
	add("/devices/core", "device", "https://me:hunter2@[2001:db8::1]:8443/?key=k3y", model.Quality{Level: model.Bad, Reason: model.ReasonNoReply}, values{
		"name": text("sw-10.9.9.12"), "description": text("Switch OS\r\nCopyright"), "bridge_address": text("00:1b:2c:0d:0e:00"),
		"a": model.Float64(1), "b": model.Float64(2), "cpu_percent": model.Float64(58), "temperature": model.Float64(math.NaN()), "latency": model.Duration(time.Second / 2),
	})
	add("/devices/core/interfaces/gi1", "row", "", good, values{"hardware_address": text("00:1b:2c:0d:0e:0f"), "name": text("uplink")})
	add("/devices/core/addresses/a", "row", "", good, values{"address": text("10.0.0.12")})
	add("/devices/core/ipv6_addresses/a", "row", "", good, values{"address": text("2001:db8:7::c")})
	add("/devices/core/peers/a", "row", "", good, values{"address": text("192.0.2.7")})
	add("/devices/core/modules/a", "row", "", good, values{"class": text("module"), "model": text("SFP-10G"), "serial_number": text("FAN77")})
	add("/devices/core/modules/b", "row", "", good, values{"class": text("chassis"), "model": text("WS-C3560"), "serial_number": text("FOC1408"), "software": text("15.0(2)SE")})
	add("/devices/core/modules/c", "row", "", good, values{"class": text("chassis"), "model": text("WS-C3750"), "serial_number": text("FOC9999")})
	add("/devices/core/member", "device", "", good, values{"serial_number": text("OTHER1")})
	add("/devices/core/member/modules/a", "row", "", good, values{"serial_number": text("OTHER2")})
	inDays := func(days time.Duration) model.Value { return model.Instant(model.Time(days * 24 * time.Hour)) }
	add("/devices/shop", "device", "", good, values{
		"certificate_days_left": model.Float64(90), "certificate_not_after": inDays(90), "certificate_first_expiry": inDays(3),
	})

	var rules []access.Rule
	for _, pattern := range hidden {
		rules = append(rules, access.Rule{Pattern: model.MustPattern(pattern), Right: model.RightNone})
	}
	policy, err := access.NewPolicy(append(rules, access.Rule{Pattern: model.MustPattern("/**"), Right: model.RightView}))
	if err != nil {
		t.Fatal(err)
	}
	decider, err := access.New(access.Config{Node: "hq", People: map[string]*access.Policy{"alice": policy}})
	if err != nil {
		t.Fatal(err)
	}
	who := access.Principal{Chain: access.Chain{Person: access.Person{Name: "alice", Node: "hq"}}}
	return NewReader(all, decider, who, func(s *model.Schema) bool { return s.Kind == "device" })
}

// search returns the values that matched, or "none".
func search(r *Reader, text string) string {
	matches, all := r.Match(core, ParseTerms(text))
	if !all {
		return "none"
	}
	var found []string
	for _, m := range matches {
		found = append(found, m.GetValue())
	}
	return strings.Join(found, " ")
}

func FuzzSearch(f *testing.F) {
	r := office(f)
	for want, texts := range map[string][]string{
		"":                   {"", "CORE"},
		"[2001:db8::1]:8443": {"2001:DB8:0:0::0001", "[2001:db8::1]", "2001:db8::/32", "2001:db8:", "[2001:db8::1]:8443"},
		"10.0.0.12":          {"10.0.0.12", "::ffff:10.0.0.12", "10.0.0.0/24", "10.0.", "core 10.0.0.12"},
		"00:1b:2c:0d:0e:00":  {"00:1b:2c", "001B2C"},
		"00:1b:2c:0d:0e:0f": {
			"00:1B:2C:0D:0E:0F", "00-1b-2c-0d-0e-0f", "001b.2c0d.0e0f", "001b-2c0d-0e0f", "001b2c-0d0e0f", "001b2c0d0e0f", "0:1b:2c:d:e:f",
			"core 00 1B 2C 0D 0E 0F", "0e:0f",
		},
		"FAN77 WS-C3560": {"fan77 c3560 ws-c35"},
		"sw-10.9.9.12":   {"10.9.9.12"},
		"none": {
			"10.0.0.1", "10.9.9.1", "0.9.9.12", "10.0.1.0/24", "2001:db8::11", "00:1b:2c:0d:0e:01", "01b2c0", "00.1b", // near misses
			"192.0.2.7", "other1", "other2", "uplink", // not the device's own
			"hunter2", "k3y", "core nowhere",
		},
	} {
		for _, text := range texts {
			if got := search(r, text); got != want {
				f.Errorf("%q found %q, want %q", text, got, want)
			}
			f.Add(text, want)
		}
	}
	f.Fuzz(func(_ *testing.T, text, value string) {
		for _, term := range ParseTerms(text) {
			for r := roleAddress; r <= roleName; r++ {
				term.matches(r, value)
			}
		}
	})
}

func TestSummaryCountsDaysToTheFirstExpiry(t *testing.T) {
	if got := office(t).Summary(model.MustPath("/devices/shop")).GetValues(); len(got) != 1 || got[0].GetValue() != 3 {
		t.Errorf("got %v, want 3 days", got)
	}
}

func TestSummary(t *testing.T) {
	s := office(t).Summary(core)
	got := []string{s.GetAddress(), s.GetModel(), s.GetSerialNumber(), s.GetSoftwareVersion(), s.GetDescription()}
	for _, v := range s.GetValues() {
		got = append(got, fmt.Sprint(v.GetName(), " ", v.GetValue(), v.GetUnit(), " ", v.GetQuality()))
	}
	want := []string{"[2001:db8::1]:8443", "WS-C3560", "FOC1408", "15.0(2)SE", "Switch OS", "cpu_percent 58% bad", "latency 0.5s bad", "a 1% bad"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestHiddenPartsAreNotSearched(t *testing.T) {
	open, hiding := office(t), office(t, "/devices/core/modules/*", "/devices/core/interfaces/gi1", "/devices/core/addresses/**")
	for _, text := range []string{"foc1408", "ws-c3560", "15.0(2)", "001b2c0d0e0f", "10.0.0.12", "10.0.0.0/8"} {
		if search(open, text) == "none" || search(hiding, text) != "none" {
			t.Errorf("%q finds %q, and %q where it is hidden", text, search(open, text), search(hiding, text))
		}
	}
	if s := hiding.Summary(core); s.GetModel() != "" || s.GetSerialNumber() != "" {
		t.Errorf("the summary shows hidden parts: %v", s)
	}
}

func TestFindsTheIPv6AddressOfAnInterface(t *testing.T) {
	if _, found := office(t).Match(core, ParseTerms("2001:DB8:7:0::c")); !found {
		t.Error("it is not found")
	}
}
