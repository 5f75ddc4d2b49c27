package pki

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/model"
)

// Class is the purpose of a leaf certificate. A certificate verifies as at most one class.
type Class uint8

// Certificate classes.
const (
	ClassNone   Class = 0 // not a Banyan certificate
	ClassLink   Class = 1 // a node to its peers: URI banyan://ID/link, client and server
	ClassAPI    Class = 2 // a node to its users: DNS names and IP addresses, no URI, server only
	ClassMember Class = 3 // a member to its cluster: URI banyan://ID/member/N, client and server
)

// String returns the class's name.
func (c Class) String() string {
	switch c {
	case ClassLink:
		return "link"
	case ClassAPI:
		return "api"
	case ClassMember:
		return "member"
	}
	return "unknown"
}

// MaxMember is the highest number of a cluster member.
const MaxMember = 1 << 16

// Identity is what a leaf certificate claims. A claim proves nothing until the certificate is
// verified against the roots of Node.
type Identity struct {
	Class  Class
	Node   model.NodeID // zero for class api, which names hosts instead
	Member int          // from 1, for class member
}

// hasWeakKey reports whether a certificate's key is too short: RSA below 2,048 bits or ECDSA below 256.
// This package generates only P-256 keys, but does not reject unknown key types, which a later
// version may use.
func hasWeakKey(c *x509.Certificate) bool {
	switch key := c.PublicKey.(type) {
	case *rsa.PublicKey:
		return key.N.BitLen() < 2048
	case *ecdsa.PublicKey:
		return key.Curve.Params().BitSize < 256
	}
	return false
}

func (i Identity) uri() *url.URL {
	path := "/link"
	if i.Class == ClassMember {
		path = "/member/" + strconv.Itoa(i.Member)
	}
	return &url.URL{Scheme: "banyan", Host: i.Node.String(), Path: path}
}

// identityOf returns the identity that a leaf claims through its names and key usages, or the zero
// Identity if it is not a Banyan certificate. Only the exact form that this package writes is
// accepted, so each identity has one spelling.
func identityOf(c *x509.Certificate) Identity {
	signingLeaf := !c.IsCA && c.BasicConstraintsValid && c.KeyUsage == x509.KeyUsageDigitalSignature
	hasExtras := len(c.EmailAddresses) > 0 || len(c.UnknownExtKeyUsage) > 0 || len(c.UnhandledCriticalExtensions) > 0
	if !signingLeaf || hasExtras || hasWeakKey(c) {
		return Identity{}
	}
	hosts := len(c.DNSNames) + len(c.IPAddresses)
	switch {
	case slices.Equal(c.ExtKeyUsage, serverOnly) && hosts > 0 && len(c.URIs) == 0:
		return Identity{Class: ClassAPI}
	case !slices.Equal(c.ExtKeyUsage, serverAndClient) || hosts > 0 || len(c.URIs) != 1:
		return Identity{}
	}
	var claimed Identity
	var err error
	if claimed.Node, err = model.ParseNodeID(c.URIs[0].Host); err != nil {
		return Identity{}
	}
	if number, ok := strings.CutPrefix(c.URIs[0].Path, "/member/"); ok {
		claimed.Class = ClassMember
		claimed.Member, err = strconv.Atoi(number)
	} else {
		claimed.Class = ClassLink
	}
	badMember := claimed.Class == ClassMember && (claimed.Member < 1 || claimed.Member > MaxMember)
	if err != nil || badMember || *claimed.uri() != *c.URIs[0] {
		return Identity{}
	}
	return claimed
}

var (
	serverAndClient = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	serverOnly      = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
)

