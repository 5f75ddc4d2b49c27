package config

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"regexp"
	"strings"

	"banyan/internal/text/yamlfile"
	"banyan/model"
)

// ACME says where the API gets a certificate from a certificate authority (RFC 8555). The zero
// value turns it off. There is no default directory: a node contacts only the authority it is given.
type ACME struct {
	Directory   string // URL
	Hosts       string // DNS names, separated by commas
	AcceptTerms bool   // the administrator agrees to the authority's terms of service
	Email       string // optional contact for the account
	CA          string // optional PEM file with the roots of the directory's own certificate
	// EABKeyID and EABKeyFile are an external account binding, for authorities that require one. The
	// file holds the HMAC key in base64url.
	EABKeyID, EABKeyFile string
}

func (a *ACME) section() field {
	return section(fields{
		"directory": text(&a.Directory), "hosts": list(&a.Hosts, checkHost), "email": text(&a.Email), "ca": text(&a.CA),
		"eab_key_id": text(&a.EABKeyID), "eab_key_file": text(&a.EABKeyFile),
		"accept_terms": func(r *yamlfile.Reader, e yamlfile.Entry) { a.AcceptTerms = r.Truth(e.Value, e.Name) },
	})
}

func (a *ACME) validate(own APIFiles) error {
	directory, err := url.Parse(a.Directory)
	problem := ""
	switch {
	case *a == ACME{}:
		return nil
	case own.Certificate != "":
		problem = "api.certificate is set too: use one of them"
	case err != nil || directory.Scheme != "https" || directory.Host == "":
		problem = "directory must be the https:// URL of the authority's ACME directory"
	case a.Hosts == "":
		problem = "hosts must name at least one host"
	case !a.AcceptTerms:
		problem = "read the authority's terms of service, and set accept_terms: true"
	case (a.EABKeyID == "") != (a.EABKeyFile == ""):
		problem = "set both eab_key_id and eab_key_file, or neither"
	default:
		return nil
	}
	return model.Errorf(model.KindInvalid, "api.acme: %s", problem)
}

var dnsName = regexp.MustCompile(`^(?i:[a-z0-9]([a-z0-9-]*[a-z0-9])?\.)*(?i:[a-z]([a-z0-9-]*[a-z0-9])?)$`)

func checkHost(host string) error {
	if !dnsName.MatchString(host) {
		return fmt.Errorf("%.80q is not a DNS name like banyan.example.org; wildcards, ports and addresses are not supported", host)
	}
	return nil
}

func checkProxy(entry string) error {
	_, err := ParseProxies(entry)
	return err
}

// ParseProxies reads addresses and networks, separated by commas.
func ParseProxies(entries string) ([]netip.Prefix, error) {
	var networks []netip.Prefix
	for _, entry := range splitEntries(entries) {
		network, err := netip.ParsePrefix(entry)
		if address, parseErr := netip.ParseAddr(entry); parseErr == nil {
			address = address.Unmap()
			network, err = address.Prefix(address.BitLen())
		}
		if err != nil || network.Addr().Is4In6() {
			return nil, fmt.Errorf("%.80q is neither an address nor a network like 10.1.0.0/16", entry)
		}
		if network.Bits() == 0 {
			return nil, errors.New(entry + " would let every client choose its own address: list the proxies only")
		}
		networks = append(networks, network.Masked())
	}
	return networks, nil
}

func splitEntries(entries string) []string {
	return strings.Fields(strings.ReplaceAll(entries, ",", " "))
}

// list reads a sequence of texts, or one text with commas, and joins the entries with commas.
func list(to *string, check func(string) error) field {
	return func(r *yamlfile.Reader, e yamlfile.Entry) {
		items, _ := r.List(e.Value, e.Name)
		var all []string
		for _, item := range items {
			entries, _ := r.Text(item, e.Name)
			for _, entry := range splitEntries(entries) {
				if err := check(entry); err != nil {
					r.Fault(yamlfile.MarkOf(item), "correct or remove it", err)
				}
				all = append(all, entry)
			}
		}
		*to = strings.Join(all, ",")
	}
}
