package disk

import (
	"context"
	"crypto/sha256"
	"database/sql"
	_ "embed"
	"errors"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/journal"
	"banyan/server/internal/timeseries/history/archive/segment"
	"banyan/tree"

	"github.com/klauspost/compress/zstd"
	_ "github.com/mattn/go-sqlite3" // the driver
)

var (
	//go:embed schema.sql
	Schema1 string
	//go:embed schema2.sql
	Schema2 string
	//go:embed schema3.sql
	schema3 string
	//go:embed extension.sql
	extension string
	// migrations[n] leads from version n to the next.
	migrations = []string{Schema1, Schema2, schema3}
	// sqlWhitespace matches the comments and indentation of a script, which SQLite would otherwise
	// store with the schema.
	sqlWhitespace = regexp.MustCompile(`(\s|--.*)+`)
)

// maxUnpacked bounds a decompressed block or journal row.
const maxUnpacked = 256 << 20

// DB is a connection to history.db, and is used by one goroutine at a time. Only Read, and the
// methods that say so, are safe for concurrent use.
type DB struct {
	// SQL is one connection, so that a query can run while the rows of another are open, and sees the
	// current transaction.
	SQL      *sql.Conn
	pool     *sql.DB
	file     string
	tree     *tree.Tree
	cache    map[Key]Series
	version  int64            // state.edits when a reader filled its cache
	common   map[int64][]byte // cache of shared prefixes; see blocks.go
	unpacker *zstd.Decoder
	tables   *tables
	files    *files
	catalog  *catalog // nil until it is loaded
	reader   segment.Reader

	// Scratch space that reads reuse, for an unpacked and a decoded block.
	unpacked []byte
	block    *blockDecoder

	// Only the writer has these.
	packer       *zstd.Encoder
	seenPrefixes map[[sha256.Size]byte]seenPrefix
	serial       uint64 // see nextCommonID
	readers      readers
	log          writeAheadLog
	row          journal.Row
	changes      map[segment.ID]*segmentChange // of the current transaction

	// Change tracking while a segment is written; see Draft and Watch.
	lastDraft        segment.ID
	touched          map[int64]int64 // by series ID, the earliest time that was changed; nil if not tracking
	deletedMeanwhile bool

	// Expected is as in View.
	Expected func(Key) int64
}

// DataSource returns the SQLite data source name for a history file.
func DataSource(file string) string {
	options := url.Values{"_synchronous": {"FULL"}, "_busy_timeout": {"5000"}, "_cache_size": {"-1024"}, "_stmt_cache_size": {"48"}}
	// This keeps the index of the write-ahead log on the heap, and locks other processes out. As a
	// mapped file the index is written back constantly, which costs more than an idle node's flushes.
	options.Set("vfs", "unix-excl")
	name := url.URL{Scheme: "file", Opaque: (&url.URL{Path: file}).EscapedPath(), RawQuery: options.Encode()}
	return name.String()
}

// OpenDatabase opens or creates a history file, migrates it, and returns the writer's connection.
func OpenDatabase(ctx context.Context, file string, t *tree.Tree) (*DB, error) {
	// SQLite would create the file readable by everybody.
	created, err := os.OpenFile(file, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := created.Close(); err != nil {
		return nil, err
	}

	d, err := connect(ctx, &DB{file: file, tree: t, files: newFiles(file)}, "")
	if err != nil {
		return nil, err
	}
	d.changes = map[segment.ID]*segmentChange{}
	d.seenPrefixes = map[[sha256.Size]byte]seenPrefix{}
	d.readers.slots = make(chan struct{}, maxReaders)
	d.serial = uint64(time.Now().Unix()) // differs from the serial numbers of earlier runs
	if d.packer, err = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest),
		zstd.WithWindowSize(64<<10), zstd.WithLowerEncoderMem(true), zstd.WithAllLitEntropyCompression(true)); err != nil {
		return nil, errors.Join(err, d.Close())
	}

	if err := d.prepare(ctx); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	if err := d.checkFiles(ctx); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

// decoder returns a DB without a connection, which can only decode the blocks of segments.
func (d *DB) decoder() (*DB, error) {
	unpacker, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxUnpacked))
	return &DB{
		file: d.file, tree: d.tree, files: d.files, tables: plainTables, version: -1, cache: map[Key]Series{}, common: map[int64][]byte{},
		unpacker: unpacker, reader: segment.Reader{Store: &d.files.Store, Unpacker: unpacker},
	}, err
}

// connect opens another connection to the file of a DB.
func connect(ctx context.Context, other *DB, options string) (*DB, error) {
	d, err := other.decoder()
	if err != nil {
		return nil, err
	}
	if d.pool, err = sql.Open("sqlite3", DataSource(d.file)+options); err != nil {
		return nil, err
	}
	if d.SQL, err = d.pool.Conn(ctx); err != nil {
		return nil, errors.Join(err, d.pool.Close())
	}
	return d, nil
}

