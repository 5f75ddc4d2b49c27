package sso

import (
	"testing"

	"github.com/go-ldap/ldap/v3"
)

func FuzzParseServers(f *testing.F) {
	for _, seed := range []string{"ldaps://a.test ldap://[::1]:389/", "ldaps://a:b@c.test", "ldap://", "http://a.test"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		servers, _ := parseServers(text)
		for _, u := range servers {
			if defaultPorts[u.Scheme] == "" || u.Hostname() == "" || u.User != nil {
				t.Errorf("%q gives the server %s", text, u)
			}
		}
	})
}

func FuzzNameStaysTextInAFilter(f *testing.F) {
	for _, seed := range []string{"ann", "*", "a*", "x)(uid=ann", `\61nn`, "{dn}", "zoë\xff"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, name string) {
		filter, err := ldap.CompileFilter(fillFilter("(uid={name})", name, "cn=other"))
		if err != nil || filter.Tag != ldap.FilterEqualityMatch || filter.Children[1].Data.String() != name {
			t.Errorf("%q is not compared as it is: %v", name, err)
		}
	})
}
