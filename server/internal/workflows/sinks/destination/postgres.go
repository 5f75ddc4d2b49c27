package destination

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"banyan/internal/invalid"
)

var postgresTable = regexp.MustCompile(`^([a-z_][a-z0-9_]{0,62}\.)?[a-z_][a-z0-9_]{0,62}$`)

var postgresTypes = [...]string{Text: "text", JSON: "jsonb", Time: "timestamptz", Integer: "bigint", Float: "double precision", Bytes: "bytea"}

// withoutNUL replaces the character 0 in JSON, which PostgreSQL cannot store. The first pair keeps
// an escaped backslash from being taken for the start of an escape.
var withoutNUL = strings.NewReplacer(`\\`, `\\`, `\u0000`, `\ufffd`)

type postgres struct {
	Server
	tls             *tls.Config
	database, table string
}

// Postgres inserts one row for each record, unless the table has its ID already. It creates the
// table if there is none. Of several addresses it uses the first that accepts writes.
func Postgres(server Server, database, table string) (Destination, error) {
	config, err := server.Validate("db.example:5432")
	switch {
	case err != nil:
		return nil, err
	case server.Username == "":
		return nil, invalid.Setting("username", "name a role that may insert into the table", "it is required")
	case database == "":
		return nil, invalid.Setting("database", "name a database that exists", "it is required")
	case !postgresTable.MatchString(table):
		return nil, invalid.Setting("table", "write it like banyan_events", "expected NAME or SCHEMA.NAME, of lower-case letters, digits and underscores")
	}
	return &postgres{Server: server, tls: config, database: database, table: table}, nil
}

// config sets every connection parameter explicitly, so that a sink cannot use the host's credentials
// from PG* variables or ~/.pgpass.
func (p *postgres) config() (*pgconn.Config, error) {
	config, err := pgconn.ParseConfig("host=localhost port=5432 user=banyan password=none sslmode=disable target_session_attrs=read-write connect_timeout=10")
	if err != nil {
		return nil, err
	}
	config.User = p.Username
	config.Password = p.Password
	config.Database = p.database
	config.RuntimeParams = map[string]string{"application_name": "banyan", "client_encoding": "UTF8"}
	var all []*pgconn.FallbackConfig
	for _, address := range p.Addresses {
		host, port, _ := net.SplitHostPort(address) // Validate has checked both
		number, _ := strconv.ParseUint(port, 10, 16)
		server := &pgconn.FallbackConfig{Host: host, Port: uint16(number), TLSConfig: p.tls.Clone()}
		if server.TLSConfig != nil {
			server.TLSConfig.ServerName = host
		}
		all = append(all, server)
	}
	config.Host = all[0].Host
	config.Port = all[0].Port
	config.TLSConfig = all[0].TLSConfig
	config.Fallbacks = all[1:]
	return config, nil
}

func (p *postgres) Open(ctx context.Context, layout *Layout) (Writer, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	config, err := p.config()
	if err != nil {
		return nil, err
	}
	conn, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return nil, err
	}

	table := `"` + strings.ReplaceAll(p.table, ".", `"."`) + `"`
	w := &postgresWriter{conn: conn, layout: layout, table: table, insert: insertStatement(table, *layout)}
	// CREATE TABLE IF NOT EXISTS needs the right to create, even where the table exists.
	found := conn.ExecParams(ctx, "SELECT 1 WHERE to_regclass($1) IS NOT NULL", [][]byte{[]byte(table)}, nil, nil, nil).Read()
	if err = found.Err; err == nil && len(found.Rows) == 0 {
		err = conn.ExecParams(ctx, createStatement(table, *layout), nil, nil, nil, nil).Read().Err
	}
	if err != nil {
		w.Close()
		return nil, fmt.Errorf("creating the table %s: %w", p.table, err)
	}

	if err := w.skipRepeats(ctx); err != nil {
		w.Close()
		return nil, fmt.Errorf("reading the indexes of %s: %w", p.table, err)
	}

	// An empty batch shows at once whether the columns and rights fit.
	if _, err := w.Write(ctx, nil); err != nil {
		w.Close()
		return nil, err
	}
	return w, nil
}

func createStatement(table string, layout Layout) string {
	columns := []string{"seq bigint GENERATED ALWAYS AS IDENTITY"}
	for _, c := range layout {
		columns = append(columns, `"`+c.Name+`" `+postgresTypes[c.Type])
	}
	return fmt.Sprintf("CREATE TABLE IF NOT EXISTS %s (%s, PRIMARY KEY (id))", table, strings.Join(columns, ", "))
}

// insertStatement inserts a JSON array of records in its order, in one transaction.
func insertStatement(table string, layout Layout) string {
	var names, values, given []string
	for _, c := range layout {
		name := `"` + c.Name + `"`
		value, as := name, postgresTypes[c.Type]
		if c.Type == Bytes {
			value, as = "decode("+name+", 'base64')", "text"
		}
		names = append(names, name)
		values = append(values, value)
		given = append(given, name+" "+as)
	}
	return fmt.Sprintf("INSERT INTO %s (%s) SELECT %s FROM ROWS FROM (json_to_recordset($1::json) AS (%s)) WITH ORDINALITY ORDER BY ordinality",
		table, strings.Join(names, ", "), strings.Join(values, ", "), strings.Join(given, ", "))
}
