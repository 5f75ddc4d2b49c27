package signin

import (
	"testing"
	"time"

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

func TestLatinName(t *testing.T) {
	for name, want := range map[string]string{"Щукин.Пётр2": "shchukin.petr2", "ґалина": "galina", "山田": "user-2d711642", "zoë": "", "1042": ""} {
		if got := latinName(&entry{name: name, subject: "x"}); got != want {
			t.Errorf("%s becomes %q, want %q", name, got, want)
		}
	}
}

func TestIsInDomain(t *testing.T) {
	const dn = "CN=ann,DC=eu,DC=corp,DC=test"
	for domain, want := range map[string]bool{"dc=EU,dc=corp,dc=test": true, "DC=corp,DC=test": false, "": false} {
		if isInDomain(dn, domain) != want {
			t.Errorf("in %q: want %v", domain, want)
		}
	}
}

func TestSchedule(t *testing.T) {
	now := time.Now()
	for problem, want := range map[string]schedule{
		"":             {now.Add(checkEvery), now.Add(reviewEvery)},
		problemGroup:   {now.Add(checkEvery), now.Add(reviewEvery)},
		problemConnect: {check: now.Add(checkEvery)},
		problemReader:  {check: now.Add(retryReaderAfter)},
	} {
		next := schedule{}.after(now, problem)
		if next != want || next.after(now.Add(checkEvery), problem).review != want.review {
			t.Errorf("after %q: %v", problem, next)
		}
	}
}