// prepare configures the connection and migrates the schema.
func (d *DB) prepare(ctx context.Context) error {
	// The first two take effect only in a new file, and only before the third. A block has 0.2 to 3 KB:
	// with pages of 4 KB, nearly half of the file would be empty.
	const pragmas = `PRAGMA page_size = 1024; PRAGMA auto_vacuum = incremental; PRAGMA journal_mode = WAL;
		PRAGMA wal_autocheckpoint = 1000; PRAGMA journal_size_limit = 1048576;
		PRAGMA temp_store = MEMORY; PRAGMA trusted_schema = 0; PRAGMA secure_delete = FAST`
	if _, err := d.SQL.ExecContext(ctx, pragmas); err != nil {
		return err
	}

	const versionQuery = "SELECT user_version, EXISTS (SELECT 1 FROM pragma_table_info('series') WHERE name = 'corrected') FROM pragma_user_version"
	var version int
	var extended bool
	switch err := d.SQL.QueryRowContext(ctx, versionQuery).Scan(&version, &extended); {
	case err != nil:
		return err
	case version < 0 || version > segmentedVersion:
		return model.Errorf(model.KindUnsupported, "it was written by a later version (schema %d)", version)
	case version == segmentedVersion:
		d.tables = segmentedTables
		return nil
	case extended:
		return nil
	}
	return d.Write(ctx, func(ctx context.Context, tx *Tx) error {
		script := strings.Join(migrations[min(version, len(migrations)):], "\n") + extension
		if _, err := tx.ExecContext(ctx, sqlWhitespace.ReplaceAllString(script, " ")); err != nil {
			return err
		}
		return tx.joinRetyped(ctx)
	})
}

func (d *DB) Close() error {
	err := d.readers.close()
	if d.packer != nil { // it is the writer
		d.files.Close()
	}
	d.unpacker.Close()
	_ = d.SQL.Close() // it only returns the connection to the pool
	return errors.Join(err, d.pool.Close())
}

// Tx is a transaction.
type Tx struct {
	*sql.Tx
	DB *DB
	// KeepsRows promises that no row of the table "series" changes, so readers can keep their caches.
	KeepsRows bool
	// Blocks counts the blocks and series written or deleted in the table, which dominate the time
	// that a transaction takes.
	Blocks int
}

// Write runs a transaction. It ignores the cancellation of ctx: transactions are short, and the
// driver would start a goroutine for each statement.
func (d *DB) Write(ctx context.Context, change func(context.Context, *Tx) error) error {
	ctx = context.WithoutCancel(ctx)
	tx, err := d.SQL.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	w := &Tx{Tx: tx, DB: d}
	defer clear(d.changes)
	if err = change(ctx, w); err == nil {
		err = w.storeChanges(ctx)
	}
	if err == nil && !w.KeepsRows {
		_, err = tx.ExecContext(ctx, "UPDATE state SET edits = edits + 1")
	}
	if err == nil && !w.KeepsRows {
		_, err = tx.ExecContext(ctx, "DELETE FROM common WHERE users = 0") // last, since blocks are decoded after they are deleted
	}
	if err != nil {
		_ = tx.Rollback() // SQLite has done so already after an I/O error
	} else {
		err = tx.Commit()
	}
	if err != nil {
		d.catalog = nil
		return err
	}
	d.restartLog(ctx)
	return nil
}

// Pack compresses data. Only the writer can call it.
func (d *DB) Pack(data []byte) []byte { return d.packer.EncodeAll(data, nil) }

// Unpack decompresses the output of Pack.
func (d *DB) Unpack(packed []byte) ([]byte, error) { return d.UnpackTo(nil, packed) }

// UnpackTo is Unpack, and appends to a slice.
func (d *DB) UnpackTo(to, packed []byte) ([]byte, error) {
	data, err := d.unpacker.DecodeAll(packed, to)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", codec.ErrDamaged, err)
	}
	return data, nil
}

type querier interface {
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}

// ErrEnough is returned by a visitor to end EachRow or a walk without an error.
var ErrEnough = errors.New("enough rows")

// EachRow scans each row of a query into the same variables and calls visit.
func EachRow(ctx context.Context, q querier, query string, args, into []any, visit func() error) error {
	rows, err := q.QueryContext(context.WithoutCancel(ctx), query, args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		err := errors.Join(ctx.Err(), rows.Scan(into...))
		if err == nil {
			err = visit()
		}
		if errors.Is(err, ErrEnough) {
			return nil
		} else if err != nil {
			return err
		}
	}
	return rows.Err()
}

// NewRow returns an empty row for the journal, which is valid until the next call.
func (d *DB) NewRow() *journal.Row {
	format := journal.Interleaved
	if d.IsSegmented() {
		format = journal.Columnar
	}
	d.row.Reset(format)
	return &d.row
}

// AddRow appends a row to the journal. Each section is a zstd frame with a Huffman code of its own,
// and Unpack joins them.
func (tx *Tx) AddRow(ctx context.Context, row *journal.Row) error {
	var packed []byte
	for _, section := range row.Sections() {
		packed = tx.DB.packer.EncodeAll(section, packed)
	}
	if len(packed) == 0 {
		return nil
	}

	// Given an ID that it has seen before, SQLite does not write the page of its AUTOINCREMENT counters.
	const insert = "INSERT INTO journal (id, format, data) VALUES ((SELECT coalesce(max(id), 0) + 1 FROM journal), ?, ?)"
	_, err := tx.ExecContext(ctx, insert, row.Format, packed)
	return err
}
