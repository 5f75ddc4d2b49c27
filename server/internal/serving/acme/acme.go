// Package acme gets and renews the API's certificate from an ACME certificate authority (RFC 8555),
// with the tls-alpn-01 challenge on the API listener. Other host names keep the certificate that the
// node signs itself, which this package does not manage.
//
// It uses the protocol client of x/crypto, but not autocert. That orders certificates inside a
// client's handshake, while the listener works on one handshake at a time; and its renewal timers
// cannot be stopped when a member of a cluster loses the leadership.
package acme

import (
	"context"
	"crypto/tls"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/internal/doctor"
	"banyan/pki"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	rfc8555 "golang.org/x/crypto/acme"
)

// Pauses after a failed order. Public authorities block a host after five failures in an hour.
const (
	firstRetry = 2 * time.Minute
	lastRetry  = time.Hour
)

// Config holds the module's dependencies.
type Config struct {
	controller.Env
	Options config.ACME
	Sealer  *pki.Sealer
}

// Manager holds the certificate and renews it.
type Manager struct {
	cfg   Config
	log   hclog.Logger
	hosts []string // in lower case, sorted
	state state    // used by Start, and then by the task

	mu          sync.Mutex       // guards the rest
	certificate *tls.Certificate // nil before the first one
	challenges  map[string]*tls.Certificate
	lastErr     error // of the last order
}

// New makes the module. Without a directory it does nothing.
func New(cfg Config) *Manager {
	hosts := controller.SplitList(strings.ToLower(cfg.Options.Hosts))
	slices.Sort(hosts)
	return &Manager{cfg: cfg, log: cfg.Log.Named("acme"), hosts: slices.Compact(hosts), challenges: map[string]*tls.Certificate{}}
}

// Module registers it with a node.
func (m *Manager) Module() controller.Module {
	if m.cfg.Options.Directory == "" {
		return controller.Module{Name: "acme"}
	}
	expiry := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: "banyan", Name: "acme_certificate_expiry_timestamp_seconds", Help: "When the API's ACME certificate expires; 0 before the first one.",
	}, func() float64 {
		if c, _ := m.current(); c != nil {
			return float64(c.Leaf.NotAfter.Unix())
		}
		return 0
	})
	return controller.Module{
		Name: "acme", Start: m.load, Tasks: []controller.Task{{Name: "acme", Run: m.run}},
		Checks: m.checks, Metrics: []prometheus.Collector{expiry},
	}
}

func (m *Manager) current() (*tls.Certificate, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.certificate, m.lastErr
}

// AdjustTLS makes a listener answer challenges, and serve the certificate to clients that ask for one
// of its hosts. A handshake never waits for the authority.
func (m *Manager) AdjustTLS(listener *tls.Config) {
	if m.cfg.Options.Directory == "" {
		return
	}
	own := listener.GetCertificate
	listener.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if c, _ := m.current(); c != nil && hello.ServerName != "" && c.Leaf.VerifyHostname(hello.ServerName) == nil {
			return c, nil
		}
		return own(hello)
	}
	listener.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		m.mu.Lock()
		defer m.mu.Unlock()
		answer := m.challenges[strings.ToLower(hello.ServerName)]
		if answer == nil || !slices.Equal(hello.SupportedProtos, []string{rfc8555.ALPNProto}) {
			return nil, nil
		}
		return &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: hello.SupportedProtos, Certificates: []tls.Certificate{*answer}}, nil
	}
}

// untilRenewal returns the time left until the certificate must be renewed. That is after two
// thirds of its lifetime, or at once if the configured directory or hosts have changed.
func (m *Manager) untilRenewal() time.Duration {
	c, _ := m.current()
	if c == nil || m.state.Directory != m.cfg.Options.Directory || !slices.Equal(m.state.Hosts, m.hosts) {
		return 0
	}
	return c.Leaf.NotAfter.Add(-lifetime(c) / 3).Sub(m.cfg.Now())
}

func lifetime(c *tls.Certificate) time.Duration { return c.Leaf.NotAfter.Sub(c.Leaf.NotBefore) }

// run renews the certificate whenever it is due, with exponential backoff after a failure.
func (m *Manager) run(ctx context.Context) error {
	for failures := 0; ; {
		pause := min(m.untilRenewal(), time.Hour) // timers stand still while a machine is suspended
		if pause <= 0 {
			c, err := m.renew(ctx)
			m.mu.Lock()
			m.lastErr = err
			m.mu.Unlock()
			switch {
			case ctx.Err() != nil:
				return nil
			case err != nil:
				failures++
				pause = backoff.Policy{First: firstRetry, Max: lastRetry}.Delay(failures)
				m.log.Error("no certificate was obtained", "hosts", m.hosts, "retry_in", pause.Round(time.Second), "error", err)
			default:
				// With a wrong clock the new certificate is due at once. The pause prevents a flood of orders.
				pause, failures = max(lifetime(c)/20, time.Second), 0
				m.log.Info("obtained a certificate", "hosts", m.hosts, "valid_until", c.Leaf.NotAfter)
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(pause):
		}
	}
}

func (m *Manager) checks(context.Context, access.Principal) []doctor.Finding {
	const check = "ACME certificate"
	const remedy = "check api.acme in node.yaml, and that the authority reaches the API at port 443 of each host"
	c, problem := m.current()
	switch {
	case c == nil && problem == nil:
		return []doctor.Finding{doctor.Found(check, doctor.Unknown, "", "the first order is under way")}
	case c == nil:
		return []doctor.Finding{doctor.Found(check, doctor.Failed, remedy, "there is none: %v", problem)}
	}
	found := []doctor.Finding{doctor.Certificate(check, c.Leaf, m.cfg.Now(), lifetime(c)/4, remedy)}
	if problem != nil {
		found = append(found, doctor.Found("ACME renewal", doctor.Warning, remedy, "%v", problem))
	}
	return found
}
