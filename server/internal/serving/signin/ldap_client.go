package signin

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"sync/atomic"
	"time"

	"banyan/internal/net/egress"
	"banyan/internal/net/httpclient"
	"banyan/tree"

	"github.com/go-ldap/ldap/v3"
)

// directory is an encrypted connection to an LDAP server, for one sign-in or check. It follows no
// referrals, so passwords go only to the configured servers.
type directory struct {
	provider     *tree.Context
	bindPassword string
	server       *url.URL
	groupFilter  string // group_filter, or what this server takes in place of the default

	conn         *ldap.Conn
	raw          *limitedConn
	deadline     time.Time   // of the current step
	stopWatching func() bool // for the end of the caller's context
}

var errNoAnswer = errors.New("no answer in time")

// openDirectory connects to the first server that accepts the reading account. The connection fails
// after the timeout, unless beginStep extends that, or when ctx ends. The caller closes it.
func (s *SSO) openDirectory(ctx context.Context, provider *tree.Context, timeout time.Duration) (*directory, error) {
	secret, err := s.cfg.Store.Secret(ctx, provider.ID, settingBindPassword)
	if err != nil {
		return nil, err
	}
	d := &directory{provider: provider, bindPassword: secret.Text()}
	d.groupFilter = d.setting(settingGroupFilter)
	servers, err := parseServers(d.setting(settingURL))
	if err != nil {
		return nil, err
	}

	deadline := time.Now().Add(timeout)
	var failures []error
	for i, server := range servers {
		share, cancel := context.WithTimeout(ctx, time.Until(deadline)/time.Duration(len(servers)-i))
		err := d.connect(share, server, deadline)
		timedOut := share.Err() != nil
		cancel()
		if err == nil {
			d.stopWatching = context.AfterFunc(ctx, func() { _ = d.raw.Close() })
			return d, nil
		}
		if timedOut {
			err = errNoAnswer
		}
		failures = append(failures, fmt.Errorf("%s: %w", server, err))
	}
	return nil, errors.Join(failures...)
}

func (d *directory) setting(name string) string { return d.provider.SettingNamed(name).Text() }

func (d *directory) connect(ctx context.Context, server *url.URL, deadline time.Time) error {
	config, err := httpclient.TLS{CA: d.setting(settingCA), ServerName: server.Hostname()}.Config()
	if err != nil {
		return err
	}
	raw, err := egress.Dial(ctx, "tcp", net.JoinHostPort(server.Hostname(), cmp.Or(server.Port(), defaultPorts[server.Scheme])))
	if err != nil {
		return err
	}
	stop := context.AfterFunc(ctx, func() { _ = raw.Close() })
	defer stop()

	d.server = server
	d.conn = nil
	d.raw = &limitedConn{Conn: raw}
	d.beginStep(time.Until(deadline))
	d.conn, err = encrypt(ctx, d.raw, server.Scheme, config)
	if err != nil {
		_ = raw.Close()
		return fmt.Errorf("starting TLS: %w", err)
	}
	err = d.bindReader()
	if err != nil {
		_ = d.conn.Close()
	}
	return err
}

func encrypt(ctx context.Context, raw net.Conn, scheme string, config *tls.Config) (*ldap.Conn, error) {
	fromStart := scheme == "ldaps"
	if fromStart {
		encrypted := tls.Client(raw, config)
		if err := encrypted.HandshakeContext(ctx); err != nil {
			return nil, err
		}
		raw = encrypted
	}

	conn := ldap.NewConn(raw, fromStart)
	conn.SetTimeout(providerTimeout)
	conn.Start()
	if fromStart {
		return conn, nil
	}
	if err := conn.StartTLS(config); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}

// limitedConn fails once a server has sent more than a step of a sign-in can need.
type limitedConn struct {
	net.Conn
	received atomic.Int64 // bytes in this step
}

// Read implements net.Conn.
func (c *limitedConn) Read(p []byte) (int, error) {
	if c.received.Load() >= maxResponseBytes {
		return 0, errors.New("the server has sent too much")
	}
	n, err := c.Conn.Read(p)
	c.received.Add(int64(n))
	return n, err
}

// beginStep resets the deadline and the byte limit of the connection for the next step.
func (d *directory) beginStep(timeout time.Duration) {
	d.deadline = time.Now().Add(timeout)
	d.raw.received.Store(0)
	_ = d.raw.SetDeadline(d.deadline) // fails only on a closed connection
	if d.conn != nil {
		d.conn.SetTimeout(timeout)
	}
}

func (d *directory) timedOut() bool { return !time.Now().Before(d.deadline) }

// explain turns a timeout into errNoAnswer. The library reports it as a closed connection.
func (d *directory) explain(err error) error {
	if err != nil && d.timedOut() {
		return errNoAnswer
	}
	return err
}

func (d *directory) close() {
	d.stopWatching()
	_ = d.conn.Close()
}
