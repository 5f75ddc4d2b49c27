// Package sql is the driver that monitors PostgreSQL, MySQL and MariaDB servers, and takes values
// from queries on them.
//
// It owns how a query runs: alone, in a read-only transaction, within limits of time and size. It is
// not a sandbox: what a query can reach is decided by the privileges of the database user.
package sql

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/devices/profiles"
	"banyan/internal/net/egress"
	"banyan/internal/sys/sandbox"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "sql"

// Limits of one query.
const (
	maxRows  = 10_000
	maxReply = 8 << 20 // bytes
)

// The driver's variables.
const (
	variableConnectTime = iota
	variableFailedQueries
	variableUnreadable
)

// engine is a family of servers. Its name is also that of its shipped profile.
type engine struct {
	name    string
	port    uint16
	connect func(context.Context, *target) (session, error)
}

var (
	postgres = &engine{"postgresql", 5432, connectPostgres}
	mySQL    = &engine{"mysql", 3306, connectMySQL}
	engines  = map[string]*engine{"postgres": postgres, "postgresql": postgres, "mysql": mySQL, "mariadb": mySQL}
)

var schema = &model.Schema{
	Kind: Kind, Description: "A PostgreSQL, MySQL or MariaDB server.",
	Traits: model.Traits{Tenants: model.Allowed, Summaries: []string{"unreadable"}, OptionalParts: true, Testable: true},
	Form: model.Form{
		{Setting: "url", Basic: true, Example: "postgres://db.example.org/postgres"},
		{Setting: "user", Basic: true, Example: "banyan"},
		{Setting: "password", Basic: true},
		{Setting: "tls", Basic: true},
		{Setting: "profile", Syntax: model.SyntaxProfile},
		{Setting: "queries", Syntax: model.SyntaxLines},
		{Setting: "max_rows", Min: "1", Max: "10000"},
	},
	Settings: slices.Concat([]model.Setting{
		model.TextOption("url", model.DirectsSecrets, "The server and database: postgres://HOST:PORT/DATABASE, or mysql://HOST:PORT/DATABASE for MySQL and MariaDB."),
		model.Option("user", model.Connects, model.String(""), "Database user. Give it no more privileges than the queries need."),
		model.SecretOption("password", "Password of the database user."),
		model.Option(devices.SettingProfile, model.Plain, model.String(""), "Device profile with the queries. Empty uses the built-in one for the server's health."),
		model.Option("queries", model.Plain, model.String(""), "YAML text of a profile for this device alone, instead of profile.").AtItsNode(),
		model.Option("query_timeout", model.Plain, model.Duration(3*time.Second), "Time after which the server cancels a query. At most three quarters of timeout are used."),
		model.Option("max_rows", model.Plain, model.Int64(1000), "Maximum number of rows of one query, 1 to 10000. A query with more fails."),
		model.Option("socket", model.DirectsSecrets, model.String(""), "Path of a Unix socket to connect to, without TLS, instead of the host in url.").AtItsNode(),
		model.Option("tls", model.DirectsSecrets|model.Safeguard, model.Bool(true), "Whether the connection must be encrypted. If false, it is not."),
		model.Option(devices.SettingCA, model.DirectsSecrets, model.String(""), "Trusted CA certificates for the server, as PEM text. Empty uses the system's CAs."),
		model.Option(devices.SettingServerName, model.DirectsSecrets, model.String(""), "Server name to verify in the certificate, if it differs from the host in url."),
		model.Option(devices.SettingServerSubject, model.DirectsSecrets, model.String(""), "Subject to verify in the certificate instead of a name, such as CN=db1. It needs ca."),
	}, devices.ClientTLSSettings()),
	Variables: []model.Variable{
		variableConnectTime:   {Name: "connect_time", Type: model.TypeDuration, Description: "Time for connecting and signing in."},
		variableFailedQueries: {Name: "failed_queries", Type: model.TypeInt64, Description: "Number of queries that failed in the last poll."},
		variableUnreadable:    {Name: "unreadable", Type: model.TypeString, Description: "Points and tables that the last poll could not read, and why."},
	},
}

// Driver opens SQL devices.
type Driver struct{ Profiles mapping.Profiles }

var (
	_ devices.Reserver = Driver{}
)

// Schema declares what all such devices have.
func (Driver) Schema() *model.Schema { return schema }

// Checks lists the check that every device has besides those of its profile.
func (Driver) Checks() []profiles.DeviceCheck { return mapping.UnreadableChecks }

