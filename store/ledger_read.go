package store

import (
	"bytes"
	"context"
	"database/sql"
	"iter"
	"math"

	"banyan/model"
	"banyan/store/internal/sqlite"
)

// The functions in this file read committed rows, without bodies and results.

// LedgerOf returns a request's state, or false if it is unknown.
func (s *Store) LedgerOf(ctx context.Context, id RequestID) (Ledger, bool, error) {
	rows, err := s.ledgerWhere(ctx, "id = ?1", id[:])
	if err != nil || len(rows) == 0 {
		return Ledger{}, false, err
	}
	return rows[0], true, nil
}

// LedgerOpen returns the requests that have not ended.
func (s *Store) LedgerOpen(ctx context.Context) ([]Ledger, error) {
	return s.ledgerWhere(ctx, "fate < ?1", int64(model.FateDone))
}

// LedgerBeginning returns the requests whose IDs start with prefix.
func (s *Store) LedgerBeginning(ctx context.Context, prefix []byte) ([]Ledger, error) {
	last := bytes.Repeat([]byte{math.MaxUint8}, len(RequestID{}))
	copy(last, prefix)
	return s.ledgerWhere(ctx, "id BETWEEN ?1 AND ?2", bytesOf(prefix), last)
}

// ledgerPage is how many rows are read at a time.
const ledgerPage = 256

// LedgerBehind yields the requests after last, or all if it is nil: newest first, then by ID. It
// stops after an error. No connection is held between rows, so the caller may use the store
// meanwhile.
func (s *Store) LedgerBehind(ctx context.Context, last *Ledger) iter.Seq2[Ledger, error] {
	return func(yield func(Ledger, error) bool) {
		made, id := int64(math.MaxInt64), []byte{}
		if last != nil {
			made, id = int64(last.Made), last.ID[:]
		}
		for {
			page, err := s.ledgerWhere(ctx, "made <= ?1 AND (made < ?1 OR id > ?2) ORDER BY made DESC, id LIMIT ?3", made, id, ledgerPage)
			if err != nil {
				yield(Ledger{}, err)
				return
			}
			for i := range page {
				if !yield(page[i], nil) {
					return
				}
				made, id = int64(page[i].Made), page[i].ID[:]
			}
			if len(page) < ledgerPage {
				return
			}
		}
	}
}

func (s *Store) ledgerWhere(ctx context.Context, where string, arguments ...any) (all []Ledger, err error) {
	err = s.eachRow(ctx, func(rows *sql.Rows) error {
		var l Ledger
		var id []byte
		var ordinal, random, number int64
		var via string
		err := rows.Scan(&id, &l.Role, &l.Fate, &l.Who, &l.Person, &l.Link, &l.Account, &l.Digest, &l.Operation, &l.Path, &l.Name, &l.Made, &l.Until, &l.Since,
			&l.Attempts, &l.Doubt, &ordinal, &random, &number, &via, &l.Problem)
		if err != nil {
			return err
		}
		l.ID, err = toRequestID(id)
		l.Owner = model.Position{Epoch: model.Epoch{Ordinal: uint64(ordinal), Random: uint64(random)}, Number: uint64(number)}
		l.Via = viaOf(via)
		all = append(all, l)
		return err
	}, `SELECT id, role, fate, who, person, link, account, digest, operation, path, name, made, until, since, attempts, doubt,
		owner_ordinal, owner_random, owner_number, via, problem FROM ledger WHERE `+where, arguments...)
	return all, err
}

// LedgerBounds is the retention policy for durable requests. Those that have not ended are always
// kept.
type LedgerBounds struct {
	Since      model.Time // requests that ended and expired before this are deleted
	Most       int        // maximum number of rows
	MostOfLink int        // maximum number of rows per incoming link
}

// LedgerSurplus returns the requests that can be deleted: old ones, and the oldest beyond the
// limits. A link's excess goes first, so that a flood over one link does not evict other requests.
func (s *Store) LedgerSurplus(ctx context.Context, b LedgerBounds) (gone []RequestID, err error) {
	// Numbering all rows costs more than counting them, and the limits are rarely exceeded.
	var crowded bool
	err = s.reader.QueryRowContext(ctx, `SELECT total(n) > ?1 OR total(link != '' AND n > ?2) > 0 FROM (SELECT link, count(*) AS n FROM ledger GROUP BY link)`,
		b.Most, b.MostOfLink).Scan(&crowded)
	if err != nil {
		return nil, err
	}
	query := ledgerOld
	arguments := []any{int64(model.FateDone), int64(b.Since)}
	if crowded {
		query = ledgerTooMany + " UNION ALL " + ledgerOld
		arguments = append(arguments, b.MostOfLink, b.Most)
	}
	err = s.eachRow(ctx, func(rows *sql.Rows) error {
		var raw []byte
		if err := rows.Scan(&raw); err != nil {
			return err
		}
		id, err := toRequestID(raw)
		gone = append(gone, id)
		return err
	}, query, arguments...)
	return gone, err
}

const (
	ledgerOld     = "SELECT id FROM ledger WHERE fate >= ?1 AND max(until, since) < ?2"
	ledgerTooMany = `WITH young AS (
			SELECT id, since, fate >= ?1 AS ended,
				fate >= ?1 AND link != '' AND row_number() OVER (PARTITION BY link ORDER BY fate >= ?1, since DESC) > ?3 AS flood
			FROM ledger WHERE fate < ?1 OR max(until, since) >= ?2
		), numbered AS (
			SELECT id, ended, flood, row_number() OVER (ORDER BY flood, ended, since DESC) AS number FROM young
		)
		SELECT id FROM numbered WHERE flood OR ended AND number > ?4`
)

// eachRow runs a query on a reader and calls scan for each row.
func (s *Store) eachRow(ctx context.Context, scan func(*sql.Rows) error, query string, arguments ...any) error {
	rows, err := s.reader.QueryContext(ctx, query, arguments...) //nolint:rowserrcheck // ScanAll does
	if err != nil {
		return err
	}
	return sqlite.ScanAll(rows, scan)
}
