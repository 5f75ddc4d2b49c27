package devices

import (
	"net"
	"net/netip"
	"strconv"
	"strings"
)

// Endpoint is where a device listens.
type Endpoint struct {
	Host string // a name or an address, without brackets
	Port uint16
}

// String is "host:port", with brackets around an IPv6 address.
func (e Endpoint) String() string { return net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port))) }

// ParseEndpoint parses the setting called name: "host:port", or "host" if there is a default port.
// defaultPort is 0 if there is none.
func ParseEndpoint(name, text string, defaultPort uint16) (Endpoint, error) {
	if text == "" {
		return Endpoint{}, BadSetting(name, "it is missing: give a host and a port, like 192.0.2.1:80 or [2001:db8::1]:80")
	}
	if defaultPort != 0 {
		if at, err := netip.ParseAddr(strings.Trim(text, "[]")); err == nil {
			return Endpoint{Host: at.String(), Port: defaultPort}, CheckHost(name, at.String())
		}
		if !strings.Contains(text, ":") {
			return Endpoint{Host: text, Port: defaultPort}, CheckHost(name, text)
		}
	}
	host, digits, err := net.SplitHostPort(text)
	if err != nil {
		return Endpoint{}, BadSetting(name, "%q is not a host with a port, like 192.0.2.1:80 or [2001:db8::1]:80", text)
	}
	port, err := strconv.ParseUint(digits, 10, 16)
	if err != nil || port == 0 {
		return Endpoint{}, BadSetting(name, "%q is not a port: use a whole number from 1 to 65535", digits)
	}
	return Endpoint{Host: host, Port: uint16(port)}, CheckHost(name, host)
}

// CheckHost checks that the setting called name is a valid host name or IP address.
func CheckHost(name, host string) error {
	if host == "" {
		return BadSetting(name, "the host is missing")
	}
	named := host
	if at, err := netip.ParseAddr(host); err == nil {
		named = at.Zone() // an interface name, which netip does not validate
	}
	invalid := func(r rune) bool {
		letter := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
		digit := r >= '0' && r <= '9'
		punctuation := r == '-' || r == '_' || r == '.'
		return !letter && !digit && !punctuation
	}
	if len(named) > 253 || strings.ContainsFunc(named, invalid) || strings.HasPrefix(host, "-") {
		return BadSetting(name, "%q is neither the name nor the address of a host", host)
	}
	return nil
}

// AddressSettings say where a device is. The first one that is set counts.
var AddressSettings = []string{"address", "host", "url", "server"}

// HostsIn returns the host and port of a URL, and any other address as it is.
func HostsIn(address string) string {
	_, rest, isURL := strings.Cut(address, "://")
	if !isURL {
		return address
	}
	authority := rest[:strings.IndexAny(rest+"/", "/?#")]
	return authority[strings.LastIndexByte(authority, '@')+1:]
}

// CheckNewAddress refuses a mistyped IP address, such as 127.0.0.300, in a list of hosts, endpoints or
// URLs. A host name never ends in a number (RFC 1123, section 2.1). Drivers do not check this, because
// some resolvers accept forms like 127.1, and a stored device must keep working.
func CheckNewAddress(name, text string) error {
	for host := range strings.FieldsSeq(strings.ReplaceAll(HostsIn(text), ",", " ")) {
		if bare, _, err := net.SplitHostPort(host); err == nil {
			host = bare
		}
		labels := strings.Split(strings.TrimSuffix(host, "."), ".")
		last := labels[len(labels)-1]
		endsInNumber := last != "" && strings.Trim(last, "0123456789") == ""
		if _, err := netip.ParseAddr(host); err != nil && endsInNumber {
			return BadSetting(name, "%.100q is not a valid IP address, and a host name cannot end in a number", host)
		}
	}
	return nil
}
