package pki

import (
	"context"
	"crypto/ecdsa"
	"crypto/tls"
	"crypto/x509"
	"net"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"banyan/internal/fault"
	"banyan/model"

	"github.com/hashicorp/go-hclog"
)

// Default lifetimes of leaf certificates.
const (
	LinkLifetime = 24 * time.Hour
	APILifetime  = 90 * 24 * time.Hour
)

const (
	minLifetime  = 2 * time.Second
	shortestWait = 100 * time.Millisecond
	renewalCheck = time.Minute // maximum interval between clock checks: the clock can be set, and the machine suspended
)

// LeafConfig defines how a leaf certificate is issued and renewed. The zero value is usable.
type LeafConfig struct {
	// Lifetime is how long a certificate is valid. Default LinkLifetime or APILifetime, minimum 2
	// s. A short lifetime limits the use of a stolen key, but peers refuse the certificate if it is
	// shorter than the clock skew.
	Lifetime time.Duration
	// Clock supplies the current time. Default time.Now.
	Clock func() time.Time
	// Logger records renewals and their failures. By default nothing is logged.
	Logger hclog.Logger
}

func (c *LeafConfig) validate(lifetime time.Duration) error {
	if c.Lifetime == 0 {
		c.Lifetime = lifetime
	}
	if c.Lifetime < minLifetime {
		return model.Errorf(model.KindInvalid, "a certificate lifetime of %s is too short: use at least %s", c.Lifetime, minLifetime)
	}
	if c.Clock == nil {
		c.Clock = time.Now
	}
	if c.Logger == nil {
		c.Logger = hclog.NewNullLogger()
	}
	return nil
}

// Leaf is a leaf certificate and key that renews itself, with a new key, after two thirds of its
// lifetime. Established connections keep their certificate, and new ones use the current one. It is
// safe for concurrent use.
type Leaf struct {
	config    LeafConfig
	authority *Authority
	class     Class
	issue     func(now time.Time) (*tls.Certificate, error)

	mu      sync.Mutex
	current *tls.Certificate
	hosts   []string // for class api
}

// LinkLeaf issues a certificate of class link. Its key is held only in memory.
func (a *Authority) LinkLeaf(config LeafConfig) (*Leaf, error) {
	if err := config.validate(LinkLifetime); err != nil {
		return nil, err
	}
	l := &Leaf{config: config, authority: a, class: ClassLink}
	l.issue = func(now time.Time) (*tls.Certificate, error) {
		_, made, err := a.newLeaf(Identity{Class: ClassLink}, nil, now, config.Lifetime)
		return made, err
	}
	return l, l.Renew()
}

// APILeaf issues a certificate of class api for 1 to 64 DNS names and IP addresses. It is stored in
// APIFile, so that browsers see the same certificate after a restart. The file is reused if this
// node's root signed it, it names the same hosts, and it is not due for renewal.
func (a *Authority) APILeaf(hosts []string, config LeafConfig) (*Leaf, error) {
	if err := config.validate(APILifetime); err != nil {
		return nil, err
	}
	if len(hosts) == 0 || len(hosts) > 64 {
		return nil, model.Errorf(model.KindInvalid, "the API's certificate needs 1 to 64 names, there are %d", len(hosts))
	}
	for _, host := range hosts {
		if err := CheckHost(host); err != nil {
			return nil, err
		}
	}
	path := filepath.Join(a.dir, APIFile)
	l := &Leaf{config: config, authority: a, class: ClassAPI, hosts: hosts}
	l.issue = func(now time.Time) (*tls.Certificate, error) {
		l.mu.Lock()
		hosts, current := l.hosts, l.current
		l.mu.Unlock()
		var previous *x509.Certificate
		if current != nil {
			previous = current.Leaf
		}
		key, made, err := a.replaceLeaf(previous, Identity{Class: ClassAPI}, hosts, now, config.Lifetime)
		if err != nil {
			return nil, err
		}
		data, err := encodePEM(key, made.Leaf)
		if err != nil {
			return nil, err
		}
		if err := replaceFile(path, data, 0o600); err != nil {
			return nil, err
		}
		return made, a.writeCA() // the previous root may no longer be needed
	}
	stored, err := a.storedLeaf(path, hosts)
	switch {
	case err != nil && model.KindOf(err) != model.KindNotFound && model.KindOf(err) != model.KindCorrupt:
		return nil, err
	case model.KindOf(err) == model.KindCorrupt:
		config.Logger.Warn("the API's certificate is being reissued", "reason", err)
	}
	l.current = stored
	if stored != nil && !l.isDue(stored.Leaf, config.Clock()) {
		return l, nil
	}
	return l, l.Renew()
}

// newLeaf generates a key and issues a certificate for it.
func (a *Authority) newLeaf(names Identity, hosts []string, now time.Time, lifetime time.Duration) (*ecdsa.PrivateKey, *tls.Certificate, error) {
	return a.replaceLeaf(nil, names, hosts, now, lifetime)
}

// replaceLeaf is newLeaf for a certificate that replaces previous, which may be nil.
func (a *Authority) replaceLeaf(
	previous *x509.Certificate, names Identity, hosts []string, now time.Time, lifetime time.Duration,
) (*ecdsa.PrivateKey, *tls.Certificate, error) {
	key, err := newKey()
	if err != nil {
		return nil, nil, err
	}
	issuer := a.rootState()
	made, err := a.issue(issuer, &key.PublicKey, names, hosts, now, lifetime, previous)
	if err != nil {
		return nil, nil, err
	}
	return key, issuer.chain(key, made), nil
}

