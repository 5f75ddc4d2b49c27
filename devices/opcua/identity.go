package opcua

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"sync"
	"time"

	"banyan/devices"
	"banyan/internal/sys/atomicfile"
)

// identityFile, in the node's directory, holds the generated key and certificate.
const identityFile = "opcua-client.pem"

// identity is the client's application instance certificate (OPC 10000-6, section 6.2.2).
type identity struct {
	certificate *x509.Certificate
	key         *rsa.PrivateKey
}

func newIdentity(certificate, key []byte) (*identity, error) {
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return nil, err
	}
	private, isRSA := pair.PrivateKey.(*rsa.PrivateKey)
	if !isRSA || len(pair.Leaf.URIs) == 0 {
		return nil, errors.New("OPC UA needs an RSA key, and the application's URI as a subject alternative name")
	}
	return &identity{pair.Leaf, private}, nil
}

// identities returns the client certificates to try, at least one, in order.
type identities func(context.Context) ([]*identity, error)

// identitiesOf returns the configured identity, or else the node's.
func (d Driver) identitiesOf(s devices.Settings) (identities, error) {
	certificate := s[devices.SettingClientCertificate].Text()
	switch {
	case certificate != "":
		given, err := newIdentity([]byte(certificate), []byte(s[devices.SettingClientKey].Text()))
		if err != nil {
			return nil, devices.BadSetting(devices.SettingClientCertificate, "it and %s cannot be used: %v", devices.SettingClientKey, err)
		}
		return func(context.Context) ([]*identity, error) { return []*identity{given}, nil }, nil
	case d.Dir != "":
		return d.nodeIdentities, nil
	}

	generate := sync.OnceValues(generateIdentity)
	return func(context.Context) ([]*identity, error) { return parseIdentity(generate()) }, nil
}

// nodeIdentities returns the certificate that all members of a cluster share, followed by this member's
// own if that differs. In older releases each member generated its own, and a server may trust only that.
func (d Driver) nodeIdentities(ctx context.Context) ([]*identity, error) {
	file := filepath.Join(d.Dir, identityFile)
	if d.Secret == nil {
		return parseIdentity(storedIdentity(file))
	}

	shared, err := parseIdentity((*d.Secret)(ctx, identityFile, func() ([]byte, error) { return storedIdentity(file) }))
	own, ownErr := parseIdentity(os.ReadFile(file))
	switch {
	case ownErr != nil:
		return shared, err
	case len(shared) > 0 && shared[0].certificate.Equal(own[0].certificate):
		return shared, nil
	}
	return append(shared, own...), nil // ignore err, so that a full store does not stop monitoring
}

// parseIdentity parses the result of a function that returns a certificate and its key as PEM.
func parseIdentity(both []byte, err error) ([]*identity, error) {
	if err != nil {
		return nil, err
	}
	parsed, err := newIdentity(both, both)
	if err != nil {
		return nil, err
	}
	return []*identity{parsed}, nil
}

// generating makes devices that start together share one certificate.
var generating sync.Mutex

// storedIdentity generates the file once, so that servers still trust the node after a restart.
func storedIdentity(file string) ([]byte, error) {
	generating.Lock()
	defer generating.Unlock()
	both, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		if both, err = generateIdentity(); err == nil {
			err = atomicfile.Create(file, both, 0o600)
		}
	}
	if err == nil {
		_, err = newIdentity(both, both)
	}
	if failed := new(fs.PathError); errors.As(err, &failed) {
		err = failed.Err // keep the node's file paths out of last_error
	}
	if err != nil {
		return nil, fmt.Errorf("the node's %s cannot be used: %w", identityFile, err)
	}
	return both, nil
}

// generateIdentity returns a self-signed certificate and its key, as PEM.
func generateIdentity() ([]byte, error) {
	key, err := rsa.GenerateKey(rand.Reader, 2048) // the only size that every policy allows
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "Banyan", Organization: []string{"Banyan"}},
		NotBefore: time.Now().AddDate(-1, 0, 0), NotAfter: time.Now().AddDate(20, 0, 0), // the clocks of PLCs are often wrong
		URIs: []*url.URL{{Scheme: "urn", Opaque: "banyan:client:" + rand.Text()}},
		KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageContentCommitment | x509.KeyUsageKeyEncipherment |
			x509.KeyUsageDataEncipherment | x509.KeyUsageCertSign,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
		BasicConstraintsValid: true,
		SubjectKeyId:          []byte(rand.Text()[:20]),
	}
	template.AuthorityKeyId = template.SubjectKeyId
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		return nil, err
	}
	return append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}),
		pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})...), nil
}
