package store

import (
	"context"
	"database/sql"
	"encoding/hex"
	"strings"

	"banyan/model"
)

// Role is a node's part in a durable request. Its numbers are part of the encoded form.
type Role uint8

// The roles.
const (
	RoleMade   Role = 1 // created here and sent from here
	RolePassed Role = 2 // received over one link and forwarded over another
	RoleOwner  Role = 3 // executed here
)

var roleNames = [...]string{"", "made", "passed", "owner"}

// String is the role's name.
func (r Role) String() string {
	if int(r) < len(roleNames) {
		return roleNames[r]
	}
	return "none"
}

// Ledger is a change that stores a row of the durable request queue: the state of a request that is
// resent until it is answered. It replaces the previous state, but is refused if the role, user or
// link differs. An empty Body keeps the stored one until the request has ended.
type Ledger struct {
	ID        RequestID
	Role      Role
	Fate      model.Fate // the outcome so far
	Who       string     // the caller, as named in the audit log
	Person    string     // the user who created the request on this node
	Link      string     // the link that the request arrived over
	Account   string     // Person's user ID, then a space and the ID of the token used
	Digest    []byte     // hash of the request's content
	Operation string
	Path      string
	Name      string
	Made      model.Time // when the request was created
	Until     model.Time // when it expires
	Since     model.Time // when the request reached its current outcome
	Attempts  uint32
	Doubt     bool // an attempt may have been executed
	Owner     model.Position
	Via       []string // names of the nodes on the route, ending with the owner
	Problem   []byte   // the error, encoded as banyan.model.v1.Error
	Body      []byte   // the encrypted request
	Result    []byte   // the encrypted result
}

// ForgetLedger deletes requests that have ended. One that has been resent meanwhile stays.
type ForgetLedger struct{ IDs []RequestID }

func (Ledger) change()       {}
func (ForgetLedger) change() {}

// Limits of a row of the ledger.
const (
	MaxLedgerBytes  = 256 << 10 // maximum size of a request body, and of a result
	maxLedgerText   = 2_048
	maxLedgerVia    = 64
	MaxLedgerForget = 1_000 // requests deleted by one change
)

func (l *Ledger) check() (size int, err error) {
	validRole := l.Role >= RoleMade && l.Role <= RoleOwner
	validOutcome := l.Fate >= model.FatePending && l.Fate <= model.FateUnknown
	if !validRole || !validOutcome || len(l.Via) > maxLedgerVia {
		return 0, model.Errorf(model.KindInvalid, "invalid queued request: role %d, outcome %d, %d nodes", l.Role, l.Fate, len(l.Via))
	}
	size = 256
	for _, text := range append([]string{l.Who, l.Person, l.Link, l.Account, l.Operation, l.Path, l.Name}, l.Via...) {
		if len(text) > maxLedgerText {
			return 0, model.Errorf(model.KindExhausted, "a queued request has a text of %d bytes, at most %d are allowed", len(text), maxLedgerText)
		}
		size += len(text)
	}
	for _, bytes := range [][]byte{l.Digest, l.Problem, l.Body, l.Result} {
		if len(bytes) > MaxLedgerBytes+MaxSealedExcess {
			return 0, model.Errorf(model.KindExhausted, "a queued request has a part of %d bytes, at most %d are allowed", len(bytes), MaxLedgerBytes)
		}
		size += len(bytes)
	}
	return size, nil
}

func (c *ForgetLedger) check() (size int, err error) {
	if len(c.IDs) > MaxLedgerForget {
		return 0, model.Errorf(model.KindExhausted, "%d requests to delete at once, at most %d are allowed", len(c.IDs), MaxLedgerForget)
	}
	return 32 * len(c.IDs), nil
}

// writeLedger writes a row, unless its ID belongs to another request.
func (t *Transaction) writeLedger(l *Ledger) error {
	var known struct {
		role         Role
		person, link string
	}
	found := false
	err := t.query(func(rows *sql.Rows) error {
		found = true
		return rows.Scan(&known.role, &known.person, &known.link)
	}, "SELECT role, person, link FROM ledger WHERE id = ?1", l.ID[:])
	if err != nil {
		return err
	}

	sameRequest := known.role == l.Role && known.person == l.Person && known.link == l.Link
	if found && !sameRequest {
		return model.RequestIDReusedError()
	}
	return t.exec(`INSERT INTO ledger (id, role, fate, who, person, link, account, digest, operation, path, name, made, until, since, attempts, doubt,
			owner_ordinal, owner_random, owner_number, via, problem, body, result)
		VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, ?15, ?16, ?17, ?18, ?19, ?20, ?21, ?22, ?23)
		ON CONFLICT (id) DO UPDATE SET fate = excluded.fate, since = excluded.since, attempts = excluded.attempts, doubt = excluded.doubt,
			owner_ordinal = excluded.owner_ordinal, owner_random = excluded.owner_random, owner_number = excluded.owner_number,
			via = excluded.via, problem = excluded.problem, result = excluded.result,
			body = CASE WHEN ?24 THEN x'' WHEN length(excluded.body) > 0 THEN excluded.body ELSE body END`,
		l.ID[:], int64(l.Role), int64(l.Fate), l.Who, l.Person, l.Link, l.Account, bytesOf(l.Digest), l.Operation, l.Path, l.Name, int64(l.Made), int64(l.Until),
		int64(l.Since), int64(l.Attempts), l.Doubt, int64(l.Owner.Epoch.Ordinal), int64(l.Owner.Epoch.Random), int64(l.Owner.Number),
		strings.Join(l.Via, " "), bytesOf(l.Problem), bytesOf(l.Body), bytesOf(l.Result), l.Fate.Ended())
}

// bytesOf converts nil, which would be stored as NULL, to an empty blob.
func bytesOf(b []byte) []byte {
	if b == nil {
		return []byte{}
	}
	return b
}

func (t *Transaction) forgetLedger(c *ForgetLedger) error {
	for _, id := range c.IDs {
		if err := t.exec("DELETE FROM ledger WHERE id = ?1 AND fate >= ?2", id[:], int64(model.FateDone)); err != nil {
			return err
		}
	}
	return nil
}

// LedgerContent returns a request's encrypted body and result, or false if the request is unknown.
func (s *Store) LedgerContent(ctx context.Context, id RequestID) (body, result []byte, known bool, err error) {
	err = s.reader.QueryRowContext(ctx, "SELECT body, result FROM ledger WHERE id = ?1", id[:]).Scan(&body, &result)
	if err == sql.ErrNoRows {
		return nil, nil, false, nil
	}
	return body, result, err == nil, err
}

// SealContent encrypts a request's body or result. All of it is encrypted, because only the owner's
// schema says which parts are secret, and a wrong guess would leave a password in the file.
func (s *Store) SealContent(id RequestID, what string, plain []byte) ([]byte, error) {
	if s.cfg.Sealer == nil {
		return nil, model.Errorf(model.KindUnsupported, "this node has no key to encrypt requests")
	}
	return s.cfg.Sealer.Seal(plain, model.ContextID{}, contentOf(id, what)), nil
}

// OpenContent is the reverse of SealContent.
func (s *Store) OpenContent(id RequestID, what string, sealed []byte) ([]byte, error) {
	if s.cfg.Sealer == nil {
		return nil, model.Errorf(model.KindUnsupported, "this node has no key to decrypt requests")
	}
	return s.cfg.Sealer.Open(sealed, model.ContextID{}, contentOf(id, what))
}

func contentOf(id RequestID, what string) string {
	return "request " + hex.EncodeToString(id[:]) + " " + what
}
