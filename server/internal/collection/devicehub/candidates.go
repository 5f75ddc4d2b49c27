package devicehub

import (
	"context"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"banyan/devices"
	"banyan/devices/tcp"
	"banyan/model"
)

// The ports that are tried, besides the default ones of SNMP and HTTP, for a host without a port.
const (
	portNodeExporter    = 9100
	portWindowsExporter = 9182
)

// addressSettings names the setting that holds the address, for each kind that can be proposed.
var addressSettings = map[string]string{"prometheus": "url", "http": "url", "snmp": "address", "tcp": "address", "ping": "host"}

// parsedAddress is an address as a user entered it. Its port is 0 if it has none, or is a URL.
type parsedAddress struct {
	devices.Endpoint
	url        *url.URL // nil unless it is a URL
	schemeless bool     // the URL was typed without a scheme
}

// parseAddress reads a URL, a host, or a host with a port.
func parseAddress(text string) (parsedAddress, error) {
	text = strings.TrimSpace(text)
	host, path, hasPath := strings.Cut(text, "/")
	_, isIP := addressIn(model.String(host))
	_, notNumber := strconv.Atoi(path)
	switch {
	case text == "":
		return parsedAddress{}, devices.BadSetting("address", "give a URL, a host name or an IP address")
	case isIP && notNumber == nil:
		return parsedAddress{}, devices.BadSetting("address", "it is a subnet: give one address, or scan it with %s", FunctionDiscover)
	case hasPath || strings.Contains(host, "@"):
		return parseURL(text)
	}

	e, err := devices.ParseEndpoint("address", text, 0)
	if err != nil {
		e, err = devices.ParseEndpoint("address", text, 1) // any default makes the port optional
		e.Port = 0
	}
	return parsedAddress{Endpoint: e}, err
}

// parseURL treats a URL without a scheme as HTTPS. As in browsers, HTTP is then tried second.
func parseURL(text string) (parsedAddress, error) {
	before, _, _ := strings.Cut(text, "/")
	schemeless := !strings.HasSuffix(before, ":")
	if schemeless {
		text = "https://" + text
	}

	u, err := url.Parse(text)
	switch {
	case err != nil:
		return parsedAddress{}, devices.BadSetting("address", "it is not a valid URL")
	case u.Scheme != "http" && u.Scheme != "https":
		return parsedAddress{}, devices.BadSetting("address", "only http and https URLs are tried: give a host and a port, or create the device with its kind")
	case u.User != nil:
		return parsedAddress{}, devices.BadSetting("address", "a user name and a password have settings of their own")
	}
	return parsedAddress{Endpoint: devices.Endpoint{Host: u.Hostname()}, url: u, schemeless: schemeless}, devices.CheckHost("address", u.Hostname())
}

func (a parsedAddress) withPort(port uint16) string {
	return devices.Endpoint{Host: a.Host, Port: port}.String()
}

func (a parsedAddress) asURL(scheme string, port uint16, path string) string {
	u := url.URL{Scheme: scheme, Host: strings.TrimSuffix(a.withPort(port), ":0"), Path: path}
	return u.String()
}

// candidate is a device that may be at an address, and the outcome of polling it.
type candidate struct {
	kind, address string
	version       string // of SNMP, unless it is the default
	mayPrint      bool   // a printer would print the request, so it waits for a printerTest
	withheld      bool   // it was not polled for that reason

	service devices.Settings // of a TCP port: what its usual service must answer

	trial devices.Trial
	err   error
}