var reserved = []string{
	"url", "user", "password", "profile", "queries", "query_timeout", "max_rows", "socket", "tls", "ca", "server_name",
	"client_certificate", "client_key", "insecure_skip_verify", "legacy_tls", "connect_time", "failed_queries", "unreadable",
}

// Reserved lists the names that no point of a profile can have.
func (Driver) Reserved() []string { return reserved }

// Open validates the settings.
func (d Driver) Open(s devices.Settings) (devices.Device, error) {
	to, err := targetOf(s)
	if err != nil {
		return nil, err
	}
	dev := &device{target: to, timeout: s["query_timeout"].Duration(), maxRows: int(s["max_rows"].Int64())}
	if dev.timeout < time.Millisecond {
		return nil, devices.BadSetting("query_timeout", "it must be at least 1ms")
	}
	p, err := d.profileOf(s, to.engine)
	if err != nil {
		return nil, err
	}
	if dev.plan, _ = p.Driver.(*plan); dev.plan.engine != nil && dev.plan.engine != to.engine {
		return nil, devices.BadSetting("url", "the profile is for %s", dev.plan.engine.name)
	}
	dev.shape = devices.ShapeOfProfile(p, schema)
	dev.values = dev.plan.values.NewSnapshot(schema)
	dev.FixedChecks = slices.Concat(p.Checks, mapping.UnreadableChecks)
	return dev, nil
}

func (d Driver) profileOf(s devices.Settings, eng *engine) (*profiles.Profile, error) {
	name := s[devices.SettingProfile].Text()
	text := s["queries"].Text()
	switch {
	case text == "":
		return mapping.Find(d.Profiles, Kind, cmp.Or(name, eng.name))
	case name != "":
		return nil, devices.BadSetting(devices.SettingProfile, "give either profile or queries")
	}
	p, err := profiles.Parse("queries", "queries", []byte(text), map[string]profiles.Check{Kind: Check})
	if err != nil {
		return nil, &model.Error{Kind: model.KindInvalid, Name: "queries", Err: err}
	}
	return p, nil
}

// target is a server and how to sign in to it.
type target struct {
	engine                   *engine
	endpoint                 devices.Endpoint
	socket                   string // replaces endpoint unless it is empty
	database, user, password string
	tls                      *tls.Config // nil for none
}

func (t *target) String() string { return cmp.Or(t.socket, t.endpoint.String()) }

// dial connects to the server if the allow-list in ctx permits it. No allow-list permits a Unix socket.
func (t *target) dial(ctx context.Context) (net.Conn, error) {
	if t.socket != "" {
		conn, err := egress.Dial(ctx, "unix", t.socket)
		return conn, sandbox.Explain(t.socket, err)
	}
	return egress.Dial(ctx, "tcp", t.endpoint.String())
}

// targetOf reads the settings of the connection. Its errors never quote the URL, which may contain a
// password.
func targetOf(s devices.Settings) (*target, error) {
	u, err := url.Parse(s["url"].Text())
	if err != nil || engines[u.Scheme] == nil || u.Host == "" {
		return nil, devices.BadSetting("url", "write postgres://HOST:PORT/DATABASE or mysql://HOST:PORT/DATABASE")
	}
	t := &target{
		engine: engines[u.Scheme], socket: s["socket"].Text(),
		database: strings.TrimPrefix(u.Path, "/"), user: s["user"].Text(), password: s["password"].Text(),
	}
	switch {
	case u.User != nil:
		return nil, devices.BadSetting("url", "user and password have settings of their own")
	case u.RawQuery != "" || u.Fragment != "":
		return nil, devices.BadSetting("url", "it takes no parameters; use the settings tls, ca and server_name")
	case t.user == "":
		return nil, devices.BadSetting("user", "it is missing")
	case strings.Contains(t.user+t.database, "\x00"): // it would end the field, and begin another
		return nil, devices.BadSetting("user", "the names of the user and the database cannot contain the character 0")
	case t.socket != "" && !filepath.IsAbs(t.socket):
		return nil, devices.BadSetting("socket", "write an absolute path, like /run/mysqld/mysqld.sock")
	}
	if t.endpoint, err = devices.ParseEndpoint("url", u.Host, t.engine.port); err != nil {
		return nil, err
	}
	if s["tls"].Bool() && t.socket == "" {
		t.tls, err = devices.ClientTLS(s, t.endpoint.Host)
	}
	return t, err
}
