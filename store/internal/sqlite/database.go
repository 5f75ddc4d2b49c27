package sqlite

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/internal/fault"
	"banyan/internal/release/formats"
	"banyan/model"

	"github.com/mattn/go-sqlite3"
)

//go:embed sql
var migrations embed.FS

// minSQLite is the first version without a known bug that loses data in WAL mode.
const minSQLite = 3_051_003

// Durability is the connection setup for one type of file. PRAGMAs apply per connection, so they go
// in the DSN and are never run on a pool.
type Durability struct {
	synchronous string // FULL for authoritative files, NORMAL for caches
	CachePages  int    // page cache in KiB, less for readers; the kernel caches the file too, so more gains little
}

var (
	// Authoritative is for node.db, whose commits must survive a power cut.
	Authoritative = Durability{syncLevel(), 8 << 10}
	// AppendOnly is for the active segment of an event log, and for the Raft log. They are
	// authoritative, with a smaller cache than node.db because they are only appended to.
	AppendOnly = Durability{syncLevel(), 4 << 10}
	// Cache is for mirrors and last values, which may lose their newest writes.
	Cache = Durability{"NORMAL", 2 << 10}
)

// syncLevel returns the synchronous setting of authoritative files: FULL, unless a test has injected
// a bug.
func syncLevel() string {
	if fault.Planted(fault.SynchronousNormal) {
		return "NORMAL"
	}
	return "FULL"
}

// connector opens connections to one file.
type connector struct {
	driver *sqlite3.SQLiteDriver
	name   string
}

func (c connector) Connect(context.Context) (driver.Conn, error) { return c.driver.Open(c.name) }
func (c connector) Driver() driver.Driver                        { return c.driver }

// Open returns a connection pool for a file, of the given size. A read-only pool refuses writes.
func (d Durability) Open(file string, connections int, readOnly bool) *sql.DB {
	values := url.Values{
		"_journal_mode": {"WAL"}, "_synchronous": {d.synchronous}, "_foreign_keys": {"1"}, "_busy_timeout": {"5000"},
		"_cache_size": {strconv.Itoa(-d.CachePages)}, "mode": {"rwc"},
		"_mutex": {"no"}, // database/sql gives a connection to one goroutine at a time
	}
	switch d {
	case Cache:
		values.Set("_secure_delete", "1") // withdrawn data must not remain in the file
	case Authoritative:
		values.Set("_secure_delete", "FAST") // it adds no writes
	}
	if readOnly {
		values.Set("_query_only", "1")
		// Every reader fills its cache over time, and a single pass over the data gains nothing
		// from one.
		values.Set("_cache_size", strconv.Itoa(-max(d.CachePages/16, 1<<10)))
		values.Set("mode", "rw")
	}

	name := (&url.URL{Scheme: "file", Opaque: (&url.URL{Path: file}).EscapedPath(), RawQuery: values.Encode()}).String()
	hook := func(c *sqlite3.SQLiteConn) error {
		// The store runs checkpoints itself (see KeepLogShort), because automatic ones hide their
		// errors. Temporary data stays in memory, because temporary files are on another disk,
		// which may be full.
		for _, pragma := range []string{"PRAGMA wal_autocheckpoint = 0", "PRAGMA journal_size_limit = 67108864", "PRAGMA trusted_schema = 0", "PRAGMA temp_store = MEMORY"} {
			if _, err := c.Exec(pragma, nil); err != nil {
				return err
			}
		}
		return nil
	}
	db := sql.OpenDB(connector{&sqlite3.SQLiteDriver{ConnectHook: hook}, name})
	db.SetMaxOpenConns(connections)
	db.SetMaxIdleConns(connections)
	return db
}

// OpenCopy opens an immutable file for reading. It writes nothing, not even a WAL or its index.
func OpenCopy(file string) *sql.DB {
	values := url.Values{"mode": {"ro"}, "immutable": {"1"}, "_foreign_keys": {"1"}, "_query_only": {"1"}, "_cache_size": {"-4096"}, "_mutex": {"no"}}
	name := (&url.URL{Scheme: "file", Opaque: (&url.URL{Path: file}).EscapedPath(), RawQuery: values.Encode()}).String()
	hook := func(c *sqlite3.SQLiteConn) error {
		_, err := c.Exec("PRAGMA trusted_schema = 0", nil)
		return err
	}
	db := sql.OpenDB(connector{&sqlite3.SQLiteDriver{ConnectHook: hook}, name})
	db.SetConnMaxIdleTime(idleConnection)
	return db
}

// OpenPlain opens a file without the settings of a Durability, for scratch copies. name is a file URL.
func OpenPlain(name string) *sql.DB { return sql.OpenDB(connector{&sqlite3.SQLiteDriver{}, name}) }

