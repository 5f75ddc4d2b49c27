package store

import (
	"crypto/sha256"
	"database/sql"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"banyan/model"
	"banyan/store/internal/sqlbatch"
)

// Audit is a change that appends a row to the audit log. It goes in the same commit as the action
// it records. An action outside the database gets one row before it and one after. The commit
// supplies the row's number, time, revision and hash.
type Audit struct {
	Who       string // the caller, such as "alice" or "alice@hq, as told by north"
	From      string // the origin, such as "127.0.0.1:4711, session 1f0c..." or "link north"
	Operation string // such as "set" or "login"
	Path      string
	Name      string
	What      string // summary of the change; for a secret, only that it was set
	Decision  string // the access decision, such as "allowed by berlin, rule 3: alice has configure"
	Outcome   string // such as "done", "begun" or "refused"
	Request   RequestID
}

// TrimAudit deletes the rows up to a number, and records that in a new row. The hash chain then
// starts from the last deleted row's hash.
type TrimAudit struct{ Through uint64 }

func (Audit) change()     {}
func (TrimAudit) change() {}

// Limits of an audit row, and of the rows that one TrimAudit deletes.
const (
	MaxAuditText = 1_024 // maximum bytes in each text field of an audit row
	MaxAuditTrim = 10_000
)

// OperationTrim is the operation of the row that records a trim.
const OperationTrim = "trim"

// AuditHash is the hash of a row, which covers all rows before it.
type AuditHash [sha256.Size]byte

// AuditHead identifies a row and everything before it. Someone who keeps a head can later check
// that the log has not been altered.
type AuditHead struct {
	Seq  uint64
	Hash AuditHash
}

// String is "SEQ:HASH".
func (h AuditHead) String() string {
	return strconv.FormatUint(h.Seq, 10) + ":" + hex.EncodeToString(h.Hash[:])
}

// ParseAuditHead reads what String wrote.
func ParseAuditHead(text string) (AuditHead, error) {
	var h AuditHead
	seq, digits, _ := strings.Cut(text, ":")
	number, err := strconv.ParseUint(seq, 10, 63)
	if err != nil || len(digits) != 2*len(h.Hash) {
		return h, model.Errorf(model.KindInvalid, "%.100q is not a head of the audit log: write it as 1234:HASH, with 64 hexadecimal digits", text)
	}
	if _, err := hex.Decode(h.Hash[:], []byte(digits)); err != nil {
		return h, model.Errorf(model.KindInvalid, "%.100q is not a head of the audit log: write it as 1234:HASH, with 64 hexadecimal digits", text)
	}
	h.Seq = number
	return h, nil
}

// AuditRow is a stored row of the audit log.
type AuditRow struct {
	Audit
	Seq      uint64
	Time     model.Time
	Revision model.Revision
	Hash     AuditHash
}

// beginAudit returns the hash that precedes a node's first row.
func beginAudit(node model.NodeID) AuditHash {
	return sha256.Sum256(append([]byte("banyan audit 1\n"), node[:]...))
}

// hashAfter returns the row's hash, given the previous row's. Text fields are length-prefixed, so
// that different rows never encode to the same bytes.
func (r *AuditRow) hashAfter(before AuditHash) AuditHash {
	encoded := make([]byte, 0, 512)
	encoded = append(encoded, before[:]...)
	for _, number := range []uint64{r.Seq, uint64(r.Time), r.Revision.Epoch.Ordinal, r.Revision.Epoch.Random, r.Revision.Number} {
		encoded = binary.BigEndian.AppendUint64(encoded, number)
	}
	for _, text := range []string{r.Who, r.From, r.Operation, r.Path, r.Name, r.What, r.Decision, r.Outcome, string(r.requestBytes())} {
		encoded = binary.AppendUvarint(encoded, uint64(len(text)))
		encoded = append(encoded, text...)
	}
	return sha256.Sum256(encoded)
}

// requestBytes returns the request ID's bytes, or none if it is unset.
func (a *Audit) requestBytes() []byte {
	if a.Request == (RequestID{}) {
		return []byte{}
	}
	return a.Request[:]
}