// candidates returns what may be at the address, the most informative first.
func (a parsedAddress) candidates(hints map[string]string) []*candidate {
	var all []*candidate
	add := func(kind string, addresses ...string) {
		for _, address := range addresses {
			all = append(all, &candidate{kind: kind, address: address})
			if kind == "snmp" {
				all = append(all, &candidate{kind: kind, address: address, version: "1"})
			}
		}
	}

	switch {
	case a.url != nil:
		add("prometheus", a.url.String())
		if a.url.Port() != "" && strings.Trim(a.url.Path, "/") == "" {
			add("prometheus", a.url.JoinPath("metrics").String())
		}
		add("http", a.url.String())
		if a.schemeless {
			plain := *a.url
			plain.Scheme = "http"
			all = append(all, parsedAddress{Endpoint: a.Endpoint, url: &plain}.candidates(hints)...)
		}
	case a.Port != 0:
		add("prometheus", a.asURL("http", a.Port, "/metrics"), a.asURL("https", a.Port, "/metrics"))
		add("snmp", a.withPort(a.Port))
		add("http", a.asURL("https", a.Port, "/"), a.asURL("http", a.Port, "/"))
		if service := tcp.ServiceSettings(a.Port, hints); service != nil {
			all = append(all, &candidate{kind: "tcp", address: a.withPort(a.Port), service: service})
		}
		add("tcp", a.withPort(a.Port))
	default:
		add("prometheus", a.asURL("http", portNodeExporter, "/metrics"), a.asURL("http", portWindowsExporter, "/metrics"))
		all[0].mayPrint = true
		add("snmp", a.Host)
		add("http", a.asURL("https", 0, "/"), a.asURL("http", 0, "/"))
		add("ping", a.Host)
	}
	return all
}

// answered reports whether a device of the kind is there, even if its poll has failed.
func (c *candidate) answered() bool {
	has := func(variable string) bool { return !c.trial.Values[variable].IsNone() }
	switch c.kind {
	case "prometheus": // an empty page is a valid scrape
		return has("series") && c.trial.Values["series"].Int64() > 0
	case "http":
		return has("status") || has("certificate_not_after")
	case "snmp":
		return c.trial.Good > 0
	}
	return c.err == nil && c.trial.Good > 0
}

func (c *candidate) works() bool { return c.answered() && c.err == nil }

// pollFunc polls a candidate, and stores the outcome in it.
type pollFunc func(context.Context, *candidate)

// pollCandidates polls the candidates. Those that may print come last, and only if the host passes the test.
func pollCandidates(ctx context.Context, test *printerTest, all []*candidate, poll pollFunc) {
	var safe, risky []*candidate
	for _, c := range all {
		if c.mayPrint {
			risky = append(risky, c)
		} else {
			safe = append(safe, c)
		}
	}
	if len(risky) == 0 {
		pollKinds(ctx, safe, poll)
		return
	}

	var polls sync.WaitGroup
	polls.Go(func() { test.begin(ctx, poll) })
	pollKinds(ctx, safe, poll)
	polls.Wait()

	withheld, err := test.verdict(ctx, safe, poll)
	if err == nil {
		pollKinds(ctx, risky, poll)
		return
	}
	for _, c := range risky {
		c.withheld = withheld
		c.err = err
	}
}

// pollKinds polls the kinds in parallel, and the candidates of one kind in turn until one works.
func pollKinds(ctx context.Context, all []*candidate, poll pollFunc) {
	byKind := map[string][]*candidate{}
	for _, c := range all {
		byKind[c.kind] = append(byKind[c.kind], c)
	}

	var polls sync.WaitGroup
	for _, alternatives := range byKind {
		polls.Go(func() {
			for _, c := range alternatives {
				poll(ctx, c)
				if c.works() {
					return
				}
			}
		})
	}
	polls.Wait()
}

// bestCandidates returns one candidate for each kind that has answered, the best first.
func bestCandidates(at parsedAddress, all []*candidate) (best []*candidate) {
	for _, c := range all {
		same := slices.IndexFunc(best, func(other *candidate) bool { return other.kind == c.kind })
		switch {
		case !c.answered():
		case same < 0:
			best = append(best, c)
		case c.works() && !best[same].works():
			best[same] = c
		}
	}

	// The URL of a working website means the website, even if that has metrics too.
	if at.url != nil && len(best) == 2 {
		incidental := best[0].address != at.url.String() && len(best[0].trial.Profiles) == 0
		if incidental && best[1].works() {
			slices.Reverse(best)
		}
	}
	return best
}
