package dialing

import (
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"banyan/model"
	"banyan/peering"
)

// None is the proxy setting for a direct connection, regardless of the environment.
const None = "none"

// proxy is the proxy chosen for an address.
type proxy struct {
	address        string // HOST:PORT
	host           string
	secured        bool // reached over TLS
	user           string
	password       string // never shown in errors
	hasCredentials bool   // credentials are configured
}

// String returns the proxy's URL without credentials.
func (p *proxy) String() string {
	if p.secured {
		return "https://" + p.address
	}
	return "http://" + p.address
}

// CheckProxy validates a link's proxy setting: empty, none, http://HOST:PORT or https://HOST:PORT.
func CheckProxy(text string) error {
	if text == "" || text == None {
		return nil
	}
	_, err := parseProxy(text, false)
	return err
}

// CheckUser rejects a user name that Basic authentication cannot carry.
func CheckUser(name string) error {
	if strings.Contains(name, ":") {
		return model.Errorf(model.KindInvalid, "a proxy user name cannot contain a colon")
	}
	return nil
}

// parseProxy parses a proxy URL. Errors do not quote it, since it may contain a password.
func parseProxy(text string, mayHoldPassword bool) (*proxy, error) {
	const remedy = "write http://HOST:PORT, https://HOST:PORT or none"
	u, err := url.Parse(text)
	hasHost := err == nil && u.Host != "" && u.Hostname() != ""
	if !hasHost || len(text) > 1024 {
		return nil, &model.Error{Kind: model.KindInvalid, Detail: "invalid proxy URL", Remedy: remedy}
	}
	hasPath := u.Path != "" && u.Path != "/"
	switch {
	case u.Scheme != "http" && u.Scheme != "https":
		return nil, &model.Error{Kind: model.KindInvalid, Detail: "the proxy scheme " + u.Scheme + " is not supported", Remedy: remedy}
	case u.User != nil && !mayHoldPassword:
		return nil, &model.Error{Kind: model.KindInvalid, Detail: "the proxy URL must not contain a user name or password, since everyone who can see the link can read it", Remedy: "give proxy_user and proxy_password"}
	case hasPath || u.RawQuery != "" || u.Fragment != "":
		return nil, &model.Error{Kind: model.KindInvalid, Detail: "a proxy URL must not have a path", Remedy: remedy}
	}
	p := &proxy{host: u.Hostname(), secured: u.Scheme == "https"}
	port := u.Port()
	if port == "" {
		port = "80"
		if p.secured {
			port = "443"
		}
	}
	p.address = net.JoinHostPort(p.host, port)
	if u.User != nil {
		p.hasCredentials, p.user = true, u.User.Username()
		p.password, _ = u.User.Password()
	}
	return p, nil
}

// proxyOf returns the proxy for an address, or nil. The link's setting overrides the environment.
func (d *Dialer) proxyOf(address string, setting peering.Proxy) (*proxy, error) {
	if setting.URL == None {
		return nil, nil
	}
	if setting.URL != "" {
		p, err := parseProxy(setting.URL, false)
		if err != nil {
			return nil, err
		}
		if hasZone(address) {
			return nil, &model.Error{Kind: model.KindInvalid, Detail: "an address with a zone is link-local, so no proxy can reach it", Remedy: "set proxy to none"}
		}
		p.hasCredentials = setting.User != ""
		p.user = setting.User
		p.password = setting.Password
		return p, nil
	}
	if hasZone(address) {
		return nil, nil
	}
	found, err := d.cfg.Environment(&http.Request{URL: &url.URL{Scheme: "https", Host: address}})
	if err != nil || found == nil {
		return nil, environmentError(err)
	}
	p, err := parseProxy(found.String(), true)
	return p, environmentError(err)
}

// environmentError blames the environment for a bad proxy. It drops the cause, whose text may
// contain a password.
func environmentError(err error) error {
	if err == nil {
		return nil
	}
	return &model.Error{Kind: model.KindInvalid, Detail: "HTTPS_PROXY in the node's environment is not a valid proxy URL", Remedy: "correct it, or set the link's proxy, which overrides it"}
}

func hasZone(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Zone() != "" || strings.Contains(host, "%")
}