func (a *Audit) texts() []string {
	return []string{a.Who, a.From, a.Operation, a.Path, a.Name, a.What, a.Decision, a.Outcome}
}

// check refuses text that could forge a line in a terminal or fill the disk.
func (a *Audit) check() (size int, err error) {
	if a.Operation == "" {
		return 0, model.Errorf(model.KindInvalid, "an audit row without an operation")
	}
	for _, text := range a.texts() {
		if len(text) > MaxAuditText || !utf8.ValidString(text) || strings.IndexFunc(text, unicode.IsControl) >= 0 {
			return 0, model.Errorf(model.KindInvalid, "a text of an audit row is one line of at most %d bytes", MaxAuditText)
		}
		size += len(text)
	}
	return size + 160, nil
}

// addAudit appends a row to the chain. writeAudit stores it.
func (t *Transaction) addAudit(a *Audit) {
	row := AuditRow{Audit: *a, Seq: t.audit.Seq + 1, Time: t.time, Revision: t.now}
	row.Hash = row.hashAfter(t.audit.Hash)
	t.auditRows = append(t.auditRows, row)
	t.audit = AuditHead{row.Seq, row.Hash}
}

// writeAudit inserts the rows that are not in the file yet.
func (t *Transaction) writeAudit() error {
	rows := t.auditRows[t.auditWritten:]
	t.auditWritten = len(t.auditRows)

	insert := t.store.writer.Bulk("INSERT INTO audit (seq, time, epoch, revision, who, origin, operation, path, name, what, decision, outcome, request, hash)", 14, "")
	return failure("writing", insert.Write(len(rows), func(i int, to *sqlbatch.Values) error {
		r := &rows[i]
		to.AddInts(int64(r.Seq), int64(r.Time), int64(r.Revision.Epoch.Ordinal), int64(r.Revision.Number))
		for _, text := range r.texts() {
			to.AddText(text)
		}
		to.AddBlob(r.requestBytes())
		to.AddBlob(r.Hash[:])
		return t.store.cfg.Fault("write")
	}))
}

// trimAudit deletes the oldest rows and records that in a new one.
func (t *Transaction) trimAudit(c TrimAudit) error {
	if c.Through <= t.auditTrimmed.Seq {
		return nil // already trimmed
	}
	if c.Through >= t.audit.Seq || c.Through-t.auditTrimmed.Seq > MaxAuditTrim {
		return model.Errorf(model.KindInvalid, "the audit log has the rows %d to %d: up to %d of them can be trimmed at once, and not the last one",
			t.auditTrimmed.Seq+1, t.audit.Seq, MaxAuditTrim)
	}
	if err := t.writeAudit(); err != nil {
		return err
	}

	last := AuditHead{Seq: c.Through}
	found := false
	err := t.query(func(rows *sql.Rows) error {
		var hash sql.RawBytes
		if err := rows.Scan(&hash); err != nil {
			return err
		}
		found = copy(last.Hash[:], hash) == len(last.Hash)
		return nil
	}, "SELECT hash FROM audit WHERE seq = ?1", c.Through)
	if err != nil {
		return err
	}
	if !found {
		return model.Errorf(model.KindCorrupt, "row %d of the audit log is missing or damaged: nothing is trimmed", c.Through)
	}
	if err := t.exec("DELETE FROM audit WHERE seq <= ?1", c.Through); err != nil {
		return err
	}
	t.auditTrimmed = last
	t.addAudit(&Audit{Who: "the node", Operation: OperationTrim, What: trimText(last), Outcome: "done"})
	return nil
}

// trimText returns the text of the row that records a trim.
func trimText(h AuditHead) string { return fmt.Sprintf("through %s", h) }

// AuditHead returns the last durable row of the audit log, or the zero head if it is empty.
func (s *Store) AuditHead() AuditHead { return s.auditHead.Load().head }

// AuditTrimmed returns the last trimmed row, or the zero head if none was trimmed.
func (s *Store) AuditTrimmed() AuditHead { return s.auditHead.Load().trimmed }

// auditEnds holds both ends of the hash chain.
type auditEnds struct{ head, trimmed AuditHead }
