package opcua

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/internal/net/capool"

	"github.com/gopcua/opcua/ua"
)

const policyPrefix = "http://opcfoundation.org/UA/SecurityPolicy#"

var (
	modes = map[string]ua.MessageSecurityMode{
		"encrypt": ua.MessageSecurityModeSignAndEncrypt, "sign": ua.MessageSecurityModeSign, "none": ua.MessageSecurityModeNone,
	}
	currentPolicies    = []string{"Aes256_Sha256_RsaPss", "Basic256Sha256", "Aes128_Sha256_RsaOaep"} // strongest first
	deprecatedPolicies = []string{"Basic256", "Basic128Rsa15"}
)

// server says where a server is, how it is recognized and how the client signs in.
type server struct {
	url            string
	endpoint       devices.Endpoint
	mode           ua.MessageSecurityMode
	policies       []string
	fingerprint    string // lower-case hex; empty if none is pinned
	authorities    *x509.CertPool
	user, password string
	identities     identities
}

func (s *server) configure(given devices.Settings, driver Driver) (err error) {
	var known bool
	if s.mode, known = modes[given["security"].Text()]; !known {
		return devices.BadSetting("security", "use encrypt, sign or none")
	}
	s.user = given["user"].Text()
	s.password = given["password"].Text()
	s.fingerprint = strings.ToLower(strings.NewReplacer(":", "", " ", "").Replace(given["server_fingerprint"].Text()))
	if raw, err := hex.DecodeString(s.fingerprint); err != nil || len(raw) != 0 && len(raw) != sha256.Size {
		return devices.BadSetting("server_fingerprint", "a SHA-256 fingerprint has 64 hexadecimal digits; a SHA-1 thumbprint is not accepted")
	}
	if s.authorities, err = capool.Parse(devices.SettingCA, given[devices.SettingCA].Text()); err != nil {
		return err
	}
	needsVerification := s.user != "" || s.fingerprint != "" || s.authorities != nil
	switch policy := given["security_policy"].Text(); {
	case s.mode == ua.MessageSecurityModeNone && needsVerification:
		return devices.BadSetting("security", "with none the server cannot be verified: use encrypt, or clear user, server_fingerprint and ca")
	case s.mode == ua.MessageSecurityModeNone:
		s.policies = []string{"None"}
	case policy == "auto":
		s.policies = currentPolicies
	case slices.Contains(currentPolicies, policy), slices.Contains(deprecatedPolicies, policy):
		s.policies = []string{policy}
	default:
		return devices.BadSetting("security_policy", "use auto, %s", strings.Join(slices.Concat(currentPolicies, deprecatedPolicies), ", "))
	}
	s.identities, err = driver.identitiesOf(given)
	return err
}

// choose returns the strongest endpoint that the settings allow. The server's list is not authenticated,
// so it must never lower the security below the settings.
func (s *server) choose(offered []*ua.EndpointDescription) (*ua.EndpointDescription, error) {
	for _, policy := range s.policies {
		for _, e := range offered {
			if e.SecurityMode == s.mode && e.SecurityPolicyURI == policyPrefix+policy {
				return e, nil
			}
		}
	}
	var names []string
	for _, e := range offered {
		names = append(names, securityOf(e))
	}
	slices.Sort(names)
	return nil, fmt.Errorf("no endpoint matches security and security_policy; the server offers %.500s", strings.Join(slices.Compact(names), "; "))
}

func securityOf(e *ua.EndpointDescription) string {
	for name, mode := range modes {
		if mode == e.SecurityMode {
			return strings.TrimPrefix(e.SecurityPolicyURI, policyPrefix) + ", " + name
		}
	}
	return "an invalid mode"
}

// verify returns the server's own certificate from a chain, if it is trusted. gopcua verifies
// nothing, but it opens a channel only with the holder of that certificate's key.
func (s *server) verify(chain []byte) ([]byte, error) {
	certificates, err := x509.ParseCertificates(chain)
	if err != nil || len(certificates) == 0 {
		return nil, fmt.Errorf("the server's certificate cannot be read: %w", err)
	}
	leaf := certificates[0]
	sum := sha256.Sum256(leaf.Raw)
	fingerprint := hex.EncodeToString(sum[:])
	switch {
	case fingerprint == s.fingerprint:
		return leaf.Raw, nil
	case s.fingerprint != "":
		return nil, fmt.Errorf("the server's certificate has the fingerprint %s, which is not server_fingerprint", fingerprint)
	case s.authorities == nil:
		return nil, fmt.Errorf("the server's certificate is not trusted yet: if its SHA-256 fingerprint is %s, set server_fingerprint to that", fingerprint)
	}
	options := x509.VerifyOptions{
		Roots: s.authorities, Intermediates: x509.NewCertPool(), DNSName: s.endpoint.Host, CurrentTime: time.Now(),
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	for _, c := range certificates[1:] {
		options.Intermediates.AddCert(c)
	}
	if _, err := leaf.Verify(options); err != nil {
		return nil, fmt.Errorf("the server's certificate, with the fingerprint %s, is refused: %w", fingerprint, err)
	}
	return leaf.Raw, nil
}

// token returns the user identity for an endpoint, and the policy that protects its password.
func (s *server) token(e *ua.EndpointDescription) (token any, policy string, err error) {
	for _, offer := range e.UserIdentityTokens {
		if policy = offer.SecurityPolicyURI; policy == "" {
			policy = e.SecurityPolicyURI
		}
		protected := policy != ua.SecurityPolicyURINone || s.mode == ua.MessageSecurityModeSignAndEncrypt
		switch {
		case s.user == "" && offer.TokenType == ua.UserTokenTypeAnonymous:
			return &ua.AnonymousIdentityToken{PolicyID: offer.PolicyID}, policy, nil
		case s.user != "" && offer.TokenType == ua.UserTokenTypeUserName && protected:
			return &ua.UserNameIdentityToken{PolicyID: offer.PolicyID, UserName: s.user}, policy, nil
		}
	}
	if s.user == "" {
		return nil, "", fmt.Errorf("%s allows no anonymous access: set user and password", s.endpoint)
	}
	return nil, "", fmt.Errorf("%s takes no encrypted password with %s", s.endpoint, securityOf(e))
}
