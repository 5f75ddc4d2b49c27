package store

import (
	"context"
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"errors"
	"slices"

	"banyan/model"
	"banyan/store/internal/sqlite"
)

// Restore records one restore of a node from a backup. The list stays with the database. Of two
// nodes with one ID, the one whose list extends the other's is the successor. If the lists diverge,
// they are two different nodes.
type Restore struct {
	ID     RestoreID   `json:"id"`     // new for each restore, even of the same backup
	Time   model.Time  `json:"time"`   // by the clock of the machine that restored it
	Backup model.Time  `json:"backup"` // when the backup was made
	After  model.Epoch `json:"after"`  // the epoch in which the backup was made
	// Hosts are further names for the API certificate, separated by commas.
	Hosts string `json:"hosts,omitempty"`
	// Holder is the ID of the peer from which the backup was fetched, if any, and HolderAddresses
	// where that peer was then, separated by commas.
	Holder          string `json:"holder,omitempty"`
	HolderAddresses string `json:"holder_addresses,omitempty"`
}

// RestoreID names one restore.
type RestoreID [16]byte

// String is 32 hexadecimal digits.
func (id RestoreID) String() string { return hex.EncodeToString(id[:]) }

// MarshalText is String.
func (id RestoreID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText reads what MarshalText wrote.
func (id *RestoreID) UnmarshalText(text []byte) error {
	if len(text) != hex.EncodedLen(len(id)) {
		return model.Errorf(model.KindInvalid, "the ID of a restore has %d hexadecimal digits", hex.EncodedLen(len(id)))
	}
	if _, err := hex.Decode(id[:], text); err != nil {
		return model.Errorf(model.KindInvalid, "the ID of a restore has %d hexadecimal digits", hex.EncodedLen(len(id)))
	}
	return nil
}

// MostRestores limits a database's list of restores; the oldest are dropped.
const MostRestores = 64

func readRestores(ctx context.Context, conn *sql.Conn) ([]Restore, error) {
	var raw []byte
	err := conn.QueryRowContext(ctx, "SELECT value FROM meta WHERE key = 'restores'").Scan(&raw)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var list []Restore
	if err := json.Unmarshal(raw, &list); err != nil {
		return nil, model.Errorf(model.KindCorrupt, "the node's list of restores cannot be read: %w", err)
	}
	return list, nil
}

// MarkRestored records a restore in a copy of node.db that no node is using. The next start finds
// it and begins a new epoch.
func MarkRestored(ctx context.Context, file string, r Restore) error {
	s, err := sqlite.OpenSession(ctx, file, sqlite.Authoritative, "node")
	if err != nil {
		return err
	}
	list, err := readRestores(ctx, s.Conn)
	if err == nil {
		list = append(list, r)
		var raw []byte
		if raw, err = json.Marshal(list[max(0, len(list)-MostRestores):]); err == nil {
			err = s.Exec("INSERT INTO meta (key, value) VALUES ('restores', ?1) ON CONFLICT (key) DO UPDATE SET value = excluded.value", raw)
		}
	}
	if err == nil {
		err = s.CheckpointWAL(true)
	}
	if err := errors.Join(err, s.Close()); err != nil {
		return failure("recording the restore", err)
	}
	return nil
}

// Restores returns this node's restores, newest last.
func (s *Store) Restores() []Restore { return slices.Clone(s.restores) }

// JustRestored returns the latest restore, and whether this is the first start after it.
func (s *Store) JustRestored() (Restore, bool) {
	chain := s.published.Load().revision
	if len(s.restores) == 0 || len(chain) < 2 {
		return Restore{}, false
	}
	last := s.restores[len(s.restores)-1]
	return last, chain[len(chain)-2].Epoch == last.After
}
