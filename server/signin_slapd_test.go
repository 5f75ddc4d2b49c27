package server

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"

	"github.com/go-ldap/ldap/v3"
)

// Like Active Directory, this server accepts a bind with an empty password, and knows the attributes
// that name and identify its users. Only cn=reader may search.
const slapdConfig = `
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
include /etc/ldap/schema/nis.schema
attributetype ( 1.2.840.113556.1.4.221 NAME 'sAMAccountName' SUP name )
attributetype ( 1.2.840.113556.1.4.656 NAME 'userPrincipalName' SUP name )
attributetype ( 1.2.840.113556.1.4.2 NAME 'objectGUID' EQUALITY octetStringMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.40 )
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload ppolicy
allow bind_anon_dn
%s
database mdb
directory .
dbnosync
suffix dc=test
rootdn cn=root,dc=test
rootpw root
access to * by dn=cn=reader,dc=test read by * auth
overlay ppolicy
ppolicy_default cn=policy,dc=test
`

// ldapServer is a directory of a test's own. Its suffix is dc=test, and it has the account cn=reader.
type ldapServer struct {
	t                    *testing.T
	process              *os.Process
	plainURL, tlsURL, ca string
	root                 *ldap.Conn
}

func startSlapd(t *testing.T, withTLS bool) *ldapServer {
	t.Helper()
	s := &ldapServer{t: t, plainURL: "ldap://" + porttest.Reserve(t)}
	dir, tlsConfig := t.TempDir(), ""
	if withTLS {
		s.tlsURL = "ldaps://" + porttest.Reserve(t)
		s.writeCertificate(dir)
		tlsConfig = "TLSCertificateFile cert.pem\nTLSCertificateKeyFile key.pem"
	}
	s.check(os.WriteFile(filepath.Join(dir, "slapd.conf"), fmt.Appendf(nil, slapdConfig, tlsConfig), 0o600))

	cmd := exec.CommandContext(t.Context(), "/usr/sbin/slapd", "-d", "none", "-f", "slapd.conf", "-h", s.plainURL+" "+s.tlsURL)
	cmd.Dir, cmd.Stderr = dir, t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: run `tools/peers long`", err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	s.process = cmd.Process
	waittest.Eventually(t, func() (err error) {
		s.root, err = ldap.DialURL(s.plainURL)
		return err
	})
	t.Cleanup(func() { _ = s.root.Close() })

	s.check(s.root.Bind("cn=root,dc=test", "root"))
	s.add("dc=test", "domain")
	s.add(dnOf("policy"), "device pwdPolicy", "pwdAttribute", "userPassword", "pwdLockout", "TRUE")
	s.addPerson("reader")
	for _, group := range []string{"ops", "staff"} {
		s.add(dnOf(group), "groupOfNames", "member", dnOf("root"))
	}
	return s
}

// writeCertificate borrows the certificate that package httptest has for 127.0.0.1.
func (s *ldapServer) writeCertificate(dir string) {
	lender := httptest.NewTLSServer(nil)
	defer lender.Close()
	key, err := x509.MarshalPKCS8PrivateKey(lender.TLS.Certificates[0].PrivateKey)
	s.check(err)
	s.ca = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: lender.Certificate().Raw}))
	s.check(os.WriteFile(filepath.Join(dir, "cert.pem"), []byte(s.ca), 0o600))
	s.check(os.WriteFile(filepath.Join(dir, "key.pem"), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), 0o600))
}

func (s *ldapServer) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func dnOf(cn string) string { return "cn=" + ldap.EscapeDN(cn) + ",dc=test" }

// add takes attributes as pairs of name and value.
func (s *ldapServer) add(dn, class string, attributes ...string) {
	s.t.Helper()
	q := ldap.NewAddRequest(dn, nil)
	q.Attribute("objectClass", append(strings.Fields(class), "extensibleObject"))
	for i := 0; i < len(attributes); i += 2 {
		q.Attribute(attributes[i], attributes[i+1:i+2])
	}
	s.check(s.root.Add(q))
}

const directoryPassword = "in the directory"

func (s *ldapServer) addPerson(cn string, attributes ...string) {
	s.t.Helper()
	s.add(dnOf(cn), "inetOrgPerson", append(attributes, "sn", cn, "userPassword", directoryPassword)...)
}

// set replaces the values of an attribute.
func (s *ldapServer) set(dn, attribute string, values ...string) {
	s.t.Helper()
	q := ldap.NewModifyRequest(dn, nil)
	q.Replace(attribute, values)
	s.check(s.root.Modify(q))
}

func (s *ldapServer) setMembers(group string, people ...string) {
	s.t.Helper()
	members := []string{dnOf("root")}
	for _, cn := range people {
		members = append(members, dnOf(cn))
	}
	s.set(dnOf(group), "member", members...)
}
