package devicehub

import (
	"context"
	"errors"
	"strings"
	"testing"

	"banyan/devices"
	"banyan/model"
)

func TestScanTargets(t *testing.T) {
	for list, want := range map[string]string{
		"192.0.2.0/30, 192.0.2.2\n192.0.2.7-192.0.2.8": "192.0.2.1 192.0.2.2! 192.0.2.7 192.0.2.8",
		"web-1,web-1,h:22,\r\n192.0.2.1/up 192.0.2.1/": "web-1! h:22! 192.0.2.1/up! 192.0.2.1/!",
		"https://h/a,b?c=d,e,http://h,i 2001:DB8::1":   "https://h/a,b?c=d,e! http://h! i! 2001:db8::1!",

		" , ":                       "give a subnet",
		"h 192.0.2.1-9":             "entry 2 of the list",
		"192.0.2.0/33":              "not a subnet",
		"224.0.0.1":                 "not the address of a single machine",
		"h,i https://u:hunter@h/":   "entry 3 of the list",
		"10.0.0.0/20 10.1.0.0/24 h": "more than 4096",
	} {
		targets, err := parseTargets(list)
		var got []string
		for _, one := range targets {
			got = append(got, one.text+map[bool]string{true: "!"}[one.listed])
		}
		isRefusal := model.KindOf(err) == model.KindInvalid && strings.Contains(err.Error(), want) && !strings.Contains(err.Error(), "hunter")
		if strings.Join(got, " ") != want && !isRefusal {
			t.Errorf("%q: got %v, %v; want %s", list, got, err, want)
		}
	}
}

// TestOnlyKnownComputersAreAskedOnPrintPorts: a port that is not named drops packets, as behind a firewall.
func TestOnlyKnownComputersAreAskedOnPrintPorts(t *testing.T) {
	for host, want := range map[string]bool{
		"515:closed 631:closed":              true,
		"9100:open 22:open":                  true,
		"9100:open 3389:open":                true,
		"snmp:linux":                         true,
		"515:closed 631:open 22:open":        true, // a computer with CUPS
		"9100:open":                          false,
		"9100:open 515:closed":               false,
		"515:open 631:closed 22:open":        false,
		"515:closed 631:open":                false,
		"515:closed 631:open snmp:generic":   false,
		"515:closed 631:closed snmp:printer": false,
	} {
		services := map[string]string{}
		for service := range strings.FieldsSeq(host) {
			port, state, _ := strings.Cut(service, ":")
			services[port] = state
		}

		at := parsedAddress{Endpoint: devices.Endpoint{Host: "h"}}
		asked := false
		pollCandidates(t.Context(), &printerTest{at: at, strict: true}, at.candidates(nil), func(_ context.Context, c *candidate) {
			if c.address == "http://h:9100/metrics" {
				asked = true
			}
			switch state := services[strings.TrimPrefix(c.address, "h:")]; {
			case c.kind == "snmp" && services["snmp"] != "":
				c.trial = devices.Trial{Good: 1, Profiles: []string{services["snmp"]}}
			case state == "open":
				c.trial.Good = 1
			case state == "closed":
				c.err = errors.New("refused: nothing listens there")
			default:
				c.err = errors.New("no answer in time")
			}
		})
		if asked != want {
			t.Errorf("%s: asked is %v", host, asked)
		}
	}
}

// FuzzScanTargets: a list is refused, or has a limited number of targets that all name a host.
func FuzzScanTargets(f *testing.F) {
	for _, seed := range []string{"192.0.2.0/30,h:8", "192.0.2.1-192.0.2.3\nhttp://h/a,b", "2001:db8::/126"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, list string) {
		targets, _ := parseTargets(list)
		if len(targets) > devices.MaxAddresses {
			t.Errorf("%q has %d targets", list, len(targets))
		}
		for _, one := range targets {
			if one.Host == "" {
				t.Errorf("%q has a target without a host", list)
			}
		}
	})
}
