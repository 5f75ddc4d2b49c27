package devicehub

import (
	"context"
	"errors"
	"maps"
	"net/url"
	"strings"
	"testing"

	"banyan/devices"
	"banyan/model"
)

// TestCandidates polls a made-up host, whose services work, fail after answering, or have a profile.
func TestCandidates(t *testing.T) {
	const exporter = "prometheus http://h:9100/metrics"
	for _, c := range []struct {
		address  string
		services map[string]string
		want     string
	}{
		{"h", nil, ""},
		{" h ", map[string]string{"ping h": "ok", "snmp h": "ok", exporter: "ok"}, exporter + ", snmp h, ping h"},
		{"h", map[string]string{"prometheus http://h:9182/metrics": "ok"}, "prometheus http://h:9182/metrics"},
		{"h", map[string]string{"snmp1 h": "ok"}, "snmp1 h"},
		{"h", map[string]string{"snmp h": "printer", exporter: "untouched"}, "snmp h"},
		{"h", map[string]string{"tcp h:515": "ok", exporter: "untouched"}, ""},
		{"h", map[string]string{"http https://h/": "ok", "http http://h/": "untouched"}, "http https://h/"},
		{"h", map[string]string{"http https://h/": "fails", "http http://h/": "ok"}, "http http://h/"},
		{"h:8", map[string]string{"http https://h:8/": "fails", "http http://h:8/": "fails", "tcp h:8": "ok"}, "http https://h:8/, tcp h:8"},
		{"h:8", map[string]string{"snmp h:8": "ok", "ping h": "untouched", exporter: "untouched"}, "snmp h:8"},
		{"h:8/up", map[string]string{"http http://h:8/up": "ok"}, "http http://h:8/up"},
		{"2001:db8::", map[string]string{"http https://[2001:db8::]/": "ok"}, "http https://[2001:db8::]/"},
		{"h/shop?a=http://b", map[string]string{"http https://h/shop?a=http://b": "ok", "snmp h": "untouched"}, "http https://h/shop?a=http://b"},
		{"http://h:9100", map[string]string{exporter: "node-exporter", "http http://h:9100": "ok"}, exporter + ", http http://h:9100"},
		{"http://h:9100", map[string]string{exporter: "ok", "http http://h:9100": "ok"}, "http http://h:9100, " + exporter},
	} {
		at, err := parseAddress(c.address)
		if err != nil {
			t.Fatal(err)
		}
		name := func(one *candidate) string { return one.kind + one.version + " " + one.address }
		all := at.candidates(nil)
		pollCandidates(t.Context(), &printerTest{at: at}, all, func(_ context.Context, one *candidate) {
			one.trial = devices.Trial{Good: 1, Values: map[string]model.Value{"series": model.Int64(1), "status": model.Int64(200)}}
			switch service := c.services[name(one)]; service {
			case "ok":
			case "":
				one.trial = devices.Trial{}
				one.err = errors.New("no answer")
			case "fails":
				one.err = errors.New("a wrong answer")
			case "untouched":
				t.Errorf("%s: %s was tried", c.address, name(one))
			default:
				one.trial.Profiles = []string{service}
			}
		})

		var got []string
		for _, one := range bestCandidates(at, all) {
			got = append(got, name(one))
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s with %v: got %q, want %s", c.address, c.services, got, c.want)
		}
	}
}

func TestBadAddresses(t *testing.T) {
	for address, want := range map[string]string{
		" ": "give a URL", "192.0.2.0/24": "subnet", "h:70000": "not a port", "h:0": "not a port", "a b": "neither the name", "a,b": "neither the name",
		"ftp://h/": "only http", "https://": "host is missing", "http://u:hunter@h/": "settings of their own", "u:hunter@h": "settings of their own",
	} {
		if _, err := parseAddress(address); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter") {
			t.Errorf("%q: got %v, want %q", address, err, want)
		}
	}
}

// FuzzAddress: every URL that would be tried has the host that was given, and no credentials.
func FuzzAddress(f *testing.F) {
	for _, seed := range []string{"h", "h:8", "[2001:db8::1]:8", "fe80::1%eth0", "http://h:9100", "h/a?b#c", "u:p@h"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		at, err := parseAddress(text)
		if err != nil {
			return
		}
		for _, c := range at.candidates(nil) {
			if addressSettings[c.kind] != "url" {
				continue
			}
			if u, err := url.Parse(c.address); err == nil && (u.Hostname() != at.Host || u.User != nil) {
				t.Errorf("%q leads to %s", text, c.address)
			}
		}
	})
}

func TestWellKnownPortExpectsItsService(t *testing.T) {
	for _, c := range []struct {
		address string
		hints   map[string]string
		healthy bool
		want    map[string]string
	}{
		{"h:25", nil, true, map[string]string{"expect_pattern": "^220[ -]"}},
		{"h:995", map[string]string{"ca": "x"}, true, map[string]string{"expect_pattern": `^\+OK`, "tls": "true"}},
		{"h:6379", nil, true, map[string]string{"send": "MULTI\nPING\nEXEC\nQUIT\n", "expect": "+PONG"}},
		{"h:25", nil, false, nil},
		{"h:25", map[string]string{"starttls": "smtp"}, true, nil},
		{"h:26", nil, true, nil},
	} {
		at, _ := parseAddress(c.address)
		all := at.candidates(c.hints)
		pollKinds(t.Context(), all, func(_ context.Context, one *candidate) {
			if one.kind == "tcp" && (c.healthy || one.service == nil) {
				one.trial.Good = 1
			}
		})

		got := bestCandidates(at, all)[0].settings()
		delete(got, "address")
		if !maps.Equal(got, c.want) {
			t.Errorf("%s with %v: got %q, want %q", c.address, c.hints, got, c.want)
		}
	}
}
