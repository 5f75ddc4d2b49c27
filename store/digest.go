package store

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"banyan/model"
	"banyan/store/internal/sqlite"

	"github.com/mattn/go-sqlite3"
)

// comparedTable is a table of node.db as cluster members compare it. Its query returns a name, a
// value and whether the value is opaque. It leaves out row keys, which differ between files.
type comparedTable struct {
	name, query string
	listed      bool // the rows are meaningful to an administrator, so they are listed
}

const itemSetting = "setting"

// The audit log is compared by its head, which is a hash of all its rows.
var comparedTables = []comparedTable{
	{"context", `SELECT path, kind || iif(label = '', '', ' ' || quote(label)) || iif(tags = '', '', ' ' || quote(tags)) ||
		coalesce(' at ' || latitude || ',' || longitude, ''), 0 FROM contexts`, true},
	{itemSetting, "SELECT c.path || ':' || s.name, s.value, s.sealed FROM settings s JOIN contexts c ON c.key = s.context", true},
	{"record", "SELECT space || '/' || key, value, 1 FROM records", true},
	{"revision", "SELECT path, concat_ws(' ', ordinal, random, number, revision_epoch, revision, hex(schema)), 1 FROM contexts", false},
	{"epoch", "SELECT ordinal, concat_ws(' ', random, first_revision), 1 FROM epochs", false},
	{"audit log", "SELECT revision, hex(audit_hash), 1 FROM counters WHERE audit > 0", false},
	{"request", "SELECT hex(id), done, 1 FROM requests UNION ALL SELECT hex(id), 10 + fate, 1 FROM ledger", false},
}

// queuePaths finds queues by the name that the keys of their records contain.
var queuePaths = comparedTable{query: "SELECT printf('%x-%x', random, number), path, 0 FROM contexts WHERE kind = 'queue'"}

// Snapshot is node.db as it was at one moment, while the writer goes on. It is for one goroutine.
type Snapshot struct {
	store *Store
	db    *sql.DB
	tx    *sql.Tx
}

// Snapshot opens a Snapshot, which the caller closes. It has a connection of its own, so that a
// long scan does not take one from other readers.
func (s *Store) Snapshot() (*Snapshot, error) {
	db := sqlite.Authoritative.Open(s.nodeFile(), 1, true)
	tx, err := db.Begin()
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	s.copying.Add(1)
	snapshot := &Snapshot{store: s, db: db, tx: tx}
	// SQLite takes the transaction's snapshot at its first read.
	if err := tx.QueryRow("SELECT count(*) FROM counters").Scan(new(int)); err != nil {
		return nil, errors.Join(err, snapshot.Close())
	}
	return snapshot, nil
}

// Close releases the snapshot.
func (s *Snapshot) Close() error {
	defer s.store.copying.Add(-1)
	return errors.Join(s.tx.Rollback(), s.db.Close())
}

func (s *Snapshot) walk(ctx context.Context, p *comparedTable, visit func(name string, value []byte, opaque bool) error) error {
	// With ctx, the driver would start a goroutine for each row.
	rows, err := s.tx.QueryContext(context.WithoutCancel(ctx), p.query) //nolint:rowserrcheck // ScanAll does
	if err != nil {
		return err
	}
	return sqlite.ScanAll(rows, func(rows *sql.Rows) error {
		var name string
		var value sql.RawBytes
		var opaque bool
		if err := errors.Join(ctx.Err(), rows.Scan(&name, &value, &opaque)); err != nil {
			return err
		}
		return visit(name, value, opaque)
	})
}

func hashRow(name string, value []byte) uint64 {
	sum := sha256.Sum256(append(append([]byte(name), 0), value...))
	return binary.BigEndian.Uint64(sum[:])
}

// Digest returns a checksum for each kind of row. Databases to which the same commits were applied
// have the same checksums, in whatever order their rows are stored.
func (s *Snapshot) Digest(ctx context.Context) (map[string]uint64, error) {
	sums := map[string]uint64{}
	for i := range comparedTables {
		var sum uint64
		err := s.walk(ctx, &comparedTables[i], func(name string, value []byte, _ bool) error {
			sum += hashRow(name, value)
			return nil
		})
		if err != nil {
			return nil, err
		}
		sums[comparedTables[i].name] = sum
	}
	return sums, nil
}

// Item is a context, a setting, a record or an audit row, described for an administrator.
type Item struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	Text string `json:"text"` // never a secret or the content of a record
	Sum  uint64 `json:"sum"`  // checksum of the whole value
}

// maxItemText is the number of characters after which the text of an Item ends in "...".
const maxItemText = 200

// Items visits every context, setting and record, until visit returns an error.
func (s *Snapshot) Items(ctx context.Context, visit func(Item) error) error {
	queues := map[string]string{}
	err := s.walk(ctx, &queuePaths, func(name string, path []byte, _ bool) error {
		queues[name] = string(path)
		return nil
	})
	if err != nil {
		return err
	}

	for i := range comparedTables {
		p := &comparedTables[i]
		if !p.listed {
			continue
		}
		err := s.walk(ctx, p, func(name string, value []byte, opaque bool) error {
			item := Item{Kind: p.name, Name: name, Text: p.describe(value, opaque), Sum: hashRow(name, value)}
			if key, is := strings.CutPrefix(name, "queues/"); is {
				if id, _, _ := strings.Cut(strings.TrimPrefix(key, "queue/"), "/"); queues[id] != "" {
					item.Text += " of " + queues[id]
				}
			}
			return visit(item)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (p *comparedTable) describe(raw []byte, opaque bool) string {
	text := string(raw)
	switch {
	case opaque && p.name == itemSetting:
		return "(secret)"
	case opaque:
		return strconv.Itoa(len(raw)) + " bytes"
	case p.name == itemSetting:
		value, err := sqlite.DecodeValue(raw)
		if err != nil {
			return "(damaged)"
		}
		text = value.String()
	}
	if letters := []rune(text); len(letters) > maxItemText {
		return string(letters[:maxItemText]) + "..."
	}
	return text
}

// AuditAfter visits the audit rows of the commits after a revision, the oldest first.
func (s *Snapshot) AuditAfter(ctx context.Context, revision uint64, visit func(Item) error) error {
	rows, err := s.tx.QueryContext(ctx, "SELECT time, who, trim(operation || ' ' || path || iif(name = '', '', ':' || name) || ' ' || what), outcome "+ //nolint:rowserrcheck // ScanAll does
		"FROM audit WHERE revision > ?1 ORDER BY seq", revision)
	if err != nil {
		return err
	}
	return sqlite.ScanAll(rows, func(rows *sql.Rows) error {
		var at model.Time
		var who, what, outcome string
		if err := rows.Scan(&at, &who, &what, &outcome); err != nil {
			return err
		}
		return visit(Item{Kind: "audit", Name: what, Text: fmt.Sprintf("%s by %s: %s", at, who, outcome)})
	})
}

// IsCorrupt reports whether an error proves that the bytes of a file are wrong. Unlike the kind
// model.KindCorrupt, it excludes content that is intact and cannot be understood, which a copy of
// the file would have too.
func IsCorrupt(err error) bool {
	var e sqlite3.Error
	if errors.Is(err, errChecksum) {
		return true
	}
	return errors.As(err, &e) && (e.Code == sqlite3.ErrCorrupt || e.Code == sqlite3.ErrNotADB)
}

var errChecksum = errors.New("its checksum is wrong")
