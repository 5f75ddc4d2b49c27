package pki

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"math/big"
	"path/filepath"
	"sync"
	"time"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
)

// The root's lifetime, and how far certificates are backdated to tolerate clock skew.
const (
	RootLifetime = 10 * 365 * 24 * time.Hour
	backdate     = 5 * time.Minute
	rootBackdate = 24 * time.Hour // also covers a node created while its clock is ahead
)

// Authority is a node's own certificate authority. The node's ID never changes, but its root can be
// rotated. It is safe for concurrent use.
type Authority struct {
	dir string
	id  model.NodeID

	// Share, if set before the first rotation, is called with each new RootFile before the root is
	// used. An error cancels the rotation.
	Share func(name string, content []byte) error

	mu    sync.RWMutex // guards state
	state rootState
}

// rootState holds the current root, its key, and the rotations that led to it.
type rootState struct {
	key         *ecdsa.PrivateKey
	root        *x509.Certificate
	first       *x509.Certificate // the root whose fingerprint is the ID; nil before any rotation, or after more than MostSuccessions
	successions [][]byte          // rotation documents, oldest first
	provisional bool              // not yet written to disk
}

func (a *Authority) rootState() rootState {
	a.mu.RLock()
	defer a.mu.RUnlock()
	return a.state
}

// ClockIsSet reports whether a time is plausible, that is, not before Banyan's first release.
func ClockIsSet(now time.Time) bool { return now.Year() >= 2026 }

// Create generates a node's root in dir, creating dir if needed. It fails with model.KindExists if
// there is a root already. It also fails if the clock was never set, because the root would expire
// before the first link. name is only a label in the certificate; the node's ID is the fingerprint.
func Create(dir, name string, now time.Time) (*Authority, error) {
	if !ClockIsSet(now) {
		return nil, &model.Error{Kind: model.KindInvalid, Op: "create root", Detail: "this machine's clock says " + date(now),
			Remedy: "set the clock first: certificates made now would already have expired"}
	}
	if err := model.CheckName(name); err != nil {
		return nil, err
	}
	if len(name) > 48 { // a common name has 64 characters at most
		name = name[:48]
	}
	if err := atomicfile.MakeDirs(dir, 0o700); err != nil {
		return nil, model.Errorf(model.KindInternal, "cannot create the directory: %w", err)
	}
	key, err := newKey()
	if err != nil {
		return nil, err
	}
	root, err := selfSigned(key, "Banyan root of "+name, now, RootLifetime)
	if err != nil {
		return nil, err
	}
	data, err := rootState{key: key, root: root}.encode()
	if err != nil {
		return nil, err
	}
	if err := createFile(filepath.Join(dir, RootFile), data, 0o600); err != nil {
		return nil, err
	}
	return Load(dir)
}

func selfSigned(key *ecdsa.PrivateKey, name string, now time.Time, lifetime time.Duration) (*x509.Certificate, error) {
	return sign(&x509.Certificate{
		Subject:   pkix.Name{CommonName: name},
		NotBefore: now.Add(-rootBackdate), NotAfter: now.Add(lifetime),
		IsCA: true, MaxPathLenZero: true, // it may sign leaves, but not other CAs
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
	}, nil, &key.PublicKey, key)
}

// Look reads the root certificate without modifying any file.
func Look(dir string) (*x509.Certificate, error) {
	state, _, err := readRootState(filepath.Join(dir, RootFile))
	return state.root, err
}

// Load reads the current root, and rewrites CAFile if it is missing or differs.
func Load(dir string) (*Authority, error) {
	state, id, err := readRootState(filepath.Join(dir, RootFile))
	if err != nil {
		return nil, err
	}
	a := &Authority{dir: dir, id: id, state: state}
	return a, a.writeCA()
}

// ID returns the node's ID.
func (a *Authority) ID() model.NodeID { return a.id }

// Root returns the root certificate in use.
func (a *Authority) Root() *x509.Certificate { return a.rootState().root }

// Fingerprint returns the SHA-256 of a certificate. A node's ID is the fingerprint of its first
// root.
func Fingerprint(c *x509.Certificate) model.NodeID { return sha256.Sum256(c.Raw) }

// checkRoot checks that a certificate has the form of a root and is self-signed.
func checkRoot(c *x509.Certificate) error {
	if err := checkRootForm(c); err != nil {
		return err
	}
	if c.CheckSignatureFrom(c) != nil {
		return errors.New("the root is not self-signed")
	}
	return nil
}

// checkRootForm checks that a certificate is a CA that may sign only leaves. Its key must also be
// fast to verify, because unauthenticated clients present their own roots: P-521 takes thirty times
// the CPU of P-256, which nodes use.
func checkRootForm(c *x509.Certificate) error {
	key, isECDSA := c.PublicKey.(*ecdsa.PublicKey)
	signsCertificates := c.IsCA && c.BasicConstraintsValid && c.KeyUsage&x509.KeyUsageCertSign != 0
	switch {
	case !isECDSA && c.PublicKeyAlgorithm != x509.Ed25519, isECDSA && key.Curve != elliptic.P256():
		return errors.New("the root's key is neither ECDSA on P-256 nor Ed25519")
	case !signsCertificates || !c.MaxPathLenZero:
		return errors.New("the root is not a certificate authority with a path length of 0")
	}
	return nil
}

// sign creates a certificate with a random serial number. A nil parent makes it self-signed.
func sign(template, parent *x509.Certificate, public *ecdsa.PublicKey, signer *ecdsa.PrivateKey) (*x509.Certificate, error) {
	serial := make([]byte, 16)
	_, _ = rand.Read(serial) // never fails
	serial[0] = serial[0]&0x7f | 0x40
	template.SerialNumber = new(big.Int).SetBytes(serial)
	template.BasicConstraintsValid = true
	if parent == nil {
		parent = template
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, public, signer)
	if err != nil {
		return nil, model.Errorf(model.KindInternal, "cannot sign a certificate: %w", err)
	}
	c, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, model.Errorf(model.KindInternal, "cannot read back a certificate: %w", err)
	}
	return c, nil
}

// date formats a time for messages.
func date(t time.Time) string { return t.UTC().Format(time.RFC3339) }
