package sql

import (
	"cmp"
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"
)

// mysqlConn is what the library's connections implement.
type mysqlConn interface {
	driver.Conn
	driver.ExecerContext
	driver.QueryerContext
}

type mysqlSession struct {
	conn    mysqlConn
	wire    *mysqlWire
	mariaDB bool
}

func connectMySQL(ctx context.Context, t *target) (session, error) {
	conn, err := t.dial(ctx)
	if err != nil {
		return nil, err
	}
	s := &mysqlSession{wire: &mysqlWire{Conn: conn, from: conn, to: conn, tls: t.tls}}
	if err := s.signIn(ctx, t); err != nil {
		_ = conn.Close()
		return nil, s.explain(err)
	}
	return s, nil
}

func (s *mysqlSession) signIn(ctx context.Context, t *target) error {
	config := mysql.NewConfig() // without multi-statements, local files and cleartext authentication
	config.User = t.user
	config.Passwd = t.password
	config.DBName = t.database
	config.Logger = &mysql.NopLogger{}
	config.Net, config.Addr = "tcp", t.endpoint.String()
	if t.tls != nil || t.socket != "" {
		config.Net = "unix" // tells caching_sha2_password that the channel is secure, as the server sees it
	}
	config.DialFunc = func(context.Context, string, string) (net.Conn, error) { return s.wire, nil }
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return err
	}
	conn, err := connector.Connect(ctx)
	if err != nil {
		return err
	}
	s.conn, _ = conn.(mysqlConn)
	version := &result{maxRows: 1}
	if err = s.fetch(ctx, "SELECT VERSION()", version); err != nil {
		_ = conn.Close()
		return err
	}
	s.mariaDB = len(version.rows) == 1 && version.rows[0][0] != nil && strings.Contains(*version.rows[0][0], "MariaDB")
	return nil
}

// explain replaces the library's "invalid connection" with the cause.
func (s *mysqlSession) explain(err error) error {
	if reported, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return fmt.Errorf("%.200s (%d)", reported.Message, reported.Number)
	}
	if err == nil {
		return nil
	}
	return cmp.Or(s.wire.err, err)
}

func (s *mysqlSession) exec(ctx context.Context, statements ...string) error {
	for _, text := range statements {
		if _, err := s.conn.ExecContext(ctx, text, nil); err != nil {
			return s.explain(err)
		}
	}
	return nil
}

func (s *mysqlSession) query(ctx context.Context, text string, limit time.Duration, into *result) error {
	timer := fmt.Sprintf("max_execution_time = %d", limit.Milliseconds())
	if s.mariaDB {
		timer = fmt.Sprintf("max_statement_time = %.3f", limit.Seconds())
	}
	// A server's default for sql_select_limit would cut results silently.
	if err := s.exec(ctx, "SET NAMES utf8mb4, SESSION sql_select_limit = 18446744073709551615, "+timer, "START TRANSACTION READ ONLY"); err != nil {
		return err
	}
	err := s.fetch(ctx, text, into)
	switch {
	case err == nil:
		return s.exec(ctx, "ROLLBACK")
	case errors.As(err, new(*mysql.MySQLError)) && s.exec(ctx, "ROLLBACK") == nil:
		return refusal{s.explain(err)}
	}
	return s.explain(err)
}

func (s *mysqlSession) fetch(ctx context.Context, text string, into *result) error {
	rows, err := s.conn.QueryContext(ctx, text, nil)
	if err != nil {
		return err
	}
	into.columns = rows.Columns()
	types, _ := rows.(driver.RowsColumnTypeDatabaseTypeName)
	values := make([]driver.Value, len(into.columns))
	for err = rows.Next(values); err == nil; err = rows.Next(values) {
		row := make([]*string, len(values))
		for i, v := range values {
			row[i] = mysqlText(types.ColumnTypeDatabaseTypeName(i), v)
		}
		if err := into.add(row); err != nil {
			_ = s.conn.Close() // instead of reading the rest
			_ = rows.Close()
			return err
		}
	}
	// Close would wait for further results without watching ctx.
	defer context.AfterFunc(ctx, func() { _ = s.wire.Close() })()
	if closeErr := rows.Close(); errors.Is(err, io.EOF) {
		return closeErr
	}
	return err
}

func mysqlText(typeName string, value driver.Value) *string {
	switch v := value.(type) {
	case nil:
		return nil
	case []byte:
		if typeName == "BIT" && len(v) <= 8 {
			return new(new(big.Int).SetBytes(v).String())
		}
		return new(string(v))
	}
	return new(fmt.Sprint(value))
}

func (s *mysqlSession) isMariaDB() bool { return s.mariaDB }

func (s *mysqlSession) close() {
	_ = s.wire.SetDeadline(time.Now().Add(100 * time.Millisecond))
	_ = s.conn.Close() // it only says goodbye
}
