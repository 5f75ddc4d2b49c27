package sql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
)

// postgresDefaults sets every parameter that PG* variables and the files in ~ could supply.
const postgresDefaults = "host=localhost port=5432 user=none password=none passfile=/dev/null connect_timeout=0 target_session_attrs=any " +
	"sslmode=disable sslrootcert='' sslcert='' sslkey='' sslcertmode=allow sslnegotiation=postgres " +
	"channel_binding=prefer require_auth='' min_protocol_version=3.0 max_protocol_version=3.0"

// Types whose text is rewritten.
const (
	oidBool        = 16
	oidTimestampTZ = 1184
	oidInterval    = 1186
)

var hourOffset = regexp.MustCompile(`[-+]\d\d$`)

type postgresSession struct {
	conn     *pgconn.PgConn
	received atomic.Int64 // bytes since the last query began
}

// metered bounds all that a server sends for one query, since the library also stores messages that
// are not rows.
type metered struct {
	net.Conn
	received *atomic.Int64
}

func (m metered) Read(p []byte) (int, error) {
	if m.received.Load() > 2*maxReply { // with space for the framing of the rows
		return 0, errTooLarge
	}
	n, err := m.Conn.Read(p)
	m.received.Add(int64(n))
	return n, err
}

func connectPostgres(ctx context.Context, t *target) (session, error) {
	config, err := pgconn.ParseConfig(postgresDefaults)
	if err != nil {
		return nil, err
	}
	config.Host = t.endpoint.Host
	config.Port = t.endpoint.Port
	config.TLSConfig = t.tls
	config.Fallbacks = nil
	config.User = t.user
	config.Password = t.password
	config.Database = cmp.Or(t.database, "postgres")
	config.RuntimeParams = map[string]string{"application_name": "banyan", "client_encoding": "UTF8", "DateStyle": "ISO"}
	config.MaxProtocolMessageBodyLen = maxReply
	config.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil } // Dial resolves
	s := &postgresSession{}
	config.DialFunc = func(dialCtx context.Context, _, _ string) (net.Conn, error) {
		// A cancel request dials with a context of its own, which lacks the tenant's allow-list.
		allowed, cancel := context.WithCancel(context.WithoutCancel(ctx))
		defer cancel()
		defer context.AfterFunc(dialCtx, cancel)()
		conn, err := t.dial(allowed)
		if err != nil {
			return nil, err
		}
		return metered{conn, &s.received}, nil
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if s.conn, err = pgconn.ConnectConfig(ctx, config); err != nil {
		return nil, postgresConnectError(err)
	}
	return s, nil
}

// postgresConnectError returns the cause of an error without the library's account of its attempts.
func postgresConnectError(err error) error {
	var reported *pgconn.PgError
	var dialled *net.OpError
	var failed *pgconn.ConnectError
	switch {
	case errors.As(err, &reported):
		return postgresError(reported)
	case errors.As(err, &dialled):
		return dialled
	case strings.Contains(err.Error(), "server refused TLS"):
		return errNoTLS
	case errors.As(err, &failed):
		return failed.Unwrap()
	}
	return err
}

func postgresError(e *pgconn.PgError) error {
	if e.Position > 0 {
		return fmt.Errorf("%.200s, at character %d (%.5s)", e.Message, e.Position, e.Code)
	}
	return fmt.Errorf("%.200s (%.5s)", e.Message, e.Code)
}

func (s *postgresSession) query(ctx context.Context, text string, limit time.Duration, into *result) error {
	s.received.Store(0)
	err := s.conn.Exec(ctx, fmt.Sprintf("BEGIN READ ONLY; SET LOCAL intervalstyle = iso_8601; SET LOCAL statement_timeout = %d", limit.Milliseconds())).Close()
	if err != nil {
		return err
	}
	err = s.fetch(ctx, text, into)
	var reported *pgconn.PgError
	var oversized *pgproto3.ExceededMaxBodyLenErr
	switch {
	case errors.As(err, &oversized):
		return errTooLarge
	case errors.As(err, &reported):
		if s.conn.Exec(ctx, "ROLLBACK").Close() != nil {
			return postgresError(reported)
		}
		return refusal{postgresError(reported)}
	case err != nil:
		return err
	}
	return s.conn.Exec(ctx, "ROLLBACK").Close()
}

// fetch uses the extended protocol, in which the server refuses more than one statement.
func (s *postgresSession) fetch(ctx context.Context, text string, into *result) error {
	reader := s.conn.ExecParams(ctx, text, nil, nil, nil, nil)
	fields := reader.FieldDescriptions()
	for _, field := range fields {
		into.columns = append(into.columns, field.Name)
	}
	for reader.NextRow() {
		row := make([]*string, len(reader.Values()))
		for i, raw := range reader.Values() {
			if raw != nil && i < len(fields) {
				row[i] = new(postgresText(fields[i].DataTypeOID, string(raw)))
			}
		}
		if err := into.add(row); err != nil {
			_ = s.conn.Conn().Close() // instead of reading the rest
			_, _ = reader.Close()
			return err
		}
	}
	_, err := reader.Close()
	return err
}

func postgresText(oid uint32, text string) string {
	switch {
	case oid == oidBool && text == "t":
		return "true"
	case oid == oidBool && text == "f":
		return "false"
	case oid == oidTimestampTZ && hourOffset.MatchString(text):
		return text + ":00"
	case oid == oidInterval:
		return intervalSeconds(text)
	}
	return text
}

var isoInterval = regexp.MustCompile(`^P(?:(-?\d+)Y)?(?:(-?\d+)M)?(?:(-?\d+)D)?T?(?:(-?\d+)H)?(?:(-?\d+)M)?(?:(-?[\d.]+)S)?$`)

// intervalSeconds converts an interval as extract(epoch FROM ...) does.
func intervalSeconds(text string) string {
	found := isoInterval.FindStringSubmatch(text)
	if found == nil {
		return text
	}
	total := 0.0
	for i, seconds := range []float64{365.25 * 86400, 30 * 86400, 86400, 3600, 60, 1} {
		count, _ := strconv.ParseFloat(found[i+1], 64) // 0 for a part that is left out
		total += count * seconds
	}
	return strconv.FormatFloat(total, 'f', -1, 64)
}

func (*postgresSession) isMariaDB() bool { return false }

func (s *postgresSession) close() {
	ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
	defer cancel()
	_ = s.conn.Close(ctx) // it only says goodbye
	_ = s.conn.Conn().Close()
}
