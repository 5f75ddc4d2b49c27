package sso

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"time"

	"banyan/egress"
	"banyan/internal/httpclient"
	"banyan/tree"

	"github.com/go-ldap/ldap/v3"
)

// directory is an encrypted connection to an LDAP server, for one sign-in. It follows no referrals,
// so passwords go only to the configured servers.
type directory struct {
	at           *tree.Context
	bindPassword string
	server       *url.URL
	conn         *ldap.Conn
}

// entry is a user in a directory.
type entry struct{ dn, subject, name, label string }

// errNoUser means that a directory has answered, but has nobody who can sign in under a name.
var errNoUser = errors.New("no such user")

// openDirectory connects to the first server that accepts the reading account. The connection fails
// after the timeout, and the caller closes it.
func (s *SSO) openDirectory(ctx context.Context, at *tree.Context, timeout time.Duration) (*directory, error) {
	secret, err := s.cfg.Store.Secret(ctx, at.ID, settingBindPassword)
	if err != nil {
		return nil, err
	}
	d := &directory{at: at, bindPassword: secret.Text()}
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
			return d, nil
		}
		if timedOut {
			err = errors.New("no answer in time")
		}
		failures = append(failures, fmt.Errorf("%s: %w", server, err))
	}
	return nil, errors.Join(failures...)
}

func (d *directory) setting(name string) string { return d.at.SettingNamed(name).Text() }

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
	_ = raw.SetDeadline(deadline) // fails only on a closed connection

	d.server = server
	d.conn, err = encrypt(ctx, limitedConn{raw, io.LimitReader(raw, maxResponseBytes)}, server.Scheme, config)
	if err != nil {
		_ = raw.Close()
		return fmt.Errorf("starting TLS: %w", err)
	}
	if err := d.bindReader(); err != nil {
		_ = d.conn.Close()
		return err
	}
	return nil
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

// limitedConn fails once a server has sent more than a sign-in can need.
type limitedConn struct {
	net.Conn
	limited io.Reader
}

// Read implements net.Conn.
func (c limitedConn) Read(p []byte) (int, error) { return c.limited.Read(p) }

// bindReader takes on the account that reads users and groups.
func (d *directory) bindReader() error {
	account := d.setting(settingBindDN)
	if account == "" {
		return d.conn.UnauthenticatedBind("")
	}
	if d.bindPassword == "" {
		return errors.New("bind_dn has no bind_password")
	}
	if err := d.conn.Bind(account, d.bindPassword); err != nil {
		return fmt.Errorf("binding with bind_dn and bind_password: %w", err)
	}
	return nil
}

// find returns the only entry with a name.
func (d *directory) find(name string) (*entry, error) {
	found, err := d.conn.Search(&ldap.SearchRequest{
		BaseDN: d.setting(settingBaseDN), Scope: ldap.ScopeWholeSubtree, SizeLimit: 2,
		Filter:     fillFilter(d.setting(settingUserFilter), name, ""),
		Attributes: []string{"objectGUID", "nsUniqueId", "entryUUID", "sAMAccountName", "uid", "displayName", "cn"},
	})
	if err != nil && !ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded) {
		return nil, fmt.Errorf("searching below base_dn: %w", err)
	}
	if err != nil || len(found.Entries) > 1 {
		return nil, fmt.Errorf("%w: user_filter matches several entries", errNoUser)
	}
	if len(found.Entries) == 0 {
		return nil, fmt.Errorf("%w: user_filter matches nothing below base_dn", errNoUser)
	}

	value := found.Entries[0].GetEqualFoldAttributeValue
	e := &entry{
		dn:      found.Entries[0].DN,
		subject: cmp.Or(hex.EncodeToString([]byte(value("objectGUID"))), value("nsUniqueId"), value("entryUUID")),
		name:    cmp.Or(value("sAMAccountName"), value("uid"), value("cn")),
		label:   labelOf(cmp.Or(value("displayName"), value("cn"))),
	}
	if e.subject == "" { // the DN cannot stand in, because a newcomer may get that of someone who has left
		return nil, fmt.Errorf("%w: %s has no readable objectGUID, nsUniqueId or entryUUID", errNoUser, e.dn)
	}
	return e, nil
}

// matches reports whether an entry exists and matches a filter.
func (d *directory) matches(dn, filter string) (bool, error) {
	const noAttributes = "1.1" // RFC 4511, section 4.5.1.8
	found, err := d.conn.Search(&ldap.SearchRequest{BaseDN: dn, Scope: ldap.ScopeBaseObject, Filter: filter, Attributes: []string{noAttributes}})
	if ldap.IsErrorWithCode(err, ldap.LDAPResultNoSuchObject) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("reading %s: %w", dn, err)
	}
	return len(found.Entries) > 0, nil
}

func (d *directory) mappedGroups() (groups []string) {
	mappings, _ := mappingsOf(d.at.SettingNamed(settingGroups)) // checked when it was set
	for _, m := range mappings {
		groups = append(groups, m.group)
	}
	return groups
}

// groupsOf asks each mapped group whether a user is in it. A list of all the user's groups could be
// cut by the server's size limit.
func (d *directory) groupsOf(user *entry) (groups []string, err error) {
	filter := fillFilter(d.setting(settingGroupFilter), user.name, user.dn)
	for _, group := range d.mappedGroups() {
		member, err := d.matches(group, filter)
		if err != nil {
			return nil, err
		}
		if member {
			groups = append(groups, group)
		}
	}
	return groups, nil
}