// chain returns a leaf followed by the current root and, for class link, the first one.
func (r rootState) chain(key *ecdsa.PrivateKey, leaf *x509.Certificate) *tls.Certificate {
	full := chain(key, leaf, r.root)
	if r.first != nil && identityOf(leaf).Class == ClassLink {
		full.Certificate = append(full.Certificate, r.first.Raw)
	}
	return full
}

// chain returns a leaf followed by its root. During enrolment, the peer compares the fingerprint in
// its token with this root, or with the first root if there have been rotations.
func chain(key *ecdsa.PrivateKey, leaf, root *x509.Certificate) *tls.Certificate {
	return &tls.Certificate{Certificate: [][]byte{leaf.Raw, root.Raw}, PrivateKey: key, Leaf: leaf}
}

// storedLeaf reads the stored API certificate. It returns nil if the hosts differ, or if neither the
// current nor the previous root signed it. A certificate from the previous root stays in use until
// it is due, which gives users some weeks to install the new CAFile.
func (a *Authority) storedLeaf(path string, hosts []string) (*tls.Certificate, error) {
	data, err := readFile(path, groupAndOtherBits)
	if err != nil {
		return nil, err
	}
	key, certificates, err := decodePEM(path, data)
	if err != nil {
		return nil, err
	}
	leaf := certificates[0]
	named := slices.Clone(leaf.DNSNames)
	for _, ip := range leaf.IPAddresses {
		named = append(named, ip.String())
	}
	var wanted []string
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			host = ip.String()
		}
		wanted = append(wanted, host)
	}
	slices.Sort(named)
	slices.Sort(wanted)
	if identityOf(leaf).Class != ClassAPI || !slices.Equal(named, wanted) {
		return nil, nil
	}
	for _, root := range a.rootState().newest() {
		if leaf.CheckSignatureFrom(root) == nil {
			return chain(key, leaf, root), nil
		}
	}
	return nil, nil
}

// backdating returns how far a certificate's validity is backdated. Link certificates are backdated
// by half their lifetime, so that a clock that far ahead is reported but breaks no link. Validity
// in the past is of no use to someone who steals the key.
func backdating(class Class, lifetime time.Duration) time.Duration {
	if class == ClassLink {
		return max(backdate, lifetime/2)
	}
	return backdate
}

// renewAt returns when two thirds of a certificate's lifetime have passed, not counting the
// backdating.
func renewAt(leaf *x509.Certificate) time.Time {
	born := leaf.NotBefore.Add(backdate)
	if identityOf(leaf).Class == ClassLink {
		born = leaf.NotBefore.Add(max(backdate, leaf.NotAfter.Sub(leaf.NotBefore)/3))
	}
	return born.Add(leaf.NotAfter.Sub(born) * 2 / 3)
}

// dueAt is renewAt, but also handles a certificate that was extended to span a clock jump.
func (l *Leaf) dueAt(leaf *x509.Certificate) time.Time {
	if leaf.NotAfter.Sub(leaf.NotBefore) > 2*l.config.Lifetime+backdate {
		return leaf.NotAfter.Add(-l.config.Lifetime / 3)
	}
	return renewAt(leaf)
}

// isDue reports whether a certificate should be replaced. If the clock is before the root's creation,
// it is certainly wrong, and a new certificate would be no better.
func (l *Leaf) isDue(leaf *x509.Certificate, now time.Time) bool {
	if now.Before(l.authority.Root().NotBefore) {
		return false
	}
	return now.Before(leaf.NotBefore) || !now.Before(l.dueAt(leaf))
}

// Node returns the ID of the certificate's node.
func (l *Leaf) Node() model.NodeID { return l.authority.id }

// Current returns the certificate in use, followed by its root. The caller must not modify it.
func (l *Leaf) Current() *tls.Certificate {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.current
}

// GetCertificate is Current for a tls.Config.
func (l *Leaf) GetCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	return l.Current(), nil
}

// Renew issues a new certificate now. On failure, the old one stays in use. While the clock is
// before the root's validity, the certificate is dated like the root, so that the node can start.
func (l *Leaf) Renew() error {
	now := l.config.Clock()
	if now.Before(l.authority.Root().NotBefore) {
		now = l.authority.Born()
	}
	made, err := l.issue(now)
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.current = made
	return nil
}

// Cover reissues a certificate of class api for hosts, unless it is already valid for all of them.
func (l *Leaf) Cover(hosts []string) error {
	leaf := l.Current().Leaf
	if !slices.ContainsFunc(hosts, func(host string) bool { return leaf.VerifyHostname(host) != nil }) {
		return nil
	}
	l.mu.Lock()
	l.hosts = hosts
	l.mu.Unlock()
	return l.Renew()
}

// Run renews the certificate whenever it is due, and returns nil when ctx ends. A failed renewal is
// logged and retried after a twentieth of the lifetime, or at most a minute. It also renews if the
// clock is set back to before the certificate's validity.
func (l *Leaf) Run(ctx context.Context) error {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-timer.C:
		}
		wait := renewalCheck
		if err := l.renewIfDue(); err != nil {
			wait = min(wait, l.config.Lifetime/20)
			l.config.Logger.Error("a certificate could not be renewed", "class", l.class, "valid_until", l.Current().Leaf.NotAfter, "error", err)
		} else {
			wait = min(wait, l.dueAt(l.Current().Leaf).Sub(l.config.Clock()))
		}
		timer.Reset(max(wait, shortestWait))
	}
}

func (l *Leaf) renewIfDue() error {
	if !l.isDue(l.Current().Leaf, l.config.Clock()) || fault.Planted(fault.LeafNotRenewed) {
		return nil
	}
	if err := l.Renew(); err != nil {
		return err
	}
	l.config.Logger.Info("a certificate was renewed", "class", l.class, "valid_until", l.Current().Leaf.NotAfter)
	return nil
}
