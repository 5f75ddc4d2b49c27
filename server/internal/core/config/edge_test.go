package config

import (
	"strings"
	"testing"
)

func TestProxiesAndACMEInTheFile(t *testing.T) {
	const acme = "directory: 'https://ca.test/dir', hosts: [a.test, B.test], accept_terms: true"
	parse := func(api string) (File, error) {
		return ParseFile("f.yaml", []byte("name: a\ndata: d\napi: {"+api+"}\n"))
	}
	f, err := parse("trusted_proxies: [127.0.0.1, '::1, 10.1.2.3/16'], acme: {" + acme + "}")
	if err != nil || f.TrustedProxies != "127.0.0.1,::1,10.1.2.3/16" || f.ACME.Hosts != "a.test,B.test" {
		t.Fatalf("%+v, %v", f, err)
	}
	for api, want := range map[string]string{
		"trusted_proxies: [nginx]":                          `3:25: "nginx" is neither`,
		"trusted_proxies: '10.0.0.1:80'":                    "is neither",
		"trusted_proxies: [0.0.0.0/0]":                      "every client",
		"trusted_proxies: {a: b}":                           "trusted_proxies is a list",
		"acme: {hosts: a.test, accept_terms: true}":         "directory must be",
		"acme: {directory: 'http://ca.test'}":               "directory must be",
		"acme: {directory: 'https://ca.test'}":              "at least one host",
		"acme: {directory: 'https://ca.test', hosts: a.de}": "accept_terms",
		"acme: {accept_terms: perhaps}":                     "true or false",
		"acme: {hosts: '*.a.test'}":                         "not a DNS name",
		"acme: {hosts: 10.0.0.1}":                           "not a DNS name",
		"acme: {" + acme + ", eab_key_id: k}":               "set both",
		"certificate: a, key: b, acme: {" + acme + "}":      "use one of them",
	} {
		if _, err := parse(api); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", api, err, want)
		}
	}
}
