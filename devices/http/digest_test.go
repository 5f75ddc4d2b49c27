package http

import (
	"strings"
	"testing"
)

// TestDigestExamples checks the responses against the examples of RFC 7616, 3.9.1.
func TestDigestExamples(t *testing.T) {
	for algorithm, want := range map[string]string{
		"MD5":     "8ca523f5e9506fed4657c9700eebdbec",
		"SHA-256": "753927fa0e85d155564e2e272a28d1802ca10daf4496794697cf8db5856cb6c1",
	} {
		challenge := `Digest realm="http-auth@example.org", qop="auth, auth-int", algorithm=` + algorithm + `, nonce="7ypf/xlj9XXwfDPEoM4URrv/xwf94BcCAzFZH4GiTo0v"`
		got := digest(challenge, "Mufasa", "Circle of Life", "GET", "/dir/index.html", "f2/wE4q74E6zIJEtWaHKaf5wv/H5QzzpXusqGemxURZJ")
		if !strings.Contains(got, `response="`+want+`"`) {
			t.Errorf("%s: %s", algorithm, got)
		}
	}
}

// FuzzDigest: no challenge makes the driver panic or send the password.
func FuzzDigest(f *testing.F) {
	f.Add(`Digest realm="a\"b", nonce=1, opaque=""`)
	f.Add(`Basic realm="x"`)
	f.Fuzz(func(t *testing.T, challenge string) {
		const password = "correct horse battery staple"
		if got := digest(challenge, "user", password, "GET", "/", "1"); strings.Contains(got, password) && !strings.Contains(challenge, "horse") {
			t.Errorf("the password is in %s", got)
		}
	})
}
