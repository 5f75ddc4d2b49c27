package promconfig

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"strings"

	"banyan/devices"
	"banyan/internal/text/secrettext"
	"banyan/internal/text/yamlfile"
)

// secret is a value that is given in place, or as the name of a file.
type secret struct{ text, file string }

func (s secret) given() bool { return s != secret{} }

func secretOf(s *section, key string) secret {
	found := secret{text: s.text(key)}
	if s.text(key+"_file") != "" {
		found.file = s.path(s.value(key + "_file"))
	}
	if found.text != "" && found.file != "" {
		s.Add(s.at(key), "remove one of them", "both %s and %[1]s_file are given", key)
	}
	return found
}

func (j *job) contentOf(s secret, at yamlfile.Mark) string {
	if s.file == "" {
		return s.text
	}

	content, err := j.converter.Open(s.file)
	if err != nil {
		j.refuse(at, "%s", err)
	}
	return strings.TrimSpace(string(content))
}

// httpAuth is the authentication and CA that both a scrape and an HTTP service discovery can have.
type httpAuth struct {
	user, ca        string
	password, token secret
	tokenType       string // empty for Bearer
}

func (j *job) authOf(s, tls *section) httpAuth {
	basic := s.section("basic_auth")
	authorization := s.section("authorization")
	bearer := secretOf(s, "bearer_token")
	credentials := secretOf(authorization, "credentials")
	c := httpAuth{
		user: j.contentOf(secretOf(basic, "username"), basic.start), password: secretOf(basic, "password"),
		token: cmp.Or(credentials, bearer), ca: j.certificates(tls, "ca"),
	}
	if kind := strings.TrimSpace(authorization.text("type")); !strings.EqualFold(kind, "Bearer") {
		c.tokenType = kind
	}
	basic.finish(referenceKeys)
	authorization.finish(referenceKeys)

	switch {
	case bearer.given() && credentials.given(), c.token.given() && len(basic.entries) > 0:
		s.Add(s.start, "keep one of them", "%s has more than one of basic_auth, authorization and bearer_token", s.what)
	case c.password.given() != (c.user != ""): // a name alone is usually an API key, which must not be printed
		j.refuse(basic.start, "basic_auth needs both a username and a password")
	}
	return c
}

func (j *job) setAuth(prefix string, c httpAuth) {
	j.set(prefix+"user", c.user)
	j.setSecret(prefix+"password", c.password)
	j.setSecret(prefix+"token", c.token)
	j.set(prefix+"ca", c.ca)
}

// scrapeCredentials converts authentication and TLS, and reports whether a secret is sent to targets.
func (j *job) scrapeCredentials() bool {
	tls := j.section.section("tls_config")
	c := j.authOf(j.section, tls)
	if c.tokenType != "" {
		j.refuse(j.at("authorization"), "the only type of authorization for scrapes is Bearer")
	}
	j.setAuth("", c)

	key := secretOf(tls, "key")
	if key.given() != secretOf(tls, "cert").given() {
		j.Add(tls.start, "give both", "tls_config has only one of a client certificate and its key")
	}
	j.set(devices.SettingClientCertificate, j.certificates(tls, "cert"))
	j.setSecret(devices.SettingClientKey, key)
	j.set(devices.SettingServerName, tls.text("server_name"))
	j.copyBool(tls, devices.SettingInsecureSkipVerify, false)
	tls.finish(tlsKeys, referenceKeys)

	return c.password.given() || c.token.given() || key.given()
}

// certificates returns only the certificates of a PEM text, since it may hold their key too.
func (j *job) certificates(tls *section, key string) string {
	text := j.contentOf(secretOf(tls, key), tls.at(key+"_file"))
	var all []byte
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		if _, err := x509.ParseCertificate(block.Bytes); err == nil {
			all = append(all, pem.EncodeToMemory(block)...)
		}
	}

	if all == nil && secretOf(tls, key).given() && len(j.refusals) == 0 {
		j.refuse(tls.at(key+"_file"), "the %s of tls_config has no PEM certificate", key)
	}
	return string(all)
}

// noteSecretIn warns if the text of a setting seems to contain a secret. The node masks it, but the
// settings file has it.
func (j *job) noteSecretIn(key, text string) {
	if len(secrettext.Place{Setting: key}.Secrets(text)) > 0 {
		j.note(j.at(key), "warning: %s seems to have a secret, which the node masks for viewers; keep the converted file private", key)
	}
}
