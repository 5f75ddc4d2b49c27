package http

import (
	"context"
	"crypto/md5"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// sendAuthenticated sends a request, and repeats it once if the device's own server answers with a
// digest challenge, as cameras and management cards do.
func (x *exchange) sendAuthenticated(ctx context.Context, target *url.URL, method, body string) (*http.Response, func(), error) {
	o := &x.device.options
	response, done, err := x.send(ctx, target, method, body)
	challenged := err == nil && response.StatusCode == http.StatusUnauthorized
	mayAuthenticate := challenged && o.username != "" && sameOrigin(target, o.url)
	if !mayAuthenticate || o.isExpected(response.StatusCode) {
		return response, done, err
	}
	for _, challenge := range response.Header.Values("WWW-Authenticate") {
		if x.authorization = digest(challenge, o.username, o.password, method, target.RequestURI(), rand.Text()); x.authorization != "" {
			_ = response.Body.Close()
			done()
			return x.send(ctx, target, method, body)
		}
	}
	return response, done, nil
}

var (
	challengeParameter = regexp.MustCompile(`([\w-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s,]*))`)
	quotedPair         = regexp.MustCompile(`\\(.)`)
	quoter             = strings.NewReplacer(`\`, `\\`, `"`, `\"`)
)

// digest is the Authorization header that answers a challenge (RFC 7616, with MD5 or SHA-256 and
// qop=auth, or RFC 2069 without qop); empty for any other challenge.
func digest(challenge, user, password, method, uri, clientNonce string) string {
	scheme, rest, _ := strings.Cut(challenge, " ")
	p := map[string]string{}
	for _, m := range challengeParameter.FindAllStringSubmatch(rest, -1) {
		if name := strings.ToLower(m[1]); p[name] == "" {
			p[name] = quotedPair.ReplaceAllString(m[2], "$1") + m[3]
		}
	}
	algorithm := strings.ToUpper(p["algorithm"])
	offersAuth := slices.Contains(strings.Split(strings.ReplaceAll(p["qop"], " ", ""), ","), "auth")
	knownAlgorithm := slices.Contains([]string{"", "MD5", "SHA-256"}, algorithm)
	knownQOP := p["qop"] == "" || offersAuth
	if !strings.EqualFold(scheme, "Digest") || !knownAlgorithm || !knownQOP {
		return ""
	}
	hash := func(parts ...string) string {
		text := []byte(strings.Join(parts, ":"))
		if algorithm == "SHA-256" {
			return fmt.Sprintf("%x", sha256.Sum256(text))
		}
		return fmt.Sprintf("%x", md5.Sum(text))
	}
	quoted := func(name, value string) string { return name + `="` + quoter.Replace(value) + `"` }
	fields := []string{quoted("username", user), quoted("realm", p["realm"]), quoted("nonce", p["nonce"]), quoted("uri", uri)}
	nonces := p["nonce"]
	if offersAuth {
		nonces += ":00000001:" + clientNonce + ":auth"
		fields = append(fields, "qop=auth", "nc=00000001", quoted("cnonce", clientNonce))
	}
	fields = append(fields, quoted("response", hash(hash(user, p["realm"], password), nonces, hash(method, uri))))
	if algorithm != "" {
		fields = append(fields, "algorithm="+algorithm)
	}
	if opaque, given := p["opaque"]; given {
		fields = append(fields, quoted("opaque", opaque))
	}
	return "Digest " + strings.Join(fields, ", ")
}