// issue signs a leaf certificate. Its names come from the node's own records, never from a
// certificate signing request. previous is the API certificate that it replaces, or nil.
func (a *Authority) issue(
	issuer rootState, public *ecdsa.PublicKey, names Identity, hosts []string,
	now time.Time, lifetime time.Duration, previous *x509.Certificate,
) (*x509.Certificate, error) {
	if !validAt(issuer.root, now) {
		return nil, &model.Error{Kind: model.KindInvalid, Op: "issue a certificate",
			Detail: "this node's root is " + validity(issuer.root, now), Remedy: "set this machine's clock, or renew the root"}
	}
	template := a.template(issuer, names, hosts, now.Add(-backdating(names.Class, lifetime)), now.Add(lifetime))
	spanClockJump(template, previous, now)
	return sign(template, issuer.root, public, issuer.key)
}

// template returns an unsigned leaf certificate that ends no later than its root.
func (a *Authority) template(issuer rootState, names Identity, hosts []string, from, until time.Time) *x509.Certificate {
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "Banyan " + names.Class.String() + " of " + a.id.Short()},
		NotBefore: from, NotAfter: until,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: serverAndClient,
	}
	if template.NotAfter.After(issuer.root.NotAfter) {
		template.NotAfter = issuer.root.NotAfter
	}
	if names.Class == ClassAPI {
		template.ExtKeyUsage = serverOnly
		for _, host := range hosts {
			if ip := net.ParseIP(host); ip != nil {
				template.IPAddresses = append(template.IPAddresses, ip)
			} else {
				template.DNSNames = append(template.DNSNames, host)
			}
		}
	} else {
		names.Node = a.id
		template.URIs = []*url.URL{names.uri()}
	}
	if names.Class == ClassLink && len(issuer.successions) > 0 {
		template.ExtraExtensions = []pkix.Extension{successionsExtension(issuer.successions)}
	}
	return template
}

// IssueMember signs a certificate for the cluster member with this number, valid for LinkLifetime.
// The member supplies only a public key (DER SubjectPublicKeyInfo, ECDSA P-256). A certificate
// signing request is deliberately not accepted, so the member cannot choose its names.
func (a *Authority) IssueMember(publicKey []byte, number int, now time.Time) (*x509.Certificate, error) {
	if number < 1 || number > MaxMember {
		return nil, model.Errorf(model.KindInvalid, "a member cannot have the number %d: use 1 to %d", number, MaxMember)
	}
	parsed, err := x509.ParsePKIXPublicKey(publicKey[:min(len(publicKey), maxPublicKey)])
	public, ok := parsed.(*ecdsa.PublicKey)
	if err != nil || !ok || public.Curve != elliptic.P256() {
		return nil, model.Errorf(model.KindInvalid, "a member's key must be ECDSA on P-256, in its DER form")
	}
	return a.issue(a.rootState(), public, Identity{Class: ClassMember, Member: number}, nil, now, LinkLifetime, nil)
}

const maxPublicKey = 512 // bytes; a P-256 key has 91

// CheckHost returns an error unless text can be a name in the API's certificate: an IP address, or
// a DNS name without wildcards.
func CheckHost(text string) error {
	if net.ParseIP(text) != nil {
		return nil
	}
	ok := len(text) <= 253
	for label := range strings.SplitSeq(text, ".") {
		badLength := label == "" || len(label) > 63
		hyphenAtEdge := strings.HasPrefix(label, "-") || strings.HasSuffix(label, "-")
		if badLength || hyphenAtEdge || strings.Trim(label, hostCharacters) != "" {
			ok = false
		}
	}
	if !ok {
		return model.Errorf(model.KindInvalid, "%s is neither an IP address nor a DNS name", quoted(text))
	}
	return nil
}

const hostCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"

// validity describes a certificate's validity period together with this node's time, because most
// validity errors come from a wrong clock.
func validity(c *x509.Certificate, now time.Time) string {
	return fmt.Sprintf("valid from %s to %s, and the clock of this node says %s", date(c.NotBefore), date(c.NotAfter), date(now))
}

// quoted escapes and truncates untrusted text for use in a message.
func quoted(text string) string {
	const limit = 96
	if len(text) > limit {
		return strconv.QuoteToASCII(text[:limit]) + "..."
	}
	return strconv.QuoteToASCII(text)
}