// idleConnection is how long an idle connection to one of many files stays open. Each caches a few
// MiB.
const idleConnection = time.Minute

// CheckVersion refuses a library that is too old.
func CheckVersion() error {
	text, number, _ := sqlite3.Version()
	return newEnough(text, number)
}

func newEnough(text string, number int) error {
	if number < minSQLite {
		return model.Errorf(model.KindUnsupported, "this program was built with SQLite %s, at least 3.51.3 is needed", text)
	}
	return nil
}

// check verifies the connection's actual settings, since SQLite ignores a misspelt PRAGMA.
func (d Durability) check(ctx context.Context, conn *sql.Conn) error {
	levels := map[int]string{0: "OFF", 1: "NORMAL", 2: "FULL", 3: "EXTRA"}
	var mode string
	var level, foreignKeys int
	err := errors.Join(
		conn.QueryRowContext(ctx, "PRAGMA journal_mode").Scan(&mode),
		conn.QueryRowContext(ctx, "PRAGMA synchronous").Scan(&level),
		conn.QueryRowContext(ctx, "PRAGMA foreign_keys").Scan(&foreignKeys))
	if err != nil {
		return err
	}
	if mode != "wal" || levels[level] != d.synchronous || foreignKeys != 1 {
		return model.Errorf(model.KindInternal, "the database runs with journal_mode=%s, synchronous=%s, foreign_keys=%d: it must be wal, %s, 1",
			mode, levels[level], foreignKeys, d.synchronous)
	}
	return nil
}

// migrate brings a file to the newest layout by running the scripts in sql/KIND that are numbered
// above its current one.
func migrate(ctx context.Context, conn *sql.Conn, kind string) error {
	newest, err := NewestLayout(kind)
	if err != nil {
		return err
	}
	var have int
	if err := conn.QueryRowContext(ctx, "PRAGMA user_version").Scan(&have); err != nil {
		return err
	}
	if have > newest {
		return &model.Error{
			Kind: model.KindUnsupported, Op: "open", Remedy: "use the newer version of the program",
			Detail: fmt.Sprintf("the database has layout %d, this version knows layouts up to %d", have, newest),
		}
	}
	if have < 0 {
		return model.Errorf(model.KindCorrupt, "the database has layout %d", have)
	}

	for number := have + 1; number <= newest; number++ {
		script, err := Script(kind, number)
		if err != nil {
			return err
		}
		// The script and the version number share a transaction, so a crash leaves the old layout
		// or the new one.
		statements := fmt.Sprintf("BEGIN IMMEDIATE;\n%s\nPRAGMA user_version = %d;\nCOMMIT;", script, number)
		if _, err := conn.ExecContext(ctx, statements); err != nil {
			return fmt.Errorf("migrating the database to layout %d: %w", number, err)
		}
	}
	return nil
}

// Script returns the statements that bring a type of file to a layout from the one before.
func Script(kind string, number int) ([]byte, error) {
	return migrations.ReadFile(path.Join("sql", kind, fmt.Sprintf("%04d.sql", number)))
}

// NewestLayout returns the newest layout number for a type of file. While an upgrade is on trial it
// is the previous version's layout, so the code must also work without a new script.
func NewestLayout(kind string) (int, error) {
	entries, err := fs.ReadDir(migrations, path.Join("sql", kind))
	return formats.Newest(kind, len(entries)), err
}

// Layouts returns the layout that this version writes for each type of file.
func Layouts() map[string]int {
	all := map[string]int{}
	kinds, _ := fs.ReadDir(migrations, "sql") // they are embedded
	for _, kind := range kinds {
		all[kind.Name()], _ = NewestLayout(kind.Name())
	}
	return all
}

// IsDamaged reports whether an error means that the file is corrupt, rather than a fault of the
// disk or the request.
func IsDamaged(err error) bool {
	var e sqlite3.Error
	if !errors.As(err, &e) {
		return false
	}
	if e.Code == sqlite3.ErrError {
		return slices.ContainsFunc(wrongLayout, func(text string) bool { return strings.Contains(e.Error(), text) })
	}
	return e.Code == sqlite3.ErrCorrupt || e.Code == sqlite3.ErrNotADB || e.Code == sqlite3.ErrFormat
}

// wrongLayout lists the messages of the generic SQLITE_ERROR that mean a file lacks the layout its
// version promises. Other causes, such as a bad statement, an integer overflow or an open
// transaction, say nothing about the file, and must not cause it to be discarded.
var wrongLayout = []string{
	"no such table", "no such column", "no such index", "no such collation", "no such function", "unknown function",
	"has no column named", "already exists", "duplicate column name", "values were supplied", "foreign key mismatch", "ON CONFLICT clause does not match",
	"unsupported file format", "malformed",
}
